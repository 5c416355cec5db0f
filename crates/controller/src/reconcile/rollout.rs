//! Reconciles a `Rollout`.

use cluster::act::rollout::{RolloutActReport, act};
use cluster::kind::RevisionSource;
use cluster::kruise_manager::Running;
use cluster::observe::rollout::{LiveWorkload, Observed, observe};
use cluster::{Key, Proceed, Subject, status};
use engine::front::rollout::{Action, Change, Phase, RolloutSettings, Status, decide};
use jiff::{SignedDuration, Timestamp};
use tracing::{debug, info};

use super::failing::{action_failed, later, status_failed};
use super::{
    NO_DEPLOYMENTS, Reconciled, StatusWrite, any_new, checkpoint, due, earlier, history, to_event,
    wrote,
};
use crate::context::Reconciler;
use crate::metrics::Gauges;
use crate::state::ReconcileState;

/// The minimum time between status writes that only change counts.
const COUNTS_INTERVAL: SignedDuration = SignedDuration::from_secs(1);

/// The requeue delay after a write, or while the caches lag behind one, in case no event arrives.
const REQUEUE: SignedDuration = SignedDuration::from_secs(2);

/// Reconciles `subject` once.
pub(super) async fn reconcile(
    reconciler: &Reconciler,
    subject: Subject,
    mut state: ReconcileState,
    kruise_manager: Option<&Running>,
) -> Reconciled {
    let key = subject.key.clone();
    let context = &reconciler.context;
    let caches = &*context.triggers.caches;
    caches.prune_pending(&mut state.unseen);
    let gates = context.settings.gates;
    let settings = RolloutSettings {
        freeze_on_deletion: gates.keep_workload_paused_on_rollout_deletion,
        min_ready_gate: gates.min_ready_seconds_strategy,
        ..context.settings.rollout
    };
    let Some(mut observed) = observe(caches, &key, &settings) else {
        debug!(rollout = %key, "deleted or unreadable");
        return Reconciled::gone(subject);
    };
    let now = context.clock.now();
    if !state.unseen.is_empty() {
        // Deciding on stale caches would repeat the write.
        let (wake, gauges) = (
            now.checked_add(REQUEUE).ok(),
            Some(Gauges::of_rollout(&observed.world.rollout, &observed.world.status)),
        );
        return Reconciled { subject, state: Some(state), wake, gauges };
    }
    if !gates.advanced_deployment {
        leave_deployments(&mut observed);
    }
    observed.world.other_manager = kruise_manager.map(|running| running.holder.clone());
    let contested_until = state.labelled.contested_until(now);
    observed.world.label_contested = contested_until.is_some();
    let stored = observed.rollout.status.as_ref().map_or(&[][..], |status| &status.notices);
    state.notices.send(&reconciler.outbox, &subject, &observed.uid, stored);
    let decision = decide(&observed.world, now);
    let gauges = Some(Gauges::of_rollout(&observed.world.rollout, &decision.status));
    let mut wake = earlier(decision.wake, kruise_manager.map(|running| running.until));
    wake = earlier(wake, contested_until);
    let events: Vec<_> = decision.notices.into_iter().map(to_event).collect();
    let receipt = observed.slack.as_ref().is_some_and(|it| !it.stored);
    let change = if receipt || any_new(&events, stored, now) {
        Change::State
    } else {
        decision.status.change(&observed.world.status)
    };
    match due(change, &state, COUNTS_INTERVAL, now) {
        StatusWrite::No => {}
        StatusWrite::At(at) => wake = earlier(wake, Some(at)),
        StatusWrite::Now => {
            let Reconciler { api_client, outbox, .. } = reconciler;
            let notices = state.notices.with(outbox, &subject, &observed.uid, events);
            match status::rollout(api_client, caches, &observed, &decision.status, &notices).await {
                Ok(version) => {
                    wrote(reconciler, &mut state, now);
                    state.notices.send(outbox, &subject, &observed.uid, &notices);
                    log(&key, &observed.world.status, &decision.status);
                    // The action's write must be based on the new resourceVersion.
                    observed.resource_version = version;
                }
                Err(error) => {
                    let wake = status_failed(reconciler, &subject, &error, &mut state);
                    // A hold disrupts nothing, so it need not be announced first, and Pods are moving meanwhile.
                    if decision.action == Some(Action::Hold) {
                        state.notices.send(outbox, &subject, &observed.uid, &notices);
                        perform(reconciler, &subject, &observed, &Action::Hold, &mut state, wake)
                            .await;
                    }
                    return Reconciled { subject, state: Some(state), wake, gauges };
                }
            }
        }
    }
    let keeps = gates.rollout_history && kruise_manager.is_none();
    if keeps && !history::sync(reconciler, &observed, &decision.status, &mut state).await {
        wake = earlier(wake, context.clock.now().checked_add(REQUEUE).ok());
    }
    if let Some(action) = &decision.action {
        wake = perform(reconciler, &subject, &observed, action, &mut state, wake).await;
    }
    if let Some(checkpoint) = &decision.checkpoint {
        let version = (&observed.uid, observed.resource_version.as_str());
        let retry = checkpoint::store(reconciler, &subject, version, checkpoint, &mut state).await;
        wake = earlier(wake, retry);
    }
    Reconciled { subject, state: Some(state), wake, gauges }
}

