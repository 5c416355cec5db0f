//! Routes traffic so that no request meets a Service without ready Pods.
//!
//! `status.traffic` records what the Services and routes should say. A change is recorded first and written
//! afterwards, and whatever depends on it waits for [`settle`]: the objects say it, the Gateway has confirmed it,
//! and the grace period has passed. A restart therefore skips no wait, and a repair is the same write again.

mod endpoints;
mod ending;
mod guard;
mod plan;
mod share;
mod checked;
mod divergence;
mod superseded;
mod step;

pub(crate) use checked::for_checks;
pub(crate) use divergence::block;
pub(crate) use ending::{after_rollback, before_hand_back, withdraw};
pub(crate) use guard::{problem, read, write};
pub(crate) use share::{is_in_effect, report};
pub(crate) use step::{is_reached, keep, prepare, reach};

use jiff::{SignedDuration, Timestamp};

use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Flow, Reconcile};
use crate::traffic::{DEFAULT_GRACE, Routing, TrafficStatus};

/// What is recorded.
fn routing(cx: &Reconcile<'_>) -> Routing {
    cx.status.traffic.as_ref().map(|it| it.routing.clone()).unwrap_or_default()
}

/// Records a change at once, for [`write`] to carry out.
fn set(cx: &mut Reconcile<'_>, change: impl FnOnce(&mut Routing)) {
    let before = routing(cx);
    let mut routing = before.clone();
    change(&mut routing);
    let recorded = cx.status.traffic.as_ref().map(|it| &it.targets);
    let targets = recorded.or(cx.world.rollout.traffic.as_ref().map(|it| &it.targets));
    if let Some(targets) = targets.filter(|_| routing != before).cloned() {
        let first = cx.status.traffic.as_ref().and_then(|it| it.route_generation);
        let route_generation = first.or_else(|| cx.world.network.as_ref()?.route_generation);
        cx.status.traffic =
            Some(TrafficStatus { targets, routing, route_generation, ..TrafficStatus::default() });
    }
}

/// Makes a change and waits for it; `None` if it is in effect.
fn apply(cx: &mut Reconcile<'_>, change: impl FnOnce(&mut Routing)) -> Option<Flow> {
    set(cx, change);
    settle(cx)
}

/// Waits until the proxies follow what is recorded; `None` once they do.
fn settle(cx: &mut Reconcile<'_>) -> Option<Flow> {
    if is_settled(cx) {
        return None;
    }
    let unconfirmed = cx.world.network.as_ref().and_then(|it| it.unconfirmed.clone());
    let awaited = match (settles_at(cx), unconfirmed) {
        (None, Some(why)) => Awaited::Gateway { why },
        _ => Awaited::Routes { service: service(cx) },
    };
    Some(cx.wait(awaited))
}

fn is_settled(cx: &Reconcile<'_>) -> bool {
    cx.status.traffic.is_none() || settles_at(cx).is_some_and(|at| at <= cx.now)
}

fn settles_at(cx: &Reconcile<'_>) -> Option<Timestamp> {
    cx.status.traffic.as_ref()?.applied?.checked_add(grace(cx)).ok()
}

fn grace(cx: &Reconcile<'_>) -> SignedDuration {
    cx.world.rollout.traffic.as_ref().map_or(DEFAULT_GRACE, |it| it.grace)
}

/// The name of the stable Service.
fn service(cx: &Reconcile<'_>) -> String {
    let recorded = cx.status.traffic.as_ref().map(|it| &it.targets);
    let targets = recorded.or(cx.world.rollout.traffic.as_ref().map(|it| &it.targets));
    targets.map(|it| it.service.clone()).unwrap_or_default()
}
