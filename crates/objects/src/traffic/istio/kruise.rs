//! Takes back what OpenKruise Rollouts has written. Its saved original serves only to recognize that: writing it
//! back would lose the user's edits, and the release of another Service.

use serde_json::{Value, json};

use super::{PROTOCOLS, Sides, destinations, lists, subset, weights};
use crate::traffic::{items, original, text};
use crate::workload::unmark;

/// Its name for the new Pods, which the user labels with `patchPodTemplateMetadata`.
pub(super) const SUBSET: &str = "canary";

pub(super) fn gray_subset() -> Value {
    json!({"name": SUBSET, "labels": {"istio.service.tag": "gray"}})
}

/// The saved spec; `Null` if it is unreadable.
fn saved(object: &Value) -> Option<Value> {
    Some(original::read(object)?.map(|it| it.spec).unwrap_or_default())
}

/// The DestinationRule without the subset that was appended.
pub(in crate::traffic) fn without_subset(live: &Value) -> Value {
    let mut own = live.clone();
    let Some(saved) = saved(live) else { return own };
    let gray = gray_subset();
    let had = items(&saved["subsets"]).iter().filter(|it| **it == gray).count();
    if let Some(all) = own.pointer_mut("/spec/subsets").and_then(Value::as_array_mut)
        && let Some(at) = (0..all.len()).filter(|at| all[*at] == gray).nth(had)
    {
        all.remove(at);
    }
    unmark(&mut own, "annotations", original::ANNOTATION);
    own
}

/// The VirtualService without the rules and destinations for this Service's new Pods.
pub(in crate::traffic) fn without_routes(live: &Value, sides: &Sides) -> Value {
    let mut own = live.clone();
    let Some(saved) = saved(live) else { return own };
    for (protocol, rules) in lists(&mut own) {
        let originals = items(&saved[protocol]);
        rules.retain(|rule| originals.contains(rule) || !is_added(rule, sides));
        for rule in rules.iter_mut().filter(|it| !originals.contains(it)) {
            unsplit(rule, originals, sides);
        }
    }
    // It holds the routes of one release at most.
    let names_canary = |to: &Value| {
        !sides.is_kruise_canary(to)
            && (subset(to) == SUBSET || text(&to["destination"]["host"]).ends_with("-canary"))
    };
    let is_anothers = PROTOCOLS.iter().any(|protocol| {
        let all = items(&live["spec"][protocol]).iter();
        let changed = all.filter(|rule| !items(&saved[protocol]).contains(rule));
        changed.flat_map(destinations).any(names_canary)
    });
    if own != *live || !is_anothers {
        unmark(&mut own, "annotations", original::ANNOTATION);
    }
    own
}

/// It writes no port.
fn is_written(to: &Value, sides: &Sides) -> bool {
    sides.is_kruise_canary(to) && to["destination"]["port"].is_null()
}

fn is_added(rule: &Value, sides: &Sides) -> bool {
    rule["name"].is_null()
        && rule["match"].is_array()
        && matches!(destinations(rule), [only] if is_written(only, sides))
}

fn unsplit(rule: &mut Value, originals: &[Value], sides: &Sides) {
    let mut all = destinations(rule).to_vec();
    let is_same = |own: &[Value], all: &[Value]| {
        own.iter().map(|it| &it["destination"]).eq(all.iter().map(|it| &it["destination"]))
    };
    if !rule["match"].is_null() || !matches!(&all[..], [_, .., last] if is_written(last, sides)) {
        return;
    }
    let originals = || originals.iter().filter(|it| it["match"].is_null()).map(destinations);
    while matches!(&all[..], [_, .., last] if is_written(last, sides)) {
        all.pop();
        if let Some(own) = originals().find(|own| is_same(own, &all)) {
            all.iter_mut().zip(own).for_each(|(to, own)| weights::set(to, own["weight"].as_u64()));
            rule["route"] = all.into();
            return;
        }
    }
    // It has scaled all weights alike, so their proportions are the user's.
    if all.len() == 1 || all.iter().all(|it| weights::of(it) == 0) {
        let weight = (all.len() > 1).then_some(1);
        all.iter_mut().for_each(|to| weights::set(to, weight));
    }
    rule["route"] = all.into();
}