/// Carries out `action` unless it is in backoff, and returns when to reconcile next.
async fn perform(
    reconciler: &Reconciler,
    subject: &Subject,
    observed: &Observed,
    action: &Action,
    state: &mut ReconcileState,
    wake: Option<Timestamp>,
) -> Option<Timestamp> {
    let clock = &reconciler.context.clock;
    let write = identify(action, observed);
    let repeats = if *action == Action::Label { &mut state.labelled } else { &mut state.undone };
    if let Some(until) = repeats.until(&write, clock.now()) {
        return earlier(wake, Some(until));
    }
    if *action == Action::RemoveFinalizer {
        state.notices.flush().await;
    }
    let report = carry_out(reconciler, subject, observed, action).await;
    // A conflict is common while the workload's controller is busy. It does not mean that anybody undid the write.
    let conflict = report.failed.as_ref().is_some_and(cluster::Error::is_conflict);
    let counts = match action {
        Action::Label => report.failed.is_none() && report.stopped.is_none(),
        Action::Hold | Action::UpdatePlanHash => !conflict,
        _ => false,
    };
    if counts {
        repeats.done(write, clock.now());
    }
    state.unseen.add(&report.unseen);
    state.outcome.acted_at = Some(clock.now());
    match report {
        RolloutActReport { failed: Some(error), .. } => {
            action_failed(reconciler, subject, &error, state)
        }
        RolloutActReport { waits: Some(why), .. } => {
            info!(rollout = %subject.key, why, "action postponed");
            later(clock.now(), state.failed())
        }
        _ => {
            state.succeeded();
            earlier(wake, clock.now().checked_add(REQUEUE).ok())
        }
    }
}

/// Tells a repeated write from a new one: the hold of a new revision must not inherit a backoff.
fn identify(action: &Action, observed: &Observed) -> String {
    let uid = observed.live.as_ref().map_or("", |live| &live.uid);
    let held = observed.world.workload.as_ref().filter(|_| *action == Action::Hold);
    format!("{} {uid} {}", action.name(), held.map_or("", |it| &it.update_revision))
}

/// Marks Deployments as unsupported, for when the `AdvancedDeployment` gate is off.
fn leave_deployments(observed: &mut Observed) {
    let of_kind =
        |live: &LiveWorkload| live.workload.kind.facts().owns == RevisionSource::ReplicaSets;
    if let Some(workload) = &mut observed.world.workload
        && observed.live.as_ref().is_some_and(of_kind)
    {
        workload.unsupported = Some(NO_DEPLOYMENTS.to_owned());
    }
}

async fn carry_out(
    reconciler: &Reconciler,
    subject: &Subject,
    observed: &Observed,
    action: &Action,
) -> RolloutActReport {
    let context = &reconciler.context;
    let rollout = &observed.world.rollout;
    let proceed = || {
        if !context.is_leader() {
            return Proceed::NotLeading;
        }
        let caches = &context.triggers.caches;
        // Spec changes no longer matter once the Rollout is being deleted.
        if rollout.deleted || caches.is_unchanged(subject, &observed.uid, rollout.generation) {
            Proceed::Yes
        } else {
            Proceed::Changed
        }
    };
    context.metrics.action(action.name());
    info!(rollout = %subject.key, action = action.name(), "acting");
    act(&reconciler.api_client, observed, action, &proceed).await
}

fn log(key: &Key, before: &Status, after: &Status) {
    let position = |status: &Status| {
        let canary = status.canary.as_ref();
        canary.map(|canary| (canary.current_step, canary.state.name()))
    };
    let name = |phase: Option<Phase>| phase.map_or("none", Phase::name);
    let (from, to) = (name(before.phase), name(after.phase));
    if from == to && position(before) == position(after) {
        debug!(rollout = %key, message = after.message, "status written");
        return;
    }
    let (step, state) = position(after).unwrap_or_default();
    info!(rollout = %key, from, to, step, state, message = after.message, "status written");
}
