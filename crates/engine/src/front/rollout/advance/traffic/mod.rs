//! Which [routing rule](crate::traffic) applies to a Rollout, in every style.
//!
//! `plan` says what a step asks for. `guard` holds in every state; `step` and `ending` follow the release.
//! `superseded` keeps a third version's Pods back. `share` holds the observed share against the step's, for
//! pauses and checks, and `divergence` says why the two differ. `shared` is for a TrafficRouting.

mod plan;
mod guard;
mod step;
mod ending;
mod superseded;
mod share;
mod checked;
mod divergence;
pub(crate) mod shared;

pub(super) use checked::for_checks;
pub(crate) use divergence::{block, divergence};
pub(super) use ending::{after_rollback, before_hand_back, withdraw};
pub(crate) use guard::{is_ours, problem};
pub(super) use guard::{propose, protect};
pub(super) use share::{is_in_effect, record};
pub(super) use step::{await_canary, canary_wait, is_reached, keep, prepare, reach};

use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Flow, Reconcile};
use crate::traffic::{RoutingWait, StablePods};

/// Makes the release wait for the routing.
fn wait_for(cx: &mut Reconcile<'_>, wait: RoutingWait) -> Flow {
    let service = cx.routes.service();
    let awaited = match wait {
        RoutingWait::Objects => Awaited::Routes { service },
        RoutingWait::Endpoint(at) => {
            cx.wake_at(Some(at));
            Awaited::Routes { service }
        }
        RoutingWait::Gateway(why) => Awaited::Gateway { why },
        RoutingWait::CanaryPod => Awaited::CanaryPod { service },
        RoutingWait::CannotSplit => Awaited::Share,
    };
    cx.wait(awaited)
}

fn stable_pods(cx: &Reconcile<'_>) -> StablePods {
    cx.routes.stable_pods(stable_revision(cx))
}

/// Between two releases, only the pin knows it.
fn stable_revision<'a>(cx: &'a Reconcile<'_>) -> &'a str {
    let named = cx.status.canary.as_ref().map(|it| it.stable_revision.as_str());
    let pinned = cx.routes.record().and_then(|it| it.routing.pin.as_deref());
    pinned.or(named).unwrap_or_default()
}
