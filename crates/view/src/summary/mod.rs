//! The one summary of a rollout of any resource.

mod activity;
mod batch_release;
mod json;
mod rollout;
mod statefulset_rollout;
mod status_name;
mod words;

use engine::explain::Details;
use engine::front::batch_release::BatchState;
use engine::reason::Reason;
use engine::rejection::Rejection;
use jiff::Timestamp;
use kube::core::ObjectMeta;
use objects::Front;
use resources::group::GroupStatus;
use resources::progress::{Share, Stranded};

use crate::blocked::Blocked;
use crate::check::CheckView;
use crate::plan::StepView;
use crate::state::RolloutState;
use crate::warning::Warning;

pub use json::ListedRollout;
pub use status_name::StatusName;

/// How a rollout is doing. It needs no Pods, only the rollout and its workload. What a resource does not
/// have is empty.
#[derive(Clone, Debug, PartialEq)]
pub struct Summary {
    pub front: Front,
    pub namespace: String,
    pub name: String,
    /// `deployment/web`.
    pub workload: String,
    pub created: Option<Timestamp>,
    pub generation: i64,
    pub observed_generation: i64,
    /// Whether the status reflects the latest change.
    pub current: bool,

    // Where it stands
    pub state: RolloutState,
    pub phase: StatusName,
    /// The reason of the condition `Progressing`.
    pub reason: Option<Reason>,
    /// The message of the status.
    pub message: String,
    /// What its messages say, as data.
    pub details: Details,
    /// Of a Rollout: completes the sentence "it waits for …".
    pub waits_for: String,
    /// `waits_for` is about traffic, of which the state does not tell.
    pub awaits_traffic: bool,
    /// The user's next step, if any.
    pub remedy: Option<String>,
    /// Whether a person has asked for a pause.
    pub paused: bool,
    pub disabled: bool,
    /// `abort` has handed the workload back without the operator, so the status is stale.
    pub aborted: bool,
    /// The last change of state, or the last progress.
    changed: Option<Timestamp>,

    // Its steps
    /// `canary` or `blue-green`.
    pub style: Option<&'static str>,
    /// A StatefulsetRollout has one step, for its percentage.
    pub plan: Vec<StepView>,
    /// The step in progress, from 1; 0 before the first release.
    pub step: i64,
    /// `currentStepState` or `batchState`.
    pub step_state: StatusName,
    /// Of a BatchRelease: the last approved batch, from 1; `None` if all are.
    pub up_to: Option<i64>,
    /// Of a StatefulsetRollout: `spec.percent`.
    pub percent: i64,
    /// Whether the release needs a higher percentage to end.
    pub is_partial: bool,
    /// The requests that reach the new Pods, during a release with traffic routing.
    pub traffic: Option<Box<Share>>,
    /// The objects and the provider of each entry of `trafficRoutings`.
    pub routing: Vec<String>,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    pub domain: Option<String>,

    // What it releases
    /// That of the Pod template or, while that is rejected and held, the one that runs.
    pub version: String,
    pub stable_revision: String,
    pub canary_revision: String,
    /// The id of the release, or the `rolloutIdentity`.
    pub rollout_id: String,

    // Its Pods
    /// 0 where the workload is not known.
    pub replicas: u32,
    /// Updated Pods that the current step asks for.
    pub target_replicas: u32,
    /// New Pods beyond the target, under the MinReadySeconds strategy.
    pub surge_replicas: Option<u32>,
    pub updated_replicas: i64,
    pub updated_ready_replicas: i64,
    /// Of whichever revision.
    pub ready_replicas: i64,
    pub available_replicas: i64,
    pub leaked_replicas: i64,
    pub stranded: Option<Stranded>,
    /// Whether an updated Pod is failing, or has not stayed ready since a restart.
    pub has_broken_pods: bool,
    /// A Rollout's workload is there, and of a kind whose Pods are counted here.
    is_counted: bool,
    /// It is a DaemonSet that wants no Pod.
    fits_no_node: bool,

    // What holds it
    pub blocked: Option<Blocked>,
    /// The checks of the current or last step, with their last looks.
    pub check: Option<CheckView>,
    /// Whose turn it is, under `sluice.dev/group`.
    pub group: Option<GroupStatus>,
    /// It was rolled back, and keeps its group waiting.
    keeps_turn: bool,
    /// Why `onFailure` sends or sent it back.
    pub rollback: Option<String>,
    /// The revision that `onFailure` or an abort took back.
    pub rejected: Option<Rejection>,
    /// Problems that the state does not show.
    pub warnings: Vec<Warning>,
}

impl Summary {
    /// A rollout of which only this is known.
    fn new(front: Front, meta: &ObjectMeta, observed_generation: Option<i64>) -> Self {
        Self {
            front,
            namespace: meta.namespace.clone().unwrap_or_default(),
            name: meta.name.clone().unwrap_or_default(),
            workload: String::new(),
            created: meta.creation_timestamp.as_ref().map(|time| time.0),
            generation: meta.generation.unwrap_or(0),
            observed_generation: observed_generation.unwrap_or(0),
            current: observed_generation.unwrap_or(0) >= meta.generation.unwrap_or(0),
            state: RolloutState::Unseen,
            phase: StatusName::default(),
            reason: None,
            message: String::new(),
            details: Details::default(),
            waits_for: String::new(),
            awaits_traffic: false,
            remedy: None,
            paused: false,
            disabled: false,
            aborted: false,
            changed: None,
            style: None,
            plan: Vec::new(),
            step: 0,
            step_state: StatusName::default(),
            up_to: None,
            percent: 0,
            is_partial: false,
            traffic: None,
            routing: Vec::new(),
            domain: None,
            version: String::new(),
            stable_revision: String::new(),
            canary_revision: String::new(),
            rollout_id: String::new(),
            replicas: 0,
            target_replicas: 0,
            surge_replicas: None,
            updated_replicas: 0,
            updated_ready_replicas: 0,
            ready_replicas: 0,
            available_replicas: 0,
            leaked_replicas: 0,
            stranded: None,
            has_broken_pods: false,
            is_counted: false,
            fits_no_node: false,
            blocked: None,
            check: None,
            group: None,
            keeps_turn: false,
            rollback: None,
            rejected: None,
            warnings: Vec::new(),
        }
    }

    /// How many Pods are down because of Nodes.
    pub fn stranded_replicas(&self) -> i64 {
        self.stranded.as_ref().map_or(0, |it| it.count.into())
    }

    /// Whether a rejected revision was applied again, and is kept from the Pods.
    pub fn holds_rejected(&self) -> bool {
        self.rejected.as_ref().is_some_and(|it| it.held)
    }

    /// The member of its group whose turn it is, unless that is this rollout.
    pub fn turn_of_another(&self) -> Option<&str> {
        self.group.as_ref()?.turn_of_another(&self.name)
    }

    /// The step that `step` names.
    pub fn current_step(&self) -> Option<&StepView> {
        self.plan.iter().find(|it| i64::from(it.step) == self.step)
    }

    /// Whether `step` is the step of a release in progress.
    pub fn is_in_step(&self) -> bool {
        self.state.is_in_progress() && self.step > 0 && self.state != RolloutState::Held
    }

    /// Whether the operator has found that the current step has its Pods.
    pub(crate) fn is_batch_ready(&self) -> bool {
        self.step_state == BatchState::Ready
            || self.details.batch.as_ref().is_some_and(|it| it.ready)
    }
}
