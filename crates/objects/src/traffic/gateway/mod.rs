//! The user's HTTPRoute or GRPCRoute, with and without the canary Service.
//!
//! Every routing starts from the restored route, so it depends on the user's rules and one step alone. All that
//! the API server would default is written out, so that a stored route equals the computed one.

mod condition;
mod copies;
mod filters;
mod grpc;
mod layers;
pub(super) mod pattern;
mod plan;
mod record;
mod requests;
mod status;
mod weights;

use engine::traffic::{Split, Targets};
use resources::canonical::fingerprint;
use serde_json::Value;

pub(super) use self::layers::{restored, routed};
use self::plan::Place;
use self::record::Record;
use self::requests::Requests;

use super::{Part, Share, canary_name, items, text};

/// The limits of the routes' schemas.
const MAX_RULES: usize = 16;
const MAX_BACKENDS: usize = 16;
const MAX_MATCHES_OF_RULE: usize = 64;
const MAX_MATCHES: usize = 128;
/// For filters, for the conditions of one kind in a match, and for a modifier's lists.
const MAX_ITEMS: usize = 16;

/// Tells the backends of one stable Service and its canary Service in a route.
#[derive(Clone, Debug)]
pub(super) struct Sides {
    namespace: String,
    stable: String,
    pub(super) canary: String,
    is_grpc: bool,
}

impl Sides {
    pub(super) fn of(route: &Value, part: Part, targets: &Targets) -> Self {
        Self {
            namespace: text(&route["metadata"]["namespace"]).to_owned(),
            stable: targets.service.clone(),
            canary: targets.canary_service().unwrap_or_else(|| canary_name(&targets.service)),
            is_grpc: part == Part::GrpcRoute,
        }
    }

    /// Those that a record in the same route is about.
    fn recorded(&self, service: &str, record: &Record) -> Self {
        let canary = record.preview.clone().unwrap_or_else(|| canary_name(service));
        Self { stable: service.to_owned(), canary, ..self.clone() }
    }

    fn kind(&self) -> &'static str {
        if self.is_grpc { "GRPCRoute" } else { "HTTPRoute" }
    }

    fn to_match(&self, requests: &Requests<'_>) -> Result<Value, String> {
        if self.is_grpc { grpc::to_match(requests) } else { requests.to_match() }
    }

    fn names(&self, backend: &Value, service: &str) -> bool {
        backend["name"] == service
            && text(&backend["group"]).is_empty()
            && backend["kind"].as_str().is_none_or(|kind| kind == "Service")
            && backend["namespace"].as_str().is_none_or(|namespace| namespace == self.namespace)
    }

    fn is_stable(&self, backend: &Value) -> bool {
        self.names(backend, &self.stable)
    }

    /// Whether requests reach the stable Service through it.
    fn serves(&self, backend: &Value) -> bool {
        self.is_stable(backend) && weights::of(backend) > 0
    }

    fn is_canary(&self, backend: &Value) -> bool {
        self.names(backend, &self.canary)
    }

    fn is_served_by(&self, rule: &Value) -> bool {
        backends(rule).iter().any(|it| self.serves(it))
    }

    fn has_canary(&self, rule: &Value) -> bool {
        backends(rule).iter().any(|it| self.is_canary(it))
    }

    fn are_both_in(&self, rule: &Value) -> bool {
        self.has_canary(rule) && backends(rule).iter().any(|it| self.is_stable(it))
    }
}

fn rules(route: &Value) -> &[Value] {
    items(&route["spec"]["rules"])
}

fn backends(rule: &Value) -> &[Value] {
    items(&rule["backendRefs"])
}

/// Recognizes a rule wherever it stands in the list.
fn identity(rule: &Value) -> String {
    fingerprint(&rule["matches"])
}

/// Whether Sluice has changed the route for this Service.
pub(super) fn is_recorded(route: &Value, service: &str) -> bool {
    record::all(route).contains_key(service)
}

/// Whether a backend is the canary Service.
pub(super) fn names_canary(route: &Value, sides: &Sides) -> bool {
    rules(route).iter().any(|rule| sides.has_canary(rule))
}

