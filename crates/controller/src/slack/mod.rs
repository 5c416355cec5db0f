//! The background task for Slack. It describes each reconciled rollout to the notifier, and hands the
//! notifier's receipts to the loop.

mod checks;
mod receipt;
mod rejected;
mod rollout;
mod statefulset_rollout;

use std::collections::BTreeMap;

use engine::world::Uid;
use jiff::SignedDuration;
use kube::core::ObjectMeta;
use objects::{Front, Subject};
use resources::slack::{LAUNCHED_BY, RELEASE_URL, Subscription};
use resources::statefulset_rollout::BuildMetadata;
use slack::{Notifier, Observation, Receipt, Report, Workspace};

use crate::context::Context;
use crate::inbox::Inbox;

/// Switching Slack on must not announce every rollout that ever finished.
const OLD_NEWS: SignedDuration = SignedDuration::from_mins(10);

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
    fn observe(&mut self, mut subject: Subject) {
        if subject.front == Front::BatchRelease {
            // A change of a Pod wakes only the BatchRelease, which has its Rollout's name.
            subject.front = Front::Rollout;
        }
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
        let mut observation = match (subscriber.subscription, subject.front) {
            (None, _) if subscriber.receipt.is_none() => return,
            (None, _) => Some(Observation::Closed("Its messages were turned off.")),
            (Some(to), Front::Rollout) => rollout::observe(self, &subject.key, to),
            (Some(to), _) => statefulset_rollout::observe(self, &subject.key, to, &mut generation),
        };
        observation.take_if(|it| subscriber.receipt.is_none() && self.is_old_news(it));
        let (receipt, stored) =
            subscriber.receipt.map(|it| (receipt::read(it.message), it.stored)).unwrap_or_default();
        let key = (subject.clone(), subscriber.uid.clone());
        self.notifier.observe(key, observation.unwrap_or(Observation::Nothing), &receipt, stored);
        self.followed.insert(subject, Followed { uid: subscriber.uid, generation });
    }

    fn is_old_news(&self, observation: &Observation) -> bool {
        let Observation::Report(report) = observation else { return false };
        report.state.is_final() && self.context.clock.now().duration_since(report.at) > OLD_NEWS
    }

    fn store(&self, subject: &Subject, uid: Uid, receipt: Receipt) {
        let caches = &self.context.triggers.caches;
        let problem = caches.subscriber(subject).and_then(|it| it.receipt?.message.problem);
        let since = problem.map_or_else(|| self.context.clock.now(), |it| it.since);
        caches.report_slack(subject, uid, receipt::write(receipt, since));
    }

    /// The part of a report that both resources have in their metadata.
    fn report(&self, meta: &ObjectMeta, Subscription { channel, debug }: Subscription) -> Report {
        let annotation = |name| meta.annotations.as_ref()?.get(name).cloned();
        let BuildMetadata { branch, commit, .. } = BuildMetadata::of(meta);
        let namespace = meta.namespace.clone().unwrap_or_default();
        Report {
            channel,
            debug,
            name: meta.name.clone().unwrap_or_default(),
            place: match self.cluster.as_str() {
                "" => namespace,
                cluster => format!("{cluster}/{namespace}"),
            },
            launched_by: annotation(LAUNCHED_BY).unwrap_or_default(),
            release_url: annotation(RELEASE_URL).unwrap_or_default(),
            branch,
            commit,
            ..Report::default()
        }
    }
}

/// The most common of the Pods' versions, other than `to`.
fn replaced_version<'a>(versions: impl Iterator<Item = &'a str>, to: &str) -> String {
    let mut counts = BTreeMap::<&str, usize>::new();
    for version in versions.filter(|it| !it.is_empty() && *it != to) {
        *counts.entry(version).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).unwrap_or_default().0.to_owned()
}

fn count<T>(items: impl Iterator<Item = T>) -> u32 {
    u32::try_from(items.count()).unwrap_or(u32::MAX)
}
