//! Slack's receipts on their way into the status of a StatefulsetRollout or Rollout.

use std::sync::Arc;

use engine::world::{Pod, Uid};
use objects::key::Key;
use objects::subject::{Front, Subject, WorkloadKey};
use resources::progress::StatefulsetRolloutProgress;
use resources::slack::{SlackMessage, Subscription};
use resources::statefulset_rollout::StatefulsetRollout;

use super::Receipt;
use crate::cache::{Caches, Stores};

/// The latest value for `status.slackMessage`.
pub type SlackReceipt = Receipt<SlackMessage>;

/// What a rollout wants from Slack, and what it has got.
#[derive(Clone, Debug)]
pub struct Subscriber {
    /// The rollout's UID.
    pub uid: Uid,
    /// `None` if it wants no messages.
    pub subscription: Option<Subscription>,
    /// `None` if it never had one.
    pub receipt: Option<SlackReceipt>,
}

impl Caches {
    /// `None` if the rollout is gone. This copies little, so it can follow every reconcile.
    pub fn subscriber(&self, subject: &Subject) -> Option<Subscriber> {
        self.lock().subscriber(subject)
    }

    /// Keeps `message` for the next status write, and asks for one.
    pub fn report_slack(&self, subject: &Subject, uid: Uid, message: SlackMessage) {
        self.lock().readings.slack.insert(uid, SlackReceipt { message, stored: false });
        self.wake(subject);
    }

    /// Drops the receipt of a rollout that is gone.
    pub fn forget_slack(&self, uid: &Uid) {
        self.lock().readings.slack.remove(uid);
    }

    /// A rollout and its latest status, even if the watch has not shown that yet.
    pub fn with_latest_status(
        &self,
        key: &Key,
    ) -> Option<(Arc<StatefulsetRollout>, StatefulsetRolloutProgress)> {
        let stores = self.lock();
        let seen = stores.statefulset_rollouts.get(key)?;
        Some((seen.object.clone().ok()?, stores.latest_status(seen)?.into()))
    }

    /// The Pods of a workload, which a Rollout's status does not list.
    pub fn pods_of(&self, workload: &WorkloadKey) -> Vec<Pod> {
        let stores = self.lock();
        let pods = stores.snapshot(workload).map(|it| it.pods).unwrap_or_default();
        pods.iter().map(|seen| seen.pod.clone()).collect()
    }

    /// Notes that a status write has carried `written`.
    pub(crate) fn stored_slack(&self, uid: &Uid, written: Option<&SlackReceipt>) {
        if let Some((latest, written)) = self.lock().readings.slack.get_mut(uid).zip(written) {
            latest.stored = latest.message == written.message;
        }
    }
}

impl Stores {
    /// The receipt that this process last reported for a rollout.
    pub(crate) fn slack_receipt(&self, uid: &str) -> Option<SlackReceipt> {
        self.readings.slack.get(&Uid::from(uid)).cloned()
    }

    fn subscriber(&self, subject: &Subject) -> Option<Subscriber> {
        let (meta, subscription, message) = match subject.front {
            Front::StatefulsetRollout => {
                let seen = self.statefulset_rollouts.get(&subject.key)?;
                let rollout = seen.object.as_ref().ok()?;
                let message = rollout.status.as_ref().and_then(|it| it.slack_message.clone());
                (&seen.meta, rollout.subscription(), message)
            }
            Front::Rollout => {
                let seen = self.rollouts.get(&subject.key)?;
                let rollout = seen.object.as_ref().ok()?;
                let message = rollout.status.as_ref().and_then(|it| it.slack_message.clone());
                (&seen.meta, rollout.subscription(), message)
            }
            Front::BatchRelease | Front::TrafficRouting => return None,
        };
        let in_status = message.map(|message| SlackReceipt { message, stored: true });
        let receipt = self.slack_receipt(&meta.uid).or(in_status);
        let uid = Uid(meta.uid.clone());
        meta.deletion_timestamp.is_none().then_some(Subscriber { uid, subscription, receipt })
    }
}
