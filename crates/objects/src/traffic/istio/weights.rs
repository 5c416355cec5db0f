//! Moves a share of a rule's requests to the new Pods, and back.
//!
//! Istio's weights are relative. A missing one is 0, but that of a single destination is ignored.

use resources::canonical::fingerprint;
use serde_json::{Value, json};

use super::record::{SplitRule, Weight};
use super::sides::{STABLE, subset_name};
use super::{HTTP, Release, Sides, destinations, field, headers, subset};
use crate::traffic::{remove, rounded_percent};

/// Istio adds the weights up in 31 bits.
const MAX_TOTAL: u64 = (1 << 31) - 1;

pub(super) fn of(to: &Value) -> u64 {
    to["weight"].as_u64().unwrap_or(0).min(MAX_TOTAL)
}

pub(super) fn set(to: &mut Value, weight: Option<u64>) {
    match weight {
        Some(weight) => *field(to, "weight") = json!(weight),
        None => remove(to, "weight"),
    }
}

/// The destinations of a rule that get requests.
pub(in crate::traffic) fn serving(rule: &Value) -> impl Iterator<Item = &Value> {
    let all = destinations(rule);
    all.iter().filter(|it| all.len() == 1 || of(it) > 0)
}

/// Whether every percentage can be expressed.
pub(super) fn can_scale(rule: &Value) -> bool {
    serving(rule).count() == 1 || 100 * serving(rule).map(of).sum::<u64>() <= MAX_TOTAL
}

/// Pins the destinations of each release, and gives its new Pods their share of what its Service gets.
pub(super) fn split(
    protocol: &str,
    rule: &mut Value,
    releases: &[(Sides, &Release)],
) -> Option<SplitRule> {
    let (mut all, scales) = (destinations(rule).to_vec(), can_scale(rule));
    let (is_single, one_serves) = (all.len() == 1, serving(rule).count() == 1);
    let whole = |to: &Value| if is_single || (one_serves && of(to) > 0) { 100 } else { of(to) };
    let release = |to: &Value| releases.iter().find(|it| whole(to) > 0 && it.0.is_stable(to));
    let percent = |to: &Value| {
        let weight = release(to).and_then(|it| it.1.weight).filter(|_| scales);
        u64::from(weight.unwrap_or(0).min(100))
    };
    all.iter().find_map(release)?;
    let moves = all.iter().any(|it| percent(it) > 0);
    // In the user's own scale, a weight that somebody else writes means at once what it should.
    let fits = all.iter().all(|it| (whole(it) * percent(it)).is_multiple_of(100));
    let (mut canaries, mut weights) = (Vec::new(), Vec::new());
    for to in &mut all {
        let scaled = whole(to) * if fits { 1 } else { 100 };
        let (moved, own) = (scaled * percent(to) / 100, to["weight"].as_u64());
        let kept = scaled - moved;
        weights.push(Weight { destination: to["destination"].clone(), own, kept, moved });
        if let Some((sides, release)) = release(to) {
            if moved > 0 {
                let mut canary = sides.to_canary(to);
                set(&mut canary, Some(moved));
                if protocol == HTTP && release.failure.is_none() {
                    headers::change(&mut canary, release.header_changes.as_ref());
                }
                canaries.push(canary);
            }
            if release.pinned {
                to["destination"]["subset"] = json!(subset_name(subset(to), STABLE));
            }
        }
        if moves && scaled > 0 {
            set(to, Some(kept));
        }
    }
    all.extend(canaries);
    rule["route"] = all.into();
    let written = fingerprint(&rule["route"]);
    moves.then(|| SplitRule { rule: identity(protocol, rule), written, weights })
}

