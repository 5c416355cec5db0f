//! Adds to a view what the engineer on call needs: a cause that the status does not name, what else happened
//! to the workload, and the commands that lead out.

mod evidence;
mod fleet;
mod next;
mod note;
mod traffic;

use engine::reason::Reason;
use engine::remedy::Remedy;
use resources::progress::RolloutProgress;
use resources::rollout::engine::rollout::engine_rollout;
use serde::Serialize;
use serde_json::json;
use view::Summary;
use view::blocked::Blocked;
use view::state::{AfterChecks, RolloutState, kept_after_rollback};

use self::next::NextSteps;
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::revision::Revision;
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::patch;

pub(crate) use evidence::Evidence;
pub use note::Note;

const GIVE_UP_TURN: &str =
    "pass the turn on (first abort the members that have the same bad change)";

/// The cause and the ways out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Diagnosis {
    /// Why Pods are down, if the rollout's status does not say so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// What others did to the workload, such as scaling or editing it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<Note>,
    /// Alternatives, the recommended one first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<NextStep>,
}

/// A command to paste into a shell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NextStep {
    /// Completes the sentence "To …".
    pub why: String,
    pub command: String,
    #[serde(skip)]
    pub purpose: Purpose,
}

/// What a command is for, as far as callers tell commands apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    RollBack,
    /// It reads a Pod's log or Events.
    InspectPod,
    Other,
}

/// Diagnoses a StatefulsetRollout.
pub(crate) fn of_statefulset_rollout(
    found: &FoundRollout,
    facts: &StatefulsetRolloutFacts,
    all: &Summary,
    evidence: &Evidence,
) -> Diagnosis {
    let reason = all.reason;
    let remedy = reason.and_then(Reason::remedy);
    let reverted = evidence.reverted_edit(found);

    let mut next = NextSteps::new(found, &all.warnings);
    if reverted.is_some() {
        next.kubectl(
            "make that change in the rollout, where it lasts",
            &["edit", &found.argument()],
        );
    }
    if facts.rollout.is_paused() {
        next.advance("resume", "resume");
    }
    match remedy {
        Some(Remedy::AcceptLeak) => {
            next.advance("accept the new version on those Pods and continue", "retry");
        }
        None if reason == Some(Reason::Completed)
            && all.is_partial
            && evidence.problem.is_none() =>
        {
            let command = format!("{} --percent 100", found.command("approve"));
            let why = match all.updated_replicas < i64::from(all.replicas) {
                true => "update all remaining Pods (a lower percentage works too)",
                false => "make the version that all Pods run the stable one",
            };
            next.push(why, command);
        }
        Some(Remedy::Recreate) => next.advance("create the StatefulSet again", "retry"),
        None if reason == Some(Reason::RolledBack) && all.group.is_some() => {
            next.advance(GIVE_UP_TURN, "retry");
        }
        None if reason == Some(Reason::RolledBack) => {
            let why = match all.rejected {
                Some(_) => {
                    "clear the failure and stay at the stable revision, until a sync brings the rejected one"
                }
                None => "clear the failure and stay at the stable revision",
            };
            next.advance(why, "retry");
        }
        Some(Remedy::CorrectStatefulSet) => {
            next.kubectl("correct spec.statefulset", &["edit", &found.argument()]);
        }
        Some(Remedy::RestoreDiscovery) => next.patch(
            "continue or roll back without Consul's checks, if you cannot wait for it",
            &found.argument(),
            &json!({"serviceDiscovery": null}),
        ),
        Some(Remedy::RestoreService) => next.kubectl(
            "remove the service from spec.serviceDiscovery, if it is gone on purpose",
            &["edit", &found.argument()],
        ),
        Some(Remedy::RegisterPods) => next.kubectl(
            "remove the service from spec.serviceDiscovery, if it cannot list single Pods",
            &["edit", &found.argument()],
        ),
        Some(Remedy::StopPreventingLeaks) => next.patch(
            "continue without protecting the old version",
            &found.argument(),
            &json!({"versionLeak": "Report"}),
        ),
        _ => {}
    }
    if let Some(workload) = &facts.workload {
        next.unblock(reason, workload);
        next.outside(&found.argument(), reason, &all.details, workload);
        let (history, current) = (facts.history(), facts.current());
        if current != facts.stable() {
            next.abort(workload, &history, current, is_failure(reason, evidence));
        } else if evidence.has_error() {
            next.undo(workload, &history, current);
        }
        next.inspect(workload, evidence);
        next.lift(&found.argument(), reason, &all.details, workload);
    }
    if remedy == Some(Remedy::RollBackOrRetry) && facts.held().is_none() {
        next.advance("try again once the cause is fixed", "retry");
    }
    next.checks(all.check.as_ref());
    next.rejected();
    let rolling_back = all
        .rollback
        .clone()
        .filter(|_| !matches!(reason, Some(Reason::RolledBack | Reason::RevisionRejected)));
    let blocked = all.blocked.as_ref().map_or("", |it| it.message.as_str());
    let reported = format!("{} {blocked}", all.message);
    Diagnosis {
        cause: evidence.cause(
            &reported,
            &all.details,
            reason == Some(Reason::Completed),
            &all.warnings,
        ),
        notes: reverted
            .into_iter()
            .chain(rolling_back.map(Note::RollingBack))
            .chain(Note::of_rejection(all))
            .chain(evidence::launch(found))
            .collect(),
        next: next.finish(),
    }
}

