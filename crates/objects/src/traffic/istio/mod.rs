//! Istio's VirtualServices and DestinationRules, with and without a release.
//!
//! Every change takes all releases off a VirtualService and puts them on again, in the order of their Services. So
//! Rollouts that share one, or even a rule, compute the same object.

mod condition;
mod copies;
mod delegation;
pub(super) mod destination_rule;
mod headers;
pub(super) mod kruise;
pub(super) mod merging;
mod record;
mod sides;
mod weights;

use std::collections::BTreeMap;

use engine::traffic::Split;
use serde_json::Value;

pub(super) use self::delegation::{Parent, parents};
use self::record::Record;
pub(super) use self::record::Release;
pub(super) use self::sides::{Sides, subset};
pub(super) use self::weights::serving;
use super::{items, text};

const HTTP: &str = "http";
const PROTOCOLS: [&str; 3] = [HTTP, "tls", "tcp"];

/// A VirtualService, taken apart.
#[derive(Clone)]
pub(super) struct VirtualService {
    /// As the user has it, with the edits made during the releases.
    pub(super) own: Value,
    /// By stable Service.
    pub(super) releases: BTreeMap<String, Release>,
}

impl VirtualService {
    /// `unrecorded` is a release that OpenKruise Rollouts may have begun, or whose record may be lost.
    pub(super) fn read(live: &Value, unrecorded: Option<&Sides>) -> Self {
        let Record { releases, mut rules } = Record::read(live);
        let mut own = live.clone();
        Record::default().store(&mut own);
        let recorded = Vec::from_iter(releases.iter().map(|(name, it)| it.sides(live, name)));
        undo(&mut own, &recorded, &mut rules);
        if let Some(sides) = unrecorded {
            own = kruise::without_routes(&own, sides);
            undo(&mut own, std::slice::from_ref(sides), &mut Vec::new());
        }
        Self { own, releases }
    }

    /// The object with all releases. Where a step's rules cannot be expressed, the release notes why. Its weight
    /// stays, because the stable Pods may be too few for all requests.
    pub(super) fn render(&mut self) -> Value {
        let (mut object, mut shares) = (self.own.clone(), Vec::new());
        for (service, release) in &mut self.releases {
            let sides = release.sides(&self.own, service);
            release.failure = copies::add(&mut object, &sides, release).err();
            shares.push((sides, &*release));
        }
        let mut split = Vec::new();
        for (protocol, rules) in lists(&mut object) {
            split.extend(rules.iter_mut().filter_map(|it| weights::split(protocol, it, &shares)));
        }
        Record { releases: self.releases.clone(), rules: split }.store(&mut object);
        object
    }
}

fn undo(object: &mut Value, all: &[Sides], recorded: &mut Vec<record::SplitRule>) {
    for (protocol, rules) in lists(object) {
        rules.retain(|rule| !all.iter().any(|sides| sides.is_copy(rule)));
        for rule in rules {
            weights::unsplit(protocol, rule, all, recorded);
        }
    }
}

/// What is recorded for this Service.
pub(super) fn release(live: &Value, service: &str) -> Option<Release> {
    Record::read(live).releases.remove(service)
}

/// What the rules send to the new Pods. Where they differ, the largest share counts.
pub(super) fn split(live: &Value, sides: &Sides) -> Option<Split> {
    let release = release(live, &sides.stable).unwrap_or_default();
    let is_from_kruise = release.owner.is_empty() && kruise::without_routes(live, sides) != *live;
    let is_canary =
        |it: &Value| sides.is_canary(it) || (is_from_kruise && sides.is_kruise_canary(it));
    let weight = rules(live).filter_map(|rule| weights::percent(rule, sides, &is_canary)).max();
    let has_copies = rules(live).any(|rule| sides.is_copy(rule));
    let is_whole = release.failure.is_none() && (has_copies || release.matches.is_empty());
    let rules_of = release.step.filter(|_| is_whole);
    // A share of 0 is only in the record.
    let is_closed = release.weight == Some(0);
    (weight.is_some() || has_copies || is_closed || is_from_kruise).then(|| Split {
        weight: weight.or((is_closed || rules_of.is_none()).then_some(0)),
        rules_of,
    })
}

/// Why the weights of a restored VirtualService leave no room for a share.
pub(super) fn unusable(own: &Value, sides: &Sides) -> Option<String> {
    if weighs_canary(own, sides) {
        let canary = sides.canary.as_deref().unwrap_or("the subset canary");
        return Some(format!("gives {canary} a share itself; set that weight to 0"));
    }
    rules(own)
        .any(|rule| sides.is_served_by(rule) && !weights::can_scale(rule))
        .then(|| "has weights too fine to split by percent; use weights up to 1000000".to_owned())
}

/// Whether a rule divides its requests between the two sides.
pub(super) fn weighs_canary(object: &Value, sides: &Sides) -> bool {
    rules(object)
        .any(|rule| weights::percent(rule, sides, &|it| sides.is_kruise_canary(it)).is_some())
}

/// Those of all protocols.
pub(super) fn rules(object: &Value) -> impl Iterator<Item = &Value> {
    PROTOCOLS.into_iter().flat_map(|protocol| items(&object["spec"][protocol]))
}

/// The entries of a rule's `route`. A redirect or a delegation has none.
pub(super) fn destinations(rule: &Value) -> &[Value] {
    items(&rule["route"])
}

fn lists(object: &mut Value) -> impl Iterator<Item = (&str, &mut Vec<Value>)> {
    let fields = object.get_mut("spec").and_then(Value::as_object_mut).into_iter().flatten();
    fields
        .filter_map(|(field, value)| Some((field.as_str(), value.as_array_mut()?)))
        .filter(|(field, _)| PROTOCOLS.contains(field))
}

pub(super) fn namespace(object: &Value) -> &str {
    text(&object["metadata"]["namespace"])
}

/// The value at `key`, for writing. `lint` reads files that no schema has checked, where anything may stand in
/// place of an object.
fn field<'a>(object: &'a mut Value, key: &str) -> &'a mut Value {
    if !object.is_object() {
        *object = Value::Null;
    }
    &mut object[key]
}
