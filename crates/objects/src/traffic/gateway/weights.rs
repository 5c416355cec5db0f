//! Moves a share of a rule's requests from the stable Service to the canary Service, and back.

use resources::rollout::traffic::HeaderChanges;
use serde_json::{Value, json};

use super::record::Weights;
use super::{Sides, backends, copies, filters, identity};
use crate::traffic::{remove, rounded_percent};

/// The limit of the HTTPRoute's schema.
const MAX_WEIGHT: u64 = 1_000_000;

/// A backend's weight.
pub(super) fn of(backend: &Value) -> u64 {
    backend["weight"].as_u64().unwrap_or(1)
}

/// Gives the canary Service `percent` of what the stable one gets. Other backends keep their part of the whole.
pub(super) fn split(
    rule: &mut Value,
    sides: &Sides,
    percent: u8,
    modifier: Option<&HeaderChanges>,
) -> Result<Weights, String> {
    let mut all = backends(rule).to_vec();
    let own = all.iter().map(|it| it["weight"].as_u64()).collect();
    let percent = u64::from(percent.min(100));
    let scaled = scale(&all, sides, percent)
        .ok_or("has weights too fine to split by percent; use weights up to 10000")?;
    let mut canaries = Vec::new();
    for (backend, whole) in all.iter_mut().zip(&scaled) {
        let mut moved = 0;
        if sides.serves(backend) {
            moved = whole * percent / 100;
            let mut canary = copies::to_canary(backend, sides);
            canary["weight"] = json!(moved);
            filters::modify_headers(&mut canary, modifier)?;
            canaries.push(canary);
        }
        backend["weight"] = json!(whole - moved);
    }
    let kept = if all.len() > 1 { all.iter().map(of).collect() } else { Vec::new() };
    all.extend(canaries);
    rule["backendRefs"] = all.into();
    Ok(Weights { rule: identity(rule), own, scaled, kept })
}

/// Weights in the user's proportions, of which `percent` is a whole number. They are the user's own if
/// possible, so that a weight that somebody else writes means at once what it should.
fn scale(all: &[Value], sides: &Sides, percent: u64) -> Option<Vec<u64>> {
    if all.len() == 1 {
        return Some(vec![100]);
    }
    let unit = all.iter().map(of).fold(0, greatest_divisor).max(1);
    let fits = |(backend, weight): (&Value, &u64)| {
        *weight <= MAX_WEIGHT && (!sides.serves(backend) || (weight * percent).is_multiple_of(100))
    };
    // With a smaller factor, an edit could well hit the scaled weight, and go unnoticed.
    [(1, 1), (1, 100), (unit, 100)]
        .into_iter()
        .map(|(unit, factor)| {
            Vec::from_iter(all.iter().map(|it| (of(it) / unit).saturating_mul(factor)))
        })
        .find(|scaled| all.iter().zip(scaled).all(fits))
}

/// Gives what the canary Service gets back to the stable one. Each of the user's weights returns unless it
/// has been edited since; the entry of `recorded` that had them is used up.
pub(super) fn unsplit(rule: &mut Value, sides: &Sides, recorded: &mut Vec<Weights>) {
    let (canaries, mut all): (Vec<Value>, Vec<Value>) =
        backends(rule).iter().cloned().partition(|it| sides.is_canary(it));
    if canaries.is_empty() {
        return;
    }
    let same_rule = identity(rule);
    let own = recorded.iter().find(|it| it.rule == same_rule).map(|it| it.own.clone());
    let live: Vec<u64> = all.iter().map(of).collect();
    let mut paired = Vec::new();
    for mut canary in canaries {
        let is_twin =
            |index: &usize| sides.is_stable(&all[*index]) && all[*index]["port"] == canary["port"];
        // Of several with one port, each that the user gave a weight has its own canary backend, in order.
        let is_next = |index: &usize| {
            !paired.contains(index)
                && own.as_ref().is_none_or(|own| own.get(*index) != Some(&Some(0)))
        };
        let twins: Vec<usize> = (0..all.len()).filter(is_twin).collect();
        match twins.iter().copied().find(is_next).or(twins.first().copied()) {
            Some(index) => {
                all[index]["weight"] = json!((of(&all[index]) + of(&canary)).min(MAX_WEIGHT));
                paired.push(index);
            }
            // The user has replaced the stable backend with another.
            None if all.iter().any(|it| of(it) > 0) => {}
            // The rule is the user's, and must not be left without a backend.
            None => {
                canary["name"] = json!(sides.stable);
                all.push(canary);
            }
        }
    }
    let scaled: Vec<u64> = all.iter().map(of).collect();
    let exact = recorded.iter().position(|it| it.rule == same_rule && it.scaled == scaled);
    // After an edit of the rule's matches. Equal scaled weights mean equal proportions.
    let similar = || recorded.iter().find(|it| it.scaled == scaled).cloned();
    let found = match exact.or_else(|| recorded.iter().position(|it| it.rule == same_rule)) {
        Some(index) => Some(recorded.remove(index)),
        None => similar(),
    };
    if let Some(found) = found {
        unscale(&mut all, &live, sides, &found);
    }
    rule["backendRefs"] = all.into();
}

/// Returns to the user's scale, in which an edited weight is taken to be already. `all` includes what the canary
/// Service got, and `live` has the weights without that.
fn unscale(all: &mut [Value], live: &[u64], sides: &Sides, recorded: &Weights) {
    let sorted = |mut weights: Vec<u64>| {
        weights.sort_unstable();
        weights
    };
    let scaled: Vec<u64> = all.iter().map(of).collect();
    let have_moved = scaled.len() != recorded.scaled.len()
        || (scaled != recorded.scaled && sorted(scaled.clone()) == sorted(recorded.scaled.clone()));
    let is_shared = scaled.iter().filter(|weight| **weight > 0).count() > 1;
    let mut unused: Vec<usize> = (0..recorded.own.len()).collect();
    // The stable backend is certain to be in the record; another of the same weight may be new.
    let mut order: Vec<usize> = (0..all.len()).collect();
    order.sort_by_key(|at| !sides.is_stable(&all[*at]));
    for at in order {
        let live = live.get(at).unwrap_or(&scaled[at]);
        let is_unedited = |entry: &usize| match have_moved {
            true => recorded.scaled.get(*entry) == Some(&scaled[at]),
            false => {
                *entry == at
                    && (recorded.scaled[at] == scaled[at] || recorded.kept.get(at) == Some(live))
            }
        };
        match unused.iter().position(is_unedited).map(|it| recorded.own[unused.remove(it)]) {
            Some(Some(own)) => all[at]["weight"] = json!(own),
            Some(None) => remove(&mut all[at], "weight"),
            None if is_shared => all[at]["weight"] = json!(live),
            None => {}
        }
    }
}

/// The canary Service's share of what both Services get in a rule that names it. 0 and 100 are exact.
pub(super) fn percent(rule: &Value, sides: &Sides) -> Option<u8> {
    let sum = |is: fn(&Sides, &Value) -> bool| {
        backends(rule).iter().filter(|it| is(sides, it)).map(of).reduce(|one, other| one + other)
    };
    let (stable, canary) = (sum(Sides::is_stable).unwrap_or(0), sum(Sides::is_canary)?);
    rounded_percent(canary, stable)
}

fn greatest_divisor(one: u64, other: u64) -> u64 {
    if other == 0 { one } else { greatest_divisor(other, one % other) }
}
