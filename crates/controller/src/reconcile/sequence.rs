//! The order of a reconcile, for every resource: observe, decide, write the status, send notices, act, back off.
//!
//! The status holds the intent and the notices, and is written at the resourceVersion that was read. So a
//! crash after that write loses nothing, and a second leader fails at it before it touches a Pod.

use cluster::act::route::routing_problem;
use cluster::{ActReport, Error, Regarding};
use engine::event::EventReason;
use engine::front::batch_release::Change;
use engine::notice::Notice;
use jiff::{SignedDuration, Timestamp};
use tracing::{debug, info};

use super::detached::{self, Finished};
use super::resource::{ActionInfo, Observation, Plan, Position, Resource, Role, to_event};
use super::state::ReconcileState;
use super::{Next, Scope, earlier};
use crate::backoff::{Backoff, after, retry_after};

/// How soon the status says that the API server has throttled an action.
const THROTTLING_REPORT_DELAY: SignedDuration = SignedDuration::from_secs(1);
/// How long a rollout rests after its CRD has dropped a part of its status. Each write would trigger the next.
const OUTDATED_PAUSE: SignedDuration = SignedDuration::from_secs(10);

/// Reconciles the subject once. `None` if it is gone.
pub(super) async fn run<R: Resource>(
    scope: &Scope<'_>,
    state: &mut ReconcileState,
) -> Option<Next> {
    let began = scope.now();
    for Finished { info, report } in std::mem::take(&mut state.finished) {
        // The decision that follows meets the backoff, and sets the timer.
        conclude(scope, state, &info, report);
    }
    scope.caches().prune_pending(&mut state.unseen);
    let mut resource = match R::observe(scope, state) {
        Observation::Found(resource) => resource,
        Observation::Stale { retry_in, gauges } => {
            return Some(Next { wake: Some(after(scope.now(), retry_in)), gauges: Some(gauges) });
        }
        Observation::Gone => {
            debug!("deleted or unreadable");
            return None;
        }
    };
    // These may be left over from a crash or an earlier leader.
    state.notices.send(scope.outbox(), scope.subject, resource.uid(), resource.stored_notices());
    let asked = scope.now();
    let probe_at = resource.probe(scope, state).await;
    let now = scope.now();
    let plan = resource.decide(scope, state, now);
    // Waiting for an answer is no work to rest from.
    state.pace.decided(
        after(began, now.duration_since(asked)),
        scope.now(),
        scope.context().settings.least_rest,
    );
    let wake = Sequence { scope, state, resource, now }.carry_out(&plan).await;
    Some(Next { wake: earlier(wake, probe_at), gauges: Some(plan.gauges) })
}

/// The writes that follow a decision.
struct Sequence<'a, R> {
    scope: &'a Scope<'a>,
    state: &'a mut ReconcileState,
    resource: R,
    /// The time of the decision.
    now: Timestamp,
}

