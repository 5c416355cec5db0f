//! Moves a share of a rule's requests from the stable Service to the canary Service, and back.

use api::batches::traffic::HeaderChanges;
use serde_json::{Value, json};

use super::record::Weights;
use super::{Sides, backends, copies, identity};
use crate::traffic::remove;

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
    let unit = all.iter().map(of).fold(0, greatest_divisor).max(1);
    let scaled: Vec<u64> = all.iter().map(|it| (of(it) / unit).saturating_mul(100)).collect();
    if scaled.iter().any(|weight| *weight > MAX_WEIGHT) {
        return Err("has weights too fine to split by percent; use weights up to 10000".to_owned());
    }
    let mut canaries = Vec::new();
    for (backend, whole) in all.iter_mut().zip(&scaled) {
        let mut moved = 0;
        if sides.serves(backend) {
            moved = whole / 100 * u64::from(percent.min(100));
            let mut canary = copies::to_canary(backend, sides);
            canary["weight"] = json!(moved);
            copies::modify_headers(&mut canary, modifier)?;
            canaries.push(canary);
        }
        backend["weight"] = json!(whole - moved);
    }
    all.extend(canaries);
    rule["backendRefs"] = all.into();
    Ok(Weights { rule: identity(rule), own, scaled })
}

/// Gives what the canary Service gets back to the stable one. The user's weights return unless they have been
/// edited since; the entry of `recorded` that had them is used up.
pub(super) fn unsplit(rule: &mut Value, sides: &Sides, recorded: &mut Vec<Weights>) {
    let (canaries, mut all): (Vec<Value>, Vec<Value>) =
        backends(rule).iter().cloned().partition(|it| sides.is_canary(it));
    if canaries.is_empty() {
        return;
    }
    let same_rule = identity(rule);
    let own = recorded.iter().find(|it| it.rule == same_rule).map(|it| it.own.clone());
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
    let found = match exact {
        Some(index) => Some(recorded.remove(index)),
        None => similar(),
    };
    for (backend, own) in all.iter_mut().zip(found.into_iter().flat_map(|it| it.own)) {
        match own {
            Some(weight) => backend["weight"] = json!(weight),
            None => remove(backend, "weight"),
        }
    }
    rule["backendRefs"] = all.into();
}

/// The canary Service's share in a rule that has both Services.
pub(super) fn percent(rule: &Value, sides: &Sides) -> Option<u8> {
    let sum = |is: fn(&Sides, &Value) -> bool| {
        backends(rule).iter().filter(|it| is(sides, it)).map(of).reduce(|one, other| one + other)
    };
    let (stable, canary) = (sum(Sides::is_stable)?, sum(Sides::is_canary)?);
    u8::try_from((100 * canary).checked_div(stable + canary)?).ok()
}

fn greatest_divisor(one: u64, other: u64) -> u64 {
    if other == 0 { one } else { greatest_divisor(other, one % other) }
}