/// Diagnoses a Rollout, and makes the remedy of its summary exact.
pub(crate) fn of_rollout(
    found: &FoundRollout,
    facts: &RolloutFacts,
    all: &mut Summary,
    evidence: &Evidence,
) -> Diagnosis {
    let mut next = NextSteps::new(found, &all.warnings);
    // Argo Rollouts has a kind of the same name.
    let rollout = format!("rollouts.rollouts.kruise.io/{}", found.name);
    match all.state {
        RolloutState::Disabled => {
            next.patch("enable the Rollout", &rollout, &json!({"disabled": false}));
        }
        RolloutState::Blocked(ref blocked)
            if blocked.known_reason() == Some(Reason::ReleaseTaken) =>
        {
            let release = format!("batchrelease/{}", found.name);
            next.kubectl("see whose BatchRelease is in the way", &["describe", &release]);
        }
        RolloutState::Blocked(ref blocked)
            if matches!(
                blocked.known_reason(),
                Some(Reason::NotServed | Reason::HeldAfterUpgrade)
            ) && engine_rollout(&facts.rollout, None).not_served.is_none() =>
        {
            let edit = json!({"changeID": format!("upgrade-{}", all.generation)});
            next.patch("let it go on after the upgrade", &rollout, &edit);
        }
        RolloutState::Blocked(..) | RolloutState::NoWorkload => {
            next.kubectl("correct the Rollout, if the mistake is there", &["edit", &rollout]);
        }
        // An approval does not get past failing Pods.
        _ if all.blocked.is_some() => {}
        _ if all.paused => next.advance("resume", "resume"),
        RolloutState::Approval(step) => next.advance(&format!("approve step {step}"), "approve"),
        RolloutState::Checking(step, AfterChecks::Approval) => {
            next.advance(&format!("approve step {step} now, for when its checks pass"), "approve");
        }
        RolloutState::TimedPause(..) => next.advance("skip the pause", "approve"),
        _ => {}
    }
    next.traffic(&rollout, &facts.rollout, all);
    let reported = all.blocked.as_ref().map_or(&all.waits_for, |it| &it.message).clone();
    let mut notes: Vec<Note> =
        evidence::launch(found).into_iter().chain(Note::of_rejection(all)).collect();
    if let Some(workload) = &facts.workload {
        let reason = all.blocked.as_ref().and_then(Blocked::known_reason);
        next.unblock(reason, workload);
        next.outside(&rollout, reason, &all.details, workload);
        let (history, current) = (facts.history(), workload.revision_of(workload.template()));
        if all.state.is_in_progress() {
            next.abort(workload, &history, current, is_failure(reason, evidence));
            if reason == Some(Reason::NodesLost) {
                next.advance("accept the loss of those Nodes, if it is meant", "retry");
            } else {
                notes.extend(evidence::scaling(workload, facts.release.as_ref()));
            }
            notes.extend(evidence::author(workload));
        } else if let Some(stable) = current.filter(|_| all.aborted) {
            let on_delete = workload.raw["spec"]["updateStrategy"]["type"] == "OnDelete";
            if let Some(delete) = delete_unready(found, workload, stable, on_delete) {
                next.push("replace the unready Pods of the aborted version", delete);
            }
        } else if (evidence.has_error() && all.state != RolloutState::Rejected)
            || (all.state == RolloutState::Ending && all.blocked.is_some())
        {
            next.undo(workload, &history, current);
        }
        next.inspect(workload, evidence);
        next.lift(&rollout, reason, &all.details, workload);
    }
    next.leave_routing(&facts.rollout, all);
    next.checks(all.check.as_ref());
    next.rejected();
    if kept_after_rollback(&RolloutProgress::of(&facts.rollout)).is_some() {
        next.advance(GIVE_UP_TURN, "retry");
    }
    if all.paused && all.blocked.is_some() {
        next.advance("resume", "resume");
    }
    next.traffic_warnings(&facts.rollout, all);
    let next = next.finish();
    match all.state {
        // No command helps here, so the remedy is in words.
        RolloutState::Unseen | RolloutState::Held | RolloutState::NoWorkload => {
            notes.extend(all.remedy.clone().map(Note::Remedy));
        }
        RolloutState::Approval(_) | RolloutState::TimedPause(..) | RolloutState::Paused(_) => {
            all.remedy = next.first().map(|it| it.command.clone());
        }
        _ => {}
    }
    Diagnosis {
        cause: evidence.cause(
            &reported,
            &all.details,
            all.state == RolloutState::Healthy,
            &all.warnings,
        ),
        notes,
        next,
    }
}

