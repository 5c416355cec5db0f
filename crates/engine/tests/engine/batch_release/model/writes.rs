//! What an action does to the API server.

use engine::action::PodAction;
use engine::front::batch_release::{
    Action, Control, HoldBy, Label, Mark, Mechanism, Original, SURPLUS_REVISION,
};
use engine::world::Refusal;

use super::{Cluster, share};
use crate::batch_release::fixture::partition;

impl Cluster {
    pub(super) fn act(&mut self, action: &Action) {
        let part = self.operator.does_part();
        let outcome = &mut self.operator.outcome;
        outcome.refused.clear();
        self.unseen =
            !matches!(action, Action::Move(PodAction::Evict { .. } | PodAction::Delete { .. }));
        let count = |pods: usize| u32::try_from(pods).unwrap_or(u32::MAX);
        match action {
            Action::Label { pods } => self.writes.labels += count(pods.len()),
            Action::Move(PodAction::Evict { pods }) => self.writes.evictions += count(pods.len()),
            _ => self.writes.workload += 1,
        }
        match action {
            Action::AddFinalizer => self.release.finalizer = true,
            Action::RemoveFinalizer => self.release.finalizer = false,
            Action::Take { keep, held } => self.take(*keep, *held),
            Action::HandBack { restore } => self.give_back(*restore),
            Action::Move(PodAction::SetStrategy { strategy }) => {
                self.write(|body| body.workload.strategy = *strategy);
            }
            Action::Move(PodAction::Open { partition: it, percent, pods }) => {
                // The model's controller only sees the partition in a later tick.
                outcome.refused.extend(pods.iter().map(|pod| (pod.uid.clone(), Refusal::NotTried)));
                let replicas = self.view.body.workload.replicas;
                self.write(|body| body.workload.strategy = partition(*it));
                self.percent = *percent;
                if let Some(percent) = *percent {
                    assert_eq!(share(percent, replicas), *it, "{percent}% of {replicas}");
                    let replicas = self.body.workload.replicas;
                    self.body.workload.strategy = partition(share(percent, replicas));
                }
            }
            Action::Move(PodAction::Evict { pods }) => self.kubernetes.evict(pods, part, outcome),
            Action::Move(PodAction::Delete { pods }) => self.kubernetes.delete(pods, part, outcome),
            Action::Move(PodAction::Apply { .. }) => panic!("a release applies nothing"),
            Action::Surge(_)
            | Action::RaiseMinReady { .. }
            | Action::Window(_)
            | Action::Canary(_)
            | Action::Pause(_)
            | Action::LowerMinReady { .. } => {
                unreachable!("the simulation covers this strategy")
            }
            Action::Publish(counts) => self.write(|body| {
                let Mechanism::Deployment(deployment) = &mut body.mechanism else {
                    panic!("only Deployments have an extra status")
                };
                deployment.extra_status = Some(*counts);
            }),
            Action::Size(write) => {
                let replicas = self.body.workload.replicas;
                self.kubernetes.size(write, &self.template, replicas);
            }
            Action::Move(PodAction::RestoreRevision { revision }) => {
                self.body.workload.current_revision.clone_from(revision);
            }
            Action::Label { pods } => self.label(pods, part),
        }
    }

    fn take(&mut self, keep: Option<Original>, held: HoldBy) {
        let owner = self.release.uid.0.clone();
        self.write(|body| {
            body.control = Control::Other { owner };
            match held {
                HoldBy::AsItIs => {}
                HoldBy::Strategy(strategy) => body.workload.strategy = strategy,
                HoldBy::MinReady => unreachable!("the simulation covers this strategy"),
                HoldBy::Paused => {
                    let Mechanism::Deployment(deployment) = &mut body.mechanism else {
                        panic!("only Deployments are paused")
                    };
                    (deployment.paused, deployment.recreate, deployment.rolling) =
                        (true, true, None);
                }
            }
            match (&mut body.mechanism, keep) {
                (Mechanism::Pods { saved, .. }, Some(Original::Strategy(own))) => {
                    *saved = Some(own);
                }
                (Mechanism::Deployment(deployment), Some(Original::Rolling(own))) => {
                    deployment.saved = Some(own);
                }
                (_, None) => {}
                (mechanism, keep) => panic!("{keep:?} is not for {mechanism:?}"),
            }
        });
    }

    pub(crate) fn give_back(&mut self, restore: Option<Original>) {
        self.write(|body| {
            body.control = Control::Free;
            match (&mut body.mechanism, restore) {
                (_, None) => {}
                (Mechanism::Pods { saved, .. }, Some(Original::Strategy(own))) => {
                    *saved = None;
                    body.workload.strategy = own;
                }
                (Mechanism::Deployment(deployment), Some(Original::Rolling(own))) => {
                    deployment.saved = None;
                    deployment.extra_status = None;
                    (deployment.paused, deployment.recreate) = (false, false);
                    deployment.rolling = Some(own);
                }
                (mechanism, restore) => panic!("{restore:?} is not for {mechanism:?}"),
            }
        });
    }

    fn label(&mut self, labels: &[Label], part: bool) {
        let labels = if part { &labels[..labels.len().div_ceil(2)] } else { labels };
        for label in labels {
            let marks = self.marks.entry(label.uid.clone()).or_default();
            match &label.mark {
                Mark::Batch { rollout_id, batch } => {
                    marks.rollout_id.clone_from(rollout_id);
                    marks.batch = Some(*batch);
                }
                Mark::Surplus => {
                    for pod in self.kubernetes.pods.iter_mut().filter(|pod| pod.uid == label.uid) {
                        SURPLUS_REVISION.clone_into(&mut pod.revision);
                    }
                }
                Mark::NoNeedUpdate { rollout_id } => marks.no_need_update.clone_from(rollout_id),
            }
        }
    }
}
