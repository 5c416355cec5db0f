//! The progress of a `Rollout`.

use engine::checks::CheckStatus;
use engine::explain::Details;
use engine::front::rollout::{ConditionKind, Phase, StepState};
use engine::reason::Reason;
use engine::rejection::Rejection;
use engine::traffic::{EffectiveShare, Split, TrafficStatus};
use jiff::Timestamp;
use serde_json::Value;

use super::{
    Condition, Conditions, Reported, Stranded, non_empty, older_status, positive, status_of,
};
use crate::group::GroupStatus;
use crate::narrow;
use crate::rollout::traffic::TrafficWarning;
use crate::rollout::{CanaryStatus, Rollout, RolloutStatus};

/// What the status of a Rollout says.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RolloutProgress {
    /// The generation that the status describes.
    pub observed_generation: Option<i64>,
    pub phase: Option<Reported<Phase>>,
    pub message: String,
    pub conditions: Conditions<ConditionKind>,
    /// What the messages say, as data.
    pub details: Details,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    pub domain: Option<String>,
    /// Whose turn it is, under `sluice.dev/group`.
    pub group: Option<GroupStatus>,
    /// The verdict on the current or last step, if it has checks.
    pub check: Option<CheckStatus>,
    /// The revision that `onFailure` or an abort took back.
    pub rejected: Option<Rejection>,
    /// The current or last release.
    pub canary: Option<CanaryProgress>,
    /// What the routes should send to the canary Service; `None` while they are the user's own.
    pub split: Option<Split>,
    /// Where requests go; `None` outside a release, and from an operator before 0.8.0.
    pub share: Option<EffectiveShare>,
    pub traffic_warnings: Vec<TrafficWarning>,
}

/// `status.canaryStatus` or `status.blueGreenStatus`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CanaryProgress {
    /// The generation of the workload whose revision is released.
    pub observed_workload_generation: Option<i64>,
    pub rollout_id: Option<String>,
    pub stable_revision: Option<String>,
    pub canary_revision: Option<String>,
    /// The current step, from 1.
    pub step: Option<i64>,
    /// The step that comes next. It is a jump unless it follows `step`.
    pub next_step: Option<i64>,
    pub state: Option<Reported<StepState>>,
    /// When `state` last changed. A pause counts from then.
    pub since: Option<Timestamp>,
    /// Pods of the new revision.
    pub updated: u32,
    /// Those of them that are ready.
    pub updated_ready: u32,
}

impl RolloutProgress {
    pub fn of(rollout: &Rollout) -> Self {
        rollout.status.as_ref().map(Self::from).unwrap_or_default()
    }

    /// From a Rollout as the API server returns it. Only its status has to be readable.
    pub fn read(rollout: &Value) -> Result<Self, serde_json::Error> {
        Ok(Self::from(&status_of::<RolloutStatus>(rollout)?))
    }

    /// The phase, if there is one that this version knows.
    pub fn known_phase(&self) -> Option<Phase> {
        self.phase.as_ref()?.known()
    }

    /// How far the release is, from `Initializing` to `Completed`: the reason of the condition `Progressing`.
    pub fn stage(&self) -> Option<Reason> {
        self.conditions.get(ConditionKind::Progressing)?.known_reason()
    }

    /// The current step, from 1.
    pub fn step(&self) -> Option<i64> {
        self.canary.as_ref()?.step
    }

    /// The state of the current step, if there is one that this version knows.
    pub fn step_state(&self) -> Option<StepState> {
        self.canary.as_ref()?.state.as_ref()?.known()
    }

    /// The Pods that the condition `PodsStranded` names, or else a block by Nodes.
    pub fn stranded(&self) -> Option<Stranded> {
        Stranded::read(about_nodes(&self.conditions)?, &self.details)
    }

    /// The condition `Blocked`, if it is true.
    pub fn blocked(&self) -> Option<&Condition<ConditionKind>> {
        self.conditions.if_true(ConditionKind::Blocked)
    }

    /// The condition `TrafficDiverged`, if it is true.
    pub fn diverged(&self) -> Option<&Condition<ConditionKind>> {
        self.conditions.if_true(ConditionKind::TrafficDiverged)
    }

    /// The divergence, unless the block says the same, and then the warnings about traffic.
    pub fn traffic_concerns(&self) -> Vec<TrafficWarning> {
        let said = self.blocked().map(|it| &it.message);
        let diverged = self.diverged().filter(|it| Some(&it.message) != said);
        let diverged = diverged.map(|it| TrafficWarning {
            reason: it.reason.as_ref().map_or("", Reported::name).to_owned(),
            message: it.message.clone(),
        });
        diverged.into_iter().chain(self.traffic_warnings.iter().cloned()).collect()
    }

    /// The condition `Stuck`, if it is true. A Rollout that is blocked for long is also stuck.
    pub fn stuck(&self) -> Option<&Condition<ConditionKind>> {
        self.conditions.if_true(ConditionKind::Stuck)
    }
}

impl From<&RolloutStatus> for RolloutProgress {
    fn from(status: &RolloutStatus) -> Self {
        let conditions = status.conditions.as_slice().into();
        Self {
            observed_generation: positive(status.observed_generation),
            phase: Reported::read(&status.phase),
            message: status.message.clone(),
            details: details(status, &conditions),
            conditions,
            domain: status.domain.clone(),
            group: status.group.clone(),
            rejected: status.rejected.as_ref().map(Into::into),
            check: status.check.as_ref().map(crate::step_check::CheckStatus::to_engine),
            canary: status.release().map(CanaryProgress::from),
            split: status.traffic.as_ref().and_then(|it| TrafficStatus::from(it).routing.split),
            share: status.traffic_share.as_ref().map(Into::into),
            traffic_warnings: status.traffic_warnings.clone(),
        }
    }
}

impl From<&CanaryStatus> for CanaryProgress {
    fn from(canary: &CanaryStatus) -> Self {
        Self {
            observed_workload_generation: positive(canary.observed_workload_generation),
            rollout_id: non_empty(&canary.observed_rollout_id),
            stable_revision: non_empty(&canary.stable_revision),
            canary_revision: non_empty(&canary.canary_revision),
            step: positive(canary.current_step_index),
            next_step: positive(canary.next_step_index),
            state: Reported::read(&canary.current_step_state),
            since: canary.last_update_time,
            updated: narrow(canary.canary_replicas),
            updated_ready: narrow(canary.canary_ready_replicas),
        }
    }
}

fn about_nodes(all: &Conditions<ConditionKind>) -> Option<&Condition<ConditionKind>> {
    all.if_true(ConditionKind::PodsStranded).or(all.if_true(ConditionKind::Blocked))
}

fn details(status: &RolloutStatus, conditions: &Conditions<ConditionKind>) -> Details {
    if let Some(details) = status.current_details().0 {
        return *details;
    }
    let nodes = about_nodes(conditions).map(|it| it.message.as_str());
    let of_release = status.release().map_or("", |it| &it.message);
    let held =
        conditions.if_true(ConditionKind::Blocked).or(conditions.if_true(ConditionKind::Stuck));
    let message = held.map_or(of_release, |it| &it.message);
    Details { batch: older_status::batch(of_release), ..older_status::details(message, nodes) }
}
