//! Reconciles a `BatchRelease`.

use cluster::act::batch_release::act;
use cluster::observe::batch_release::{BatchReleaseSettings, Observed, observe};
use cluster::{ActReport, Key, Proceed, Subject, status};
use engine::action::Action as PodAction;
use engine::front::batch_release::{Action, Decision, Phase, Status, decide, notices_between};
use jiff::{SignedDuration, Timestamp};
use tracing::{debug, info};

use super::failing::{disrupted, later, status_failed};
use super::{NO_DEPLOYMENTS, Reconciled, StatusWrite, due, earlier, to_event, wrote};
use crate::context::Reconciler;
use crate::metrics::Gauges;
use crate::state::ReconcileState;

/// The minimum time between status writes that only change counts. Only people read those, so the
/// delay blocks nothing.
const COUNTS_INTERVAL: SignedDuration = SignedDuration::from_secs(5);

/// Reconciles `subject` once.
pub(super) async fn reconcile(
    reconciler: &Reconciler,
    subject: Subject,
    mut state: ReconcileState,
) -> Reconciled {
    let key = subject.key.clone();
    let context = &reconciler.context;
    let caches = &*context.triggers.caches;
    let release_settings = BatchReleaseSettings {
        settings: &context.settings.engine,
        min_ready_gate: context.settings.gates.min_ready_seconds_strategy,
        keep_paused: context.settings.gates.keep_workload_paused_on_rollout_deletion,
    };
    let outcome = state.outcome.clone();
    let Some(mut observed) = observe(caches, &key, release_settings, outcome, &mut state.unseen)
    else {
        debug!(release = %key, "deleted or unreadable");
        return Reconciled::gone(subject);
    };
    let stored = observed.release.status.as_ref().map_or(&[][..], |status| &status.notices);
    state.notices.send(&reconciler.outbox, &subject, &observed.uid, stored);
    if !context.settings.gates.advanced_deployment {
        leave_deployments(&mut observed);
    }
    let now = context.clock.now();
    let decision = decide(&observed.world, now);
    state.outcome = observed.world.outcome.clone();
    let gauges = Some(Gauges::of_release(&decision.status));
    let mut wake = decision.wake;
    // While the action is in backoff, skip the status write that would announce it too.
    let action = decision.action.as_ref();
    let held = action.and_then(|action| state.backoff_until(action, now));
    if let Some(at) = held {
        return Reconciled { subject, state: Some(state), wake: Some(at), gauges };
    }
    match due(decision.status.change(&observed.world.status), &state, COUNTS_INTERVAL, now) {
        StatusWrite::No => {}
        StatusWrite::At(at) => wake = earlier(wake, Some(at)),
        StatusWrite::Now => {
            match write(reconciler, &subject, &observed, &decision, &mut state, now).await {
                // The action's write must be based on the new resourceVersion.
                Ok(version) => observed.resource_version = version,
                Err(error) => {
                    let wake = status_failed(reconciler, &subject, &error, &mut state);
                    return Reconciled { subject, state: Some(state), wake, gauges };
                }
            }
        }
    }
    if let Some(action) = action {
        if *action == Action::RemoveFinalizer {
            state.notices.flush().await;
        }
        let report = carry_out(reconciler, &subject, &observed, action).await;
        let now = context.clock.now();
        if report.failed.is_some() {
            let pause = state.failed();
            state.start_backoff(action, later(now, pause));
            wake = wake.max(later(now, pause));
        } else if report.requests > 0 {
            state.done(action, now);
        }
        state.unseen.add(&report.unseen);
        state.record(report);
    }
    Reconciled { subject, state: Some(state), wake, gauges }
}

/// With the `AdvancedDeployment` gate off, no Deployment is taken over. One that is already held is
/// handed back when its release ends.
fn leave_deployments(observed: &mut Observed) {
    let release = &mut observed.world.release;
    if release.kind == "Deployment" {
        release.plan_error = Some(NO_DEPLOYMENTS.to_owned());
    }
}

async fn write(
    reconciler: &Reconciler,
    subject: &Subject,
    observed: &Observed,
    decision: &Decision,
    state: &mut ReconcileState,
    now: Timestamp,
) -> Result<String, cluster::Error> {
    let context = &reconciler.context;
    let caches = &context.triggers.caches;
    let (before, after) = (&observed.world.status, &decision.status);
    let events = notices_between(before, after).into_iter().map(to_event);
    let notices = state.notices.with(&reconciler.outbox, subject, &observed.uid, events);
    let version =
        status::batch_release(&reconciler.api_client, caches, observed, after, &notices).await?;
    wrote(reconciler, state, now);
    log(&observed.key, before, after);
    state.notices.send(&reconciler.outbox, subject, &observed.uid, &notices);
    Ok(version)
}

async fn carry_out(
    reconciler: &Reconciler,
    subject: &Subject,
    observed: &Observed,
    action: &Action,
) -> ActReport {
    let context = &reconciler.context;
    let proceed = || {
        if !context.is_leader() {
            Proceed::NotLeading
        } else if !context.triggers.caches.is_unchanged_with_annotations(subject, &observed.meta)
            || context.triggers.caches.is_paused_by_rollout(&subject.key)
                != observed.paused_by_rollout
        {
            Proceed::Changed
        } else {
            Proceed::Yes
        }
    };
    let pods = match action {
        Action::Move(action) => PodAction::victims(action).len(),
        Action::Label { pods } => pods.len(),
        _ => 0,
    };
    context.metrics.action(action.name());
    info!(release = %subject.key, action = action.name(), pods, "acting");
    let report = act(&reconciler.api_client, observed, action, &proceed).await;
    disrupted(reconciler, subject, &report);
    report
}

fn log(key: &Key, before: &Status, after: &Status) {
    let position = |status: &Status| (status.phase, status.current_batch, status.batch_state);
    let message = after.message.as_str();
    if position(before) == position(after) {
        debug!(release = %key, message, "status written");
        return;
    }
    let phase = after.phase.map(Phase::name).unwrap_or_default();
    let state = after.batch_state.map(|state| state.name()).unwrap_or_default();
    info!(release = %key, phase, batch = after.current_batch, state, message, "status written");
}
