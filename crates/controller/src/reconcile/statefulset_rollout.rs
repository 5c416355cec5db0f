//! Reconciles a `StatefulsetRollout`.

use cluster::act::statefulset_rollout::{act, clear_rollback, roll_back};
use cluster::observe::statefulset_rollout::{Observed, observe};
use cluster::{ActReport, Event, Front, Key, Proceed, Subject, status};
use engine::action::Action;
use engine::front::statefulset_rollout::notice::{self, Topic, TopicNotice};
use engine::front::statefulset_rollout::{Decision, Phase, Status, manual_edit};
use jiff::Timestamp;
use tracing::{debug, info};

use super::failing::{action_failed, disrupted, later, status_failed};
use super::{Reconciled, any_new, checkpoint, earlier, wrote};
use crate::context::Reconciler;
use crate::metrics::Gauges;
use crate::state::ReconcileState;

/// Reconciles `subject` once.
pub(super) async fn reconcile(
    reconciler: &Reconciler,
    subject: Subject,
    mut state: ReconcileState,
) -> Reconciled {
    let key = subject.key.clone();
    let context = &reconciler.context;
    let caches = &*context.triggers.caches;
    let settings = &context.settings.engine;
    caches.prune_pending(&mut state.unseen);
    let Some(mut observed) = observe(caches, &key, settings, state.outcome.clone()) else {
        debug!(rollout = %key, "deleted or unreadable");
        return Reconciled::gone(subject);
    };
    let now = context.clock.now();
    if !state.unseen.is_empty() {
        // Until the cache shows the checkpoint, a status write would conflict with it.
        let wake = now.checked_add(settings.interval).ok();
        let gauges = Some(Gauges::of(&observed.world.status));
        return Reconciled { subject, state: Some(state), wake, gauges };
    }
    let decision = engine::front::statefulset_rollout::decide(&observed.world, now);
    state.outcome = observed.world.outcome.clone();
    let gauges = Some(Gauges::of(&decision.status));
    let stored = observed.rollout.status.as_ref().map_or(&[][..], |status| &status.notices);
    state.notices.send(&reconciler.outbox, &subject, &observed.uid, stored);
    let mut events = Vec::from_iter(reverted(&observed, &decision, &mut state));
    events.extend(
        notice::notices_between(&observed.world.status, &decision.status).into_iter().map(to_event),
    );
    let changed = decision.status.says_more_than(&observed.world.status);
    let receipts = observed.new_receipts || observed.slack.as_ref().is_some_and(|it| !it.stored);
    let paced_from = state.wrote_at;
    if (changed || receipts || any_new(&events, stored, now))
        && let Err(error) =
            write(reconciler, &mut observed, &decision, events, &mut state, now).await
    {
        let wake = status_failed(reconciler, &subject, &error, &mut state);
        return Reconciled { subject, state: Some(state), wake, gauges };
    }
    if receipts && !changed {
        // Recording a receipt must not delay the reaction to the next event.
        state.wrote_at = paced_from;
    }
    let mut wake = decision.wake;
    if decision.roll_back {
        wake = now.checked_add(settings.interval).ok();
        context.metrics.action("roll-back");
        info!(rollout = %key, action = "roll-back", "acting");
        let proceed = || may_proceed(reconciler, &subject, &observed);
        if let Err(error) = roll_back(&reconciler.api_client, &observed, &proceed).await {
            wake = action_failed(reconciler, &subject, &error, &mut state);
        }
    }
    if let Some(action) = &decision.action {
        let report = carry_out(reconciler, &subject, &observed, action).await;
        let failed = report.failed.is_some();
        state.record(report);
        let now = context.clock.now();
        if failed {
            wake = wake.max(later(now, state.failed()));
        } else {
            state.succeeded();
            // The interval starts at the end of the action, which may have been slow.
            wake = wake.max(now.checked_add(settings.interval).ok());
        }
    }
    if let Some(checkpoint) = &decision.checkpoint {
        let version = (&observed.uid, observed.resource_version.as_str());
        let retry = checkpoint::store(reconciler, &subject, version, checkpoint, &mut state).await;
        wake = earlier(wake, retry);
    }
    if decision.clear_rollback {
        let proceed = || may_proceed(reconciler, &subject, &observed);
        match clear_rollback(&reconciler.api_client, &observed, &proceed).await {
            Ok(written) => state.unseen.add(&written),
            Err(error) => {
                wake = earlier(wake, action_failed(reconciler, &subject, &error, &mut state));
            }
        }
    }
    Reconciled { subject, state: Some(state), wake, gauges }
}

