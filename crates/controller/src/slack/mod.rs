//! The background task for Slack. It describes each reconciled rollout to the notifier, and hands the
//! notifier's receipts to the loop.

mod receipt;

use std::collections::BTreeMap;

use engine::world::Uid;
use objects::Subject;
use slack::{Notifier, Observation, Receipt, Workspace};

use crate::context::Context;
use crate::inbox::Inbox;
use crate::report::{Reporter, reported_subject};

/// Where Slack messages go.
#[derive(Clone, Debug)]
pub struct SlackSettings {
    /// Address, token and limits.
    pub workspace: Workspace,
    /// The cluster's name in messages; may be empty.
    pub cluster: String,
}

struct Task {
    context: Context,
    cluster: String,
    notifier: Notifier<(Subject, Uid)>,
    followed: BTreeMap<Subject, Followed>,
}

/// A rollout that has or wants messages.
struct Followed {
    uid: Uid,
    /// The generation of a StatefulsetRollout that was last reported.
    generation: Option<i64>,
}

/// Runs until the inbox ends. What is unsent by then is in the statuses, where the next leader finds it.
pub(crate) async fn run(settings: SlackSettings, context: Context, mut inbox: Inbox) {
    let (cluster, notifier) = (settings.cluster, Notifier::new(settings.workspace));
    let mut task = Task { context, cluster, notifier, followed: BTreeMap::new() };
    loop {
        tokio::select! {
            biased;
            subject = inbox.next() => match subject {
                Some(subject) => task.observe(subject),
                None => return,
            },
            ((subject, uid), receipt) = task.notifier.next() => task.store(&subject, uid, receipt),
        }
    }
}

impl Task {
    fn observe(&mut self, subject: Subject) {
        let subject = reported_subject(subject);
        let reporter = Reporter { context: &self.context, cluster: &self.cluster };
        let caches = &self.context.triggers.caches;
        let subscriber = caches.subscriber(&subject);
        let mut generation = None;
        match self.followed.remove(&subject) {
            Some(known) if subscriber.as_ref().is_some_and(|it| it.uid == known.uid) => {
                generation = known.generation;
            }
            Some(gone) => {
                caches.forget_slack(&gone.uid);
                self.notifier.delete((subject.clone(), gone.uid));
            }
            None => {}
        }
        let Some(subscriber) = subscriber else { return };
        let mut observation = match subscriber.subscription {
            None if subscriber.receipt.is_none() => return,
            None => Some(Observation::Closed("Its messages were turned off.")),
            Some(to) => reporter.observe(&subject, Some(to), &mut generation),
        };
        observation.take_if(|it| subscriber.receipt.is_none() && reporter.is_old_news(it));
        let (receipt, stored) =
            subscriber.receipt.map(|it| (receipt::read(it.message), it.stored)).unwrap_or_default();
        let key = (subject.clone(), subscriber.uid.clone());
        self.notifier.observe(key, observation.unwrap_or(Observation::Nothing), &receipt, stored);
        self.followed.insert(subject, Followed { uid: subscriber.uid, generation });
    }

    fn store(&self, subject: &Subject, uid: Uid, receipt: Receipt) {
        let caches = &self.context.triggers.caches;
        let problem = caches.subscriber(subject).and_then(|it| it.receipt?.message.problem);
        let since = problem.map_or_else(|| self.context.clock.now(), |it| it.since);
        caches.report_slack(subject, uid, receipt::write(receipt, since));
    }
}
