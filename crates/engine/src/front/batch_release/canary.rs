//! The canary style in a release: what its mover sees, and when its Deployments go.
//!
//! They go last. After a change of the template nothing touches them until the release is ended, because
//! traffic has to leave them first.

use jiff::Timestamp;

use super::cause::ReleaseCause;
use super::clock::deadline;
use super::decision::Action;
use super::limits::bounds;
use super::progress::{Progress, Remark};
use super::status::{Phase, Status};
use super::world::{Mechanism, Rolling, Target, TargetWorkload, World};
use crate::explain::Explain;
use crate::mover::canary::{CanaryDeployment, CanarySizes, CanaryWrite};
use crate::remedy::Remedy;
use crate::world::ObjectName;

/// A Deployment that is held by `paused` alone, while a canary Deployment runs its template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CanaryStyle {
    /// `spec.paused`.
    pub paused: bool,
    /// The user's own bounds.
    pub rolling: Rolling,
    /// A name of the template's revision that outlasts any canary. The label of the Pods does not.
    pub revision: String,
    /// Name of this release's canary Deployment for the template.
    pub current: Option<String>,
    /// False if the Deployment's own Pods run the template: in a rollback, or when only the id is new.
    pub needed: bool,
    /// Name of an earlier canary's ReplicaSet that the Deployment has adopted, because it was not hidden.
    pub adopted: Option<String>,
}

/// The canary Deployments of a release's workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Canaries {
    /// Those of this release, and those that no release owns.
    pub all: Vec<CanaryDeployment>,
    /// Name of a ReplicaSet that wants Pods though its canary is gone, as after `--cascade=orphan`. While the
    /// release goes on, the next canary adopts it.
    pub orphan: Option<String>,
    /// A label of `patchPodTemplateMetadata` that would take the Pods out of the Deployment's selector.
    pub unselected_by: Option<String>,
}

pub(super) fn sizes<'a>(
    world: &'a World,
    style: &CanaryStyle,
    target: u32,
    approved: Option<u32>,
) -> CanarySizes<'a> {
    let is_current = |it: &&CanaryDeployment| style.current.as_ref() == Some(&it.name);
    let all = world.canaries.all.iter();
    CanarySizes {
        target: style.needed.then_some(target),
        approved,
        adopted: style.adopted.clone(),
        current: all.clone().find(is_current),
        others: all.filter(|it| !is_current(it)).collect(),
    }
}

pub(super) fn writing(write: CanaryWrite, object: ObjectName) -> (Remark, Action) {
    let cause = match write.clone() {
        CanaryWrite::Create { size } => ReleaseCause::CreatingCanary { size },
        CanaryWrite::Scale { name, size } => ReleaseCause::ScalingCanary { name, size },
        CanaryWrite::Hide { set } => ReleaseCause::HidingCanarySet { set },
        CanaryWrite::Empty { set } => ReleaseCause::EmptyingCanarySet { set },
        CanaryWrite::Delete { name } => ReleaseCause::DeletingCanary { name },
    };
    (cause.about(object), Action::Canary(write))
}

/// Why the canary Deployment cannot be created.
pub(super) fn refusal(world: &World, body: &TargetWorkload) -> Option<Remark> {
    let Mechanism::Canary(CanaryStyle { current: None, needed: true, .. }) = body.mechanism else {
        return None;
    };
    let label = world.canaries.unselected_by.clone()?;
    Some(world.explain(ReleaseCause::CanaryUnselected { label }).remedy(Remedy::PatchOtherLabel))
}

/// Removes the canary Deployments of a release that is over, or whose workload is gone. The release completes
/// only after them.
pub(super) fn conclude(
    world: &World,
    status: &mut Status,
    progress: Progress,
    now: Timestamp,
) -> Progress {
    let over = status.phase == Some(Phase::Completed);
    let body = match &world.target {
        Target::Found(body) if !body.workload.terminating => Some(&**body),
        _ => None,
    };
    let Canaries { all, orphan, .. } = &world.canaries;
    let first = all.first().map(|it| &it.name).or(orphan.as_ref());
    let Some(first) = first.filter(|_| over || body.is_none()) else { return progress };
    if over && world.status.phase != Some(Phase::Completed) {
        status.phase = Some(Phase::Finalizing);
    }
    if status.updated < world.status.updated {
        // The counts are now those of the workload's own Pods, which start again from none.
        status.progressed = 0;
    }
    if body.is_some_and(|body| is_rolling(world, status, body, now)) {
        let replicas = status.observed_replicas.unwrap_or(0);
        let (name, ready) = (first.clone(), status.updated_ready);
        return Progress::new(world.explain(ReleaseCause::CanaryStays { name, ready, replicas }));
    }
    if world.canary_serves && body.is_some() {
        return Progress::new(world.explain(ReleaseCause::Routed));
    }
    let emptying = orphan.clone().map(|set| CanaryWrite::Empty { set });
    match all.iter().find_map(CanaryDeployment::discard).or(emptying) {
        Some(write) => {
            let (remark, action) = writing(write, world.object());
            Progress::act(remark, action)
        }
        None => Progress::new(world.explain(ReleaseCause::CanaryEmptying { name: first.clone() })),
    }
}

/// Whether the Deployment is rolling out what the canary runs, so that the canary's Pods help out.
///
/// They may also be what keeps it from getting its own, under a quota or on full Nodes. So they go when a Pod
/// cannot be created, or at the deadline.
fn is_rolling(world: &World, status: &Status, body: &TargetWorkload, now: Timestamp) -> bool {
    let (release, workload) = (&world.release, &body.workload);
    let Mechanism::Deployment(own) = &body.mechanism else { return false };
    let waits = !(release.deleted || release.immediate || own.paused || world.aborted);
    let serves = world.canaries.all.iter().any(|it| it.size > 0 && it.available > 0);
    let stalls = workload.create_failure.is_some()
        || (world.status.phase == Some(Phase::Finalizing)
            && deadline(world, status).has_passed(now));
    let spare = bounds(body).map_or(0, |it| it.unavailable);
    let available = own.new.as_ref().map_or(0, |set| set.available);
    let done = own.old.iter().all(|set| set.size == 0)
        && available.saturating_add(spare) >= workload.replicas;
    waits && serves && body.is_at(&status.update_revision) && !stalls && !done
}