/// The Event for a direct edit of the StatefulSet that this decision reverts.
fn reverted(observed: &Observed, decision: &Decision, state: &mut ReconcileState) -> Option<Event> {
    // A field that the API server or a mutating webhook rewrites on every apply is nobody's edit.
    if manual_edit::untouched(&observed.world) {
        state.accepted_drift.clone_from(&observed.drift);
    }
    let edited = observed.drift.iter().filter(|field| !state.accepted_drift.contains(field));
    let notice = manual_edit::reverted(&observed.world, decision, edited.cloned().collect())?;
    Some(Event { action: "Apply".to_owned(), ..super::to_event(notice) })
}

async fn write(
    reconciler: &Reconciler,
    observed: &mut Observed,
    decision: &Decision,
    events: Vec<Event>,
    state: &mut ReconcileState,
    now: Timestamp,
) -> Result<(), cluster::Error> {
    let Reconciler { context, api_client, outbox, .. } = reconciler;
    let caches = &context.triggers.caches;
    let subject = Subject::new(Front::StatefulsetRollout, observed.key.clone());
    let notices = state.notices.with(outbox, &subject, &observed.uid, events);
    observed.resource_version =
        status::statefulset_rollout(api_client, caches, observed, &decision.status, &notices)
            .await?;
    wrote(reconciler, state, now);
    log(&observed.key, &observed.world.status, &decision.status);
    state.notices.send(outbox, &subject, &observed.uid, &notices);
    Ok(())
}

async fn carry_out(
    reconciler: &Reconciler,
    subject: &Subject,
    observed: &Observed,
    action: &Action,
) -> ActReport {
    let key = &subject.key;
    let context = &reconciler.context;
    let proceed = || may_proceed(reconciler, subject, observed);
    context.metrics.action(action.name());
    info!(rollout = %key, action = action.name(), pods = action.victims().len(), "acting");
    let report = act(&reconciler.api_client, observed, action, &proceed).await;
    disrupted(reconciler, subject, &report);
    report
}

fn may_proceed(reconciler: &Reconciler, subject: &Subject, observed: &Observed) -> Proceed {
    let (context, rollout) = (&reconciler.context, &observed.world.rollout);
    if !context.is_leader() {
        Proceed::NotLeading
    } else if !context.triggers.caches.is_unchanged(subject, &rollout.uid, rollout.generation) {
        Proceed::Changed
    } else {
        Proceed::Yes
    }
}

fn log(key: &Key, before: &Status, after: &Status) {
    let reason = after.reason.as_str();
    if before.phase == after.phase {
        debug!(rollout = %key, reason, "status written");
        return;
    }
    let name = |phase: Option<Phase>| phase.map_or("none", Phase::name);
    info!(rollout = %key, from = name(before.phase), to = name(after.phase), reason, "phase changed");
}

fn to_event(notice: TopicNotice) -> Event {
    let action = match notice.topic {
        Topic::Phase => "Rollout",
        Topic::Group => "MovePods",
        Topic::Blocked => "Wait",
        Topic::Leaked => "CountLeaks",
        Topic::RolledBack => "RollBack",
        Topic::NotGated => "SkipGate",
    };
    Event {
        warning: notice.warning,
        reason: notice.reason,
        action: action.to_owned(),
        note: notice.text,
    }
}
