//! A Rollout's traffic, in words.

use engine::front::rollout::StepState;
use engine::reason::Reason;
use engine::traffic::Targets;
use resources::progress::RolloutProgress;

use crate::state::RolloutState;

/// Whether the step waits for its share to be in effect. One without old or without new Pods does not.
pub(crate) fn lacks_share(status: &RolloutProgress) -> bool {
    let Some(diverged) = status.diverged() else { return false };
    let is_one_sided = diverged.known_reason() == Some(Reason::TooFewStablePods)
        || status.canary.as_ref().is_some_and(|it| it.updated == 0);
    status.blocked().is_some() || !is_one_sided
}

/// Completes "it waits for …", if that is traffic. `routes` is whether the release has changed any routing.
pub(crate) fn awaited(
    state: &RolloutState,
    status: &RolloutProgress,
    routes: bool,
) -> Option<String> {
    let is_routing = status.step_state() == Some(StepState::StepTrafficRouting);
    match state {
        RolloutState::Updating(step) if is_routing && (routes || lacks_share(status)) => {
            Some(format!("the traffic of step {step} to be routed"))
        }
        RolloutState::TimedPause(step, _) if lacks_share(status) => {
            Some(format!("the traffic of step {step} to be routed; its pause stands still"))
        }
        _ => None,
    }
}

/// The user's objects as kubectl names them, the Service first.
pub fn objects(targets: &Targets) -> Vec<String> {
    let route = targets.http_route.iter().map(|name| format!("httproute/{name}"));
    let ingress = targets.ingress.iter().map(|it| format!("ingress/{}", it.name));
    let others =
        targets.references.iter().map(|it| format!("{}/{}", it.kind.to_lowercase(), it.name));
    [format!("service/{}", targets.service)]
        .into_iter()
        .chain(route)
        .chain(ingress)
        .chain(others)
        .collect()
}