impl<R: Resource> Sequence<'_, R> {
    /// Makes the plan's writes, and returns when to reconcile next.
    async fn carry_out(mut self, plan: &Plan<R>) -> Option<Timestamp> {
        let (scope, now) = (self.scope, self.now);
        if let Some(until) = self.state.outdated_until.filter(|until| *until > now) {
            return Some(until);
        }
        let action = plan.action.as_ref().map(|action| (action, self.resource.describe(action)));
        let holds = action.as_ref().is_some_and(|(_, info)| info.role == Role::LateHold);
        if let Some(until) = self.state.throttled_until.filter(|until| *until > now && !holds) {
            return Some(until);
        }
        let backoff_until = action
            .as_ref()
            .and_then(|(_, info)| backoff(self.state, info).until(&info.attempt, now));
        let is_group = action.as_ref().is_some_and(|(_, info)| info.role == Role::Group);
        if let Some(until) = self.state.pace.group_waits(now).filter(|_| is_group) {
            self.state.pace.rest(until);
            return Some(until);
        }
        if backoff_until.is_some() && R::ANNOUNCES_ACTIONS {
            return backoff_until;
        }
        let action = action.filter(|_| backoff_until.is_none());
        let mut wake = earlier(plan.wake, backoff_until);

        match self.status_due(plan) {
            None => {}
            Some(due) if due > now => wake = earlier(wake, Some(due)),
            Some(_) => {
                let (outbox, uid) = (scope.outbox(), self.resource.uid().clone());
                let events = plan.events.iter().cloned();
                let notices = self.state.notices.with(outbox, scope.subject, &uid, events);
                if let Err(error) =
                    self.resource.write_status(scope, &plan.decision, &notices).await
                {
                    let retry = self.failed(&error, "cannot write the status");
                    if matches!(error, Error::OutdatedDefinition { .. }) {
                        return self.report_outdated(&error);
                    }
                    if let Some((hold, info)) = action.filter(|(_, it)| it.role == Role::LateHold) {
                        self.state.notices.send(outbox, scope.subject, &uid, &notices);
                        self.act(hold, &info).await;
                    }
                    return retry.filter(|_| !error.is_gone());
                }
                self.status_written(plan);
                self.state.notices.send(outbox, scope.subject, &uid, &notices);
            }
        }

        if let Err(error) = self.resource.write_history(scope, &plan.decision, self.state).await {
            wake = earlier(wake, self.failed(&error, "cannot write the RolloutHistory"));
        }
        if let Some((action, info)) = action {
            let retry = self.act(action, &info).await;
            wake = R::wake_after_action(scope, wake, scope.now()).max(retry);
        }
        match self.resource.annotate(scope, &plan.decision).await {
            Ok(written) => self.state.unseen.add(&written),
            Err(error) => wake = earlier(wake, self.failed(&error, "cannot write an annotation")),
        }
        wake
    }

    /// Says in an Event what the status cannot, and returns when to try again.
    fn report_outdated(&mut self, error: &Error) -> Option<Timestamp> {
        let (outbox, uid) = (self.scope.outbox(), self.resource.uid());
        let notice = Notice::new(EventReason::OutdatedCrd, true, error.to_string());
        let about = Regarding::from(self.scope.subject);
        let notice = outbox.prepare(&about, uid, to_event(notice, "Check"));
        outbox.put(about, uid.clone(), notice);
        self.state.outdated_until = Some(after(self.now, OUTDATED_PAUSE));
        self.state.outdated_until
    }

    /// When the status is to be written; `None` if it says nothing new. Only a change of counts can wait.
    fn status_due(&mut self, plan: &Plan<R>) -> Option<Timestamp> {
        if plan.new_receipts || self.has_new_events(plan) {
            return Some(self.now);
        }
        match plan.change {
            Change::None => {
                self.state.counts_due = None;
                None
            }
            Change::State => Some(self.now),
            Change::Numbers if plan.gathers_counts => {
                Some(*self.state.counts_due.get_or_insert(after(self.now, R::COUNTS_INTERVAL)))
            }
            Change::Numbers => {
                Some(self.state.wrote_at.map_or(self.now, |at| after(at, R::COUNTS_INTERVAL)))
            }
        }
    }

    /// An action that is retried reports the same thing each time. Storing that again would trigger the next
    /// reconcile, in a loop.
    fn has_new_events(&self, plan: &Plan<R>) -> bool {
        let stored = self.resource.stored_notices();
        plan.events.iter().any(|event| !stored.iter().any(|it| event.repeats(it, self.now)))
    }

    fn status_written(&mut self, plan: &Plan<R>) {
        self.scope.context().metrics.status_write(plan.verdict);
        self.state.backoff.write_succeeded();
        self.state.counts_due = None;
        // Recording a receipt must not delay the reaction to the next event.
        if !(plan.new_receipts && plan.change == Change::None) {
            self.state.wrote_at = Some(self.now);
        }
        let (Position { phase, step, state }, detail) = (plan.to, plan.message.as_str());
        if plan.from == plan.to {
            debug!(detail, "status written");
        } else {
            info!(from = plan.from.phase, to = phase, step, state, detail, "status written");
        }
    }

    /// Carries out `action`. Returns when to try again, if it failed or was postponed.
    async fn act(&mut self, action: &R::Action, info: &ActionInfo) -> Option<Timestamp> {
        let scope = self.scope;
        if info.role == Role::RemoveFinalizer {
            self.state.notices.flush().await;
        }
        scope.context().metrics.action(info.name);
        info!(action = info.name, pods = info.pods, "acting");
        if info.role == Role::BatchLabels {
            self.state.outcome.labelling.running = true;
            self.state.detached.push(detached::action(scope, &self.resource, action, info));
            return None;
        }
        let mut report = scope.act(&self.resource, action).await;
        // A group that conflicted and cost no status write is decided again with the next event.
        let lost_race = info.pods == 0 && report.failed.as_ref().is_some_and(Error::is_conflict);
        if info.role == Role::Group && !lost_race {
            self.state.pace.group_started(self.now, self.resource.group_period());
        }
        self.state.detached.extend(detached::answers(std::mem::take(&mut report.late), info));
        conclude(scope, self.state, info, report)
    }

    /// Handles a failed write other than the action, and returns when to try again.
    fn failed(&mut self, error: &Error, what: &str) -> Option<Timestamp> {
        self.scope.log_failure(error, what);
        self.state.throttled_until = Some(after(self.scope.now(), retry_after(error)));
        Some(self.state.backoff.write_failed(error, self.scope.now()))
    }
}

/// Records how far an action got. Returns when to try again, if it failed or was postponed.
fn conclude(
    scope: &Scope<'_>,
    state: &mut ReconcileState,
    info: &ActionInfo,
    report: ActReport,
) -> Option<Timestamp> {
    scope.context().metrics.disruptions("accepted", report.accepted.len());
    scope.context().metrics.disruptions("refused", report.refused.len());
    let retry = back_off(scope, backoff(state, info), info, &report);
    if info.role == Role::Route {
        state.route_refused = report.failed.as_ref().and_then(routing_problem);
    }
    match info.role {
        Role::BatchLabels => state.record_labels(report, scope.now()),
        _ => state.record(report),
    }
    retry
}

fn back_off(
    scope: &Scope<'_>,
    backoff: &mut Backoff,
    info: &ActionInfo,
    report: &ActReport,
) -> Option<Timestamp> {
    if let Some(error) = &report.failed {
        scope.log_failure(error, "the action did not complete");
        let retry = backoff.action_failed(&info.attempt, error, scope.now());
        // The engine withholds a throttled action itself, and says so in the next status.
        return Some(if report.hold_until.is_some() {
            after(scope.now(), THROTTLING_REPORT_DELAY)
        } else {
            retry
        });
    }
    if let Some(why) = &report.postponed {
        info!(why, "action postponed");
        return Some(backoff.postponed(scope.now()));
    }
    if report.requests > 0 {
        backoff.action_succeeded(&info.attempt, scope.now());
    }
    None
}

fn backoff<'a>(state: &'a mut ReconcileState, info: &ActionInfo) -> &'a mut Backoff {
    match info.role {
        Role::WebhookLabel | Role::BatchLabels => &mut state.label_backoff,
        Role::Route => &mut state.route_backoff,
        Role::Ordinary | Role::Group | Role::LateHold | Role::RemoveFinalizer => &mut state.backoff,
    }
}
