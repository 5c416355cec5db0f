//! Admission checks and warnings for a `StatefulsetRollout`.

use jiff::Timestamp;

use crate::account::Account;
use crate::budget;
use crate::front::statefulset_rollout::limits::inputs;
use crate::front::statefulset_rollout::{StatefulsetRolloutInput, VersionLeak, World};
use crate::reason::Reason;
use crate::world::PodManagement;

/// An admission request for a rollout.
#[derive(Clone, Debug, PartialEq)]
pub struct Admission {
    /// What it was before; `None` when it is new.
    pub before: Option<StatefulsetRolloutInput>,
}

/// The answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Allow, with any warnings.
    Allow {
        /// One sentence each.
        warnings: Vec<String>,
    },
    /// Reject.
    Deny {
        /// JSON path of the field that is at fault.
        field: &'static str,
        /// Object, reason and remedy.
        message: String,
    },
}

/// Judges a rollout as it would be written (`world.rollout`), by what the cluster holds now.
pub fn admit(admission: &Admission, world: &World, now: Timestamp) -> Verdict {
    let rollout = &world.rollout;
    let place = format!("{}/{}", rollout.namespace, rollout.workload_name);
    let before = admission.before.as_ref();
    let owns_nothing = world.status.reason_code == Some(Reason::OwnedByAnother);
    if let Some(before) = before.filter(|before| before.workload_name != rollout.workload_name)
        && !owns_nothing
    {
        return Verdict::Deny {
            field: "spec.statefulset.metadata.name",
            message: format!(
                "this rollout owns StatefulSet {}/{}; to roll out {place}, create another rollout",
                rollout.namespace, before.workload_name
            ),
        };
    }
    let mut warnings = warnings(admission, world, now);
    if let Some(message) = world.conflict().map(|conflict| conflict.to_string()) {
        if before.is_none_or(|before| before.workload_name != rollout.workload_name) {
            return Verdict::Deny { field: "spec.statefulset.metadata.name", message };
        }
        // The rollout already exists and is inactive; rejecting edits would not help.
        warnings.insert(0, message);
    }
    Verdict::Allow { warnings }
}

/// What will block or slow the rollout, as far as it can be known now.
fn warnings(admission: &Admission, world: &World, now: Timestamp) -> Vec<String> {
    if let Some(rejection) = world.repeat.judge(&world.rollout, &world.status).held() {
        return vec![rejection.message()];
    }
    let mut warnings = Vec::new();
    let Some(workload) = &world.workload else { return warnings };
    let inputs = inputs(world, workload);
    let account = Account::new(&inputs, now);
    let room = budget::allowance(&inputs, &account, now);
    // These two don't block a rollback, and the revision of a new template is not known yet.
    let may_pass = |reason| {
        matches!(reason, Reason::ServiceUnmatched | Reason::ServiceVanished)
            && world.rollout.desired_hash != world.status.desired_hash
    };
    if let Some(hold) = room.hold.filter(|it| it.reason().blocks() && !may_pass(it.reason())) {
        warnings.push(format!("will be blocked: {hold}"));
    }
    // Validation of the manifest warns of OrderedReady.
    let pacing = room.pacing.filter(|_| workload.management == PodManagement::Parallel);
    warnings.extend(pacing.map(|pacing| pacing.to_string()));
    let moved = account.moved();
    let two = world.status.stable_revision != world.status.update_revision;
    let lower =
        admission.before.as_ref().is_some_and(|before| before.percent > world.rollout.percent);
    if two && lower && moved > account.target {
        warnings.push(format!(
            "{moved} of {} Pods are updated already, more than {} asks for; they are not reverted",
            account.replicas(),
            world.rollout.percent
        ));
    }
    let late =
        admission.before.as_ref().is_some_and(|before| before.version_leak != VersionLeak::Prevent);
    if late && world.rollout.version_leak == VersionLeak::Prevent && two && account.old() > 0 {
        warnings.push(
            "versionLeak Prevent takes effect with the next template: the Pods are at two revisions now"
                .to_owned(),
        );
    }
    warnings
}