/// Diagnoses a BatchRelease that no Rollout owns.
pub(crate) fn of_batch_release(found: &FoundRollout, all: &Summary) -> Diagnosis {
    let mut next = NextSteps::new(found, &all.warnings);
    if patch::is_release_paused(found) {
        next.advance("resume", "resume");
    } else if let RolloutState::Approval(batch) = all.state {
        next.advance(&format!("approve batch {batch}"), "approve");
    }
    Diagnosis { next: next.finish(), ..Diagnosis::default() }
}

/// Whether the Pods or the reason blame the new version, so that the remedy includes a rollback.
fn is_failure(reason: Option<Reason>, evidence: &Evidence) -> bool {
    (evidence.update_fails && reason != Some(Reason::NodeUnavailable))
        || reason == Some(Reason::TooFewStablePods)
        || matches!(
            reason.and_then(Reason::remedy),
            Some(
                Remedy::RollBackOrRetry
                    | Remedy::ReadCrashLog
                    | Remedy::DescribePod
                    | Remedy::RetrySkipOrAbort
                    | Remedy::RollBackOrAcceptLostNodes
            )
        )
}

/// The command that deletes the unready Pods of an aborted version. Nothing replaces them under OnDelete, and
/// a StatefulSet may wait for them forever.
pub(crate) fn delete_unready(
    found: &FoundRollout,
    workload: &WorkloadFacts,
    to: &Revision,
    on_delete: bool,
) -> Option<String> {
    let unready = workload.pods.iter().filter(|pod| {
        pod.revision != to.hash && pod.deletion.is_none() && pod.ready_since.is_none()
    });
    let names: Vec<&str> = unready.map(|pod| pod.name.as_str()).collect();
    let needed = !names.is_empty() && (on_delete || workload.kind.name() == "StatefulSet");
    needed.then(|| found.kubectl(&[&["delete", "pod"], names.as_slice()].concat()))
}
