//! The releases of several Services in one route.
//!
//! Each treats the rules of those before it, by name, as the user's, and may have copied them. So to change
//! one, those after it are taken off and put on again. All Rollouts thus compute the same route.

use resources::rollout::traffic::StepRules;
use serde_json::Value;

use super::{Sides, names_canary, record, rules, weights, with_share, without_share};
use crate::traffic::Share;

/// The route without the canary Service, and with the user's weights.
pub(in crate::traffic) fn restored(route: &Value, sides: &Sides) -> Value {
    let (route, later) = without_later(route, sides);
    later.iter().fold(without_share(&route, sides), |route, (other, share)| {
        // An edit may have left no room for its rules. Its own Rollout reports that.
        let plain = share.weight.map(|it| Share { weight: Some(it), ..Share::default() });
        let routed =
            [share].into_iter().chain(&plain).find_map(|it| with_share(&route, other, it).ok());
        routed.unwrap_or(route)
    })
}

/// `own`, a restored route, with `share` going to the canary Service.
///
/// # Errors
/// What the route cannot express, and the remedy.
pub(in crate::traffic) fn routed(
    own: &Value,
    sides: &Sides,
    share: &Share,
) -> Result<Value, String> {
    let (own, later) = without_later(own, sides);
    later.iter().try_fold(with_share(&own, sides, share)?, |route, (other, share)| {
        with_share(&route, other, share).map_err(|_| {
            format!(
                "has no room beside the rules or weights that the release of Service {} has \
                 changed; let that end first",
                other.stable
            )
        })
    })
}

/// The route without the releases after that of `sides`, and their sides and shares in order.
fn without_later(route: &Value, sides: &Sides) -> (Value, Vec<(Sides, Share)>) {
    let (mut route, mut later) = (route.clone(), Vec::new());
    for (other, record) in record::all(&route).into_iter().rev() {
        let other = sides.recorded(&other, &record);
        let of_step = StepRules { matches: record.matches, header_changes: record.header_changes };
        // Up to 0.7.0, a record lacked its step's rules. Its own Rollout writes it again.
        let is_complete = record.step.is_none() || !of_step.is_empty();
        if other.stable > sides.stable && is_complete && names_canary(&route, &other) {
            let split = rules(&route).iter().filter(|rule| other.are_both_in(rule));
            let weight = split.filter_map(|rule| weights::percent(rule, &other)).min();
            route = without_share(&route, &other);
            later.insert(0, (other, Share { weight, step: record.step, rules: of_step }));
        }
    }
    (route, later)
}