/// Undoes [`with_share`], and keeps what the user has edited since.
fn without_share(route: &Value, sides: &Sides) -> Value {
    let service = &sides.stable;
    let mut record = record::all(route).remove(service);
    let sides = &record.as_ref().map_or_else(|| sides.clone(), |it| sides.recorded(service, it));
    let mut restored = route.clone();
    if let Some(rules) = restored.pointer_mut("/spec/rules").and_then(Value::as_array_mut) {
        copies::remove(rules, sides, record.as_ref());
        for rule in rules {
            weights::unsplit(
                rule,
                sides,
                record.as_mut().map_or(&mut Vec::new(), |it| &mut it.weights),
            );
        }
    }
    record::store(&mut restored, service, None);
    restored
}

/// Makes and records one Service's changes.
fn with_share(own: &Value, sides: &Sides, share: &Share) -> Result<Value, String> {
    let service = &sides.stable;
    let others =
        Vec::from_iter(record::all(own).iter().map(|(it, record)| sides.recorded(it, record)));
    let mut all = rules(own).to_vec();
    if !all.iter().any(|rule| sides.is_served_by(rule)) {
        return Err(format!(
            "has no backend with a weight that leads to Service {service}; add one"
        ));
    }
    let (added, place) = copies::for_matches(&all, sides, &share.rules)?;
    let mut record = Record {
        preview: Some(sides.canary.clone()).filter(|it| *it != canary_name(service)),
        step: share.step,
        matches: share.rules.matches.clone(),
        header_changes: share.rules.header_changes.clone(),
        added: added.iter().filter(|it| sides.has_canary(it)).map(identity).collect(),
        shields: added.iter().filter(|it| !sides.has_canary(it)).map(identity).collect(),
        weights: Vec::new(),
    };
    if let Some(percent) = share.weight {
        for rule in all.iter_mut().filter(|rule| sides.is_served_by(rule)) {
            if let Some(other) = others.iter().find(|other| other.are_both_in(rule)) {
                return Err(format!(
                    "has a rule whose weights the release of Service {} has changed; let that end first",
                    other.stable
                ));
            }
            record.weights.push(weights::split(
                rule,
                sides,
                percent,
                share.rules.header_changes.as_ref(),
            )?);
        }
    }
    let at = if place == Place::First { 0 } else { all.len() };
    all.splice(at..at, added);
    check_limits(&all, sides.kind())?;
    let mut routed = own.clone();
    routed["spec"]["rules"] = all.into();
    record::store(&mut routed, service, Some(record));
    Ok(routed)
}

/// What the route sends to the canary Service. Where its rules differ, the largest share counts.
pub(super) fn split(route: &Value, sides: &Sides) -> Option<Split> {
    let record = record::all(route).remove(&sides.stable);
    // A copy for matches has no stable backend, and gets no ordinary request.
    let has_no_copies = record.as_ref().is_some_and(|it| it.added.is_empty());
    let ordinary = rules(route).iter().filter(|rule| has_no_copies || sides.are_both_in(rule));
    let weight = ordinary.filter_map(|rule| weights::percent(rule, sides)).max();
    let rules_of = record.and_then(|it| it.step);
    let weight = weight.or(rules_of.is_none().then_some(0));
    names_canary(route, sides).then_some(Split { weight, rules_of })
}

fn check_limits(rules: &[Value], kind: &str) -> Result<(), String> {
    let matches = rules.iter().map(|rule| items(&rule["matches"]).len());
    let backends = rules.iter().map(|rule| backends(rule).len());
    let counts = [
        (rules.len(), MAX_RULES, "rules"),
        (backends.max().unwrap_or(0), MAX_BACKENDS, "backends in a rule"),
        (matches.clone().max().unwrap_or(0), MAX_MATCHES_OF_RULE, "matches in a rule"),
        (matches.sum(), MAX_MATCHES, "matches"),
    ];
    match counts.into_iter().find(|(count, limit, _)| count > limit) {
        Some((count, limit, what)) => Err(format!(
            "would have {count} {what}, and may have {limit}; move some to another {kind}"
        )),
        None => Ok(()),
    }
}