/// Undoes [`split`]. Each of the user's weights returns, unless it has been edited since.
pub(super) fn unsplit(
    protocol: &str,
    rule: &mut Value,
    releases: &[Sides],
    recorded: &mut Vec<SplitRule>,
) {
    let live = destinations(rule);
    if !live.iter().any(|to| releases.iter().any(|it| it.is_canary(to) || it.is_pinned(to))) {
        return;
    }
    let written = fingerprint(&rule["route"]);
    let found = take(recorded, &identity(protocol, rule), &written);
    let weights = found.as_ref().map_or(&[][..], |it| &it.weights);
    // The user may have rules of their own for the canary Service, and may name it without a weight.
    let was_added = |to: &Value, sides: &Sides| {
        let was_split = |it: &Weight| sides.is_host(&it.destination["host"], &sides.stable);
        let has_stable = live.iter().any(|it| sides.is_stable(it)) || weights.iter().any(was_split);
        let was_own = weights.iter().any(|it| it.destination == to["destination"]);
        let is_idle = of(to) == 0 && (was_own || weights.is_empty());
        sides.is_canary(to) && (sides.canary.is_none() || (has_stable && !is_idle))
    };
    let (mut all, mut canaries) = (Vec::new(), Vec::new());
    for to in live {
        match releases.iter().find(|it| it.is_pinned(to) || was_added(to, it)) {
            Some(sides) if sides.is_pinned(to) => all.push(sides.to_own(to)),
            Some(sides) => canaries.push((sides, sides.to_own(to))),
            None => all.push(to.clone()),
        }
    }
    if found.as_ref().is_some_and(|it| it.written == written) {
        all.iter_mut().zip(weights).for_each(|(to, weight)| set(to, weight.own));
    } else if !canaries.is_empty() {
        let moved = pair(&mut all, canaries);
        unscale(&mut all, &moved, weights);
    }
    rule["route"] = all.into();
}

/// The record of a rule, also after an edit of its matches or of its destinations.
fn take(recorded: &mut Vec<SplitRule>, rule: &str, written: &str) -> Option<SplitRule> {
    if let Some(at) = recorded.iter().position(|it| it.rule == rule && it.written == written) {
        return Some(recorded.remove(at));
    }
    let same_route = recorded.iter().find(|it| it.written == written);
    same_route.or_else(|| recorded.iter().find(|it| it.rule == rule)).cloned()
}

/// What each of `all` has given to the new Pods.
fn pair(all: &mut Vec<Value>, canaries: Vec<(&Sides, Value)>) -> Vec<u64> {
    let (mut moved, others_serve) = (vec![0; all.len()], all.iter().any(|it| of(it) > 0));
    for (sides, canary) in canaries {
        let distance = |at: &usize| (all[*at]["destination"] != canary["destination"], moved[*at]);
        match (0..all.len()).filter(|at| sides.is_stable(&all[*at])).min_by_key(distance) {
            Some(at) => moved[at] += of(&canary),
            // The user has replaced the stable destination with another.
            None if others_serve => {}
            None => {
                all.push(canary);
                moved.push(0);
            }
        }
    }
    moved
}

/// Returns to the user's scale, in which an edited weight is taken to be already.
fn unscale(all: &mut [Value], moved: &[u64], recorded: &[Weight]) {
    let (count, mut unused) = (all.len(), Vec::from_iter(recorded.iter().enumerate()));
    let any_serves = all.iter().any(|it| of(it) > 0);
    let has_stayed = |(place, was): &(usize, &Weight)| {
        recorded.len() == count && all[*place]["destination"] == was.destination
    };
    let stayed = Vec::from_iter(unused.iter().map(has_stayed));
    for (at, (to, moved)) in all.iter_mut().zip(moved).enumerate() {
        let (kept, whole) = (of(to), of(to) + moved);
        // An edit may have moved a destination, or made it equal to another.
        let likeness = |(place, was): &(usize, &Weight)| {
            let is_same = was.destination == to["destination"];
            let is_in_place = *place == at && recorded.len() == count;
            let is_free = is_in_place || !stayed[*place];
            (is_same || is_in_place).then_some((was.kept == kept, is_free, is_same, is_in_place))
        };
        let best = unused.iter().enumerate().filter_map(|(at, it)| Some((likeness(it)?, at))).max();
        match best.map(|(_, at)| unused.remove(at).1) {
            // A destination that was alone needs its weight beside a new one.
            Some(_) if recorded.len() == 1 && count > 1 => set(to, Some(whole)),
            Some(was) if count == 1 || was.kept == kept || was.kept + was.moved == whole => {
                set(to, was.own);
            }
            Some(_) if any_serves => {}
            _ if count == 1 => set(to, None),
            _ if whole > 0 => set(to, Some(whole)),
            _ => {}
        }
    }
}

/// The new Pods' share of what both sides get, in a rule that has both and gives them any.
pub(super) fn percent(
    rule: &Value,
    sides: &Sides,
    is_canary: &dyn Fn(&Value) -> bool,
) -> Option<u8> {
    let all = || destinations(rule).iter();
    let stable = all().filter(|it| sides.is_stable(it)).map(of).reduce(|one, other| one + other)?;
    rounded_percent(all().filter(|it| is_canary(it)).map(of).sum(), stable).filter(|it| *it > 0)
}

/// Recognizes a rule wherever it stands in its list.
fn identity(protocol: &str, rule: &Value) -> String {
    fingerprint(&json!([protocol, rule["name"], rule["match"]]))
}
