//! The conditions `TrafficDiverged` and `TrafficAtRisk`, with a warning for each new cause.

use super::Report;
use crate::front::rollout::ConditionKind;
use crate::front::rollout::advance::traffic;
use crate::reason::Reason;

pub(super) fn report(cx: &mut Report<'_>) {
    // After a restart, the last report stands until the objects are read.
    if !cx.routes.is_unread() {
        diverged(cx);
        at_risk(cx);
    }
}

fn diverged(cx: &mut Report<'_>) {
    let kind = ConditionKind::TrafficDiverged;
    let Some((reason, message)) = traffic::divergence(cx) else { return cx.remove_condition(kind) };
    let was = |kind| cx.world.status.condition(kind).is_some_and(|it| it.reason == reason);
    if reason != Reason::RoutingPending && !was(kind) && !was(ConditionKind::Blocked) {
        cx.warn_once(reason, message.clone());
    }
    cx.set_condition(kind, true, reason, message);
}

fn at_risk(cx: &mut Report<'_>) {
    let kind = ConditionKind::TrafficAtRisk;
    let (known, warnings) = (&cx.world.status.traffic_warnings, cx.status.traffic_warnings.clone());
    let Some(first) = warnings.first() else { return cx.remove_condition(kind) };
    let message = Vec::from_iter(warnings.iter().map(|it| it.message.as_str())).join(". ");
    // An older CRD drops the list, and each Event would then trigger the next.
    if cx.status.condition(kind).is_none_or(|it| it.message != message) {
        for new in warnings.iter().filter(|it| !known.contains(it)) {
            cx.notify(new.reason, true, new.message.clone());
        }
    }
    cx.set_condition(kind, true, first.reason, message);
    // It lasts from release to release.
    cx.put_last(kind);
}
