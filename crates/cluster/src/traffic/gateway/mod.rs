//! The user's HTTPRoute, with and without the canary Service.
//!
//! Every routing starts from the restored route, so it depends on the user's rules and one step alone. All that
//! the API server would default is written out, so that a stored route equals the computed one.

mod copies;
mod record;
mod status;
mod weights;

use api::canonical::fingerprint;
use engine::traffic::Split;
use serde_json::Value;

use self::record::Record;

use super::{Share, canary_name, items, text};

/// The limits of the HTTPRoute's schema.
const MAX_RULES: usize = 16;
const MAX_BACKENDS: usize = 16;
const MAX_MATCHES_OF_RULE: usize = 64;
const MAX_MATCHES: usize = 128;

/// Tells the backends of one stable Service and its canary Service.
#[derive(Clone, Debug)]
struct Sides {
    namespace: String,
    stable: String,
    canary: String,
}

impl Sides {
    fn of(route: &Value, service: &str) -> Self {
        let namespace = text(&route["metadata"]["namespace"]).to_owned();
        Self { namespace, stable: service.to_owned(), canary: canary_name(service) }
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

    fn leads_only_to_canary(&self, rule: &Value) -> bool {
        !backends(rule).is_empty() && backends(rule).iter().all(|it| self.is_canary(it))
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
pub(super) fn names_canary(route: &Value, service: &str) -> bool {
    let sides = Sides::of(route, service);
    rules(route).iter().flat_map(backends).any(|it| sides.is_canary(it))
}

/// The route without the canary Service, and with the user's weights.
pub(super) fn restored(route: &Value, service: &str) -> Value {
    let sides = Sides::of(route, service);
    let mut record = record::all(route).remove(service);
    let mut restored = route.clone();
    if let Some(rules) = restored.pointer_mut("/spec/rules").and_then(Value::as_array_mut) {
        // OpenKruise Rollouts keeps no record.
        let is_added = |rule: &Value| {
            sides.leads_only_to_canary(rule)
                && record.as_ref().is_none_or(|it| it.added.contains(&identity(rule)))
        };
        rules.retain(|rule| !is_added(rule));
        for rule in rules {
            weights::unsplit(
                rule,
                &sides,
                record.as_mut().map_or(&mut Vec::new(), |it| &mut it.weights),
            );
        }
    }
    record::store(&mut restored, service, None);
    restored
}

/// `own`, a restored route, with `share` going to the canary Service.
///
/// # Errors
/// What the route cannot express, and the remedy.
pub(super) fn routed(own: &Value, service: &str, share: &Share) -> Result<Value, String> {
    let sides = Sides::of(own, service);
    let others = record::all(own).into_keys().map(|other| Sides::of(own, &other));
    let others: Vec<Sides> = others.collect();
    let serves = |rule: &Value| backends(rule).iter().any(|it| sides.serves(it));
    let mut all = rules(own).to_vec();
    if !all.iter().any(serves) {
        return Err(format!(
            "has no backend with a weight that leads to Service {service}; add one"
        ));
    }
    let added = copies::for_matches(&all, &sides, share)?;
    let mut record = Record {
        step: share.step,
        added: added.iter().map(identity).collect(),
        weights: Vec::new(),
    };
    if let Some(percent) = share.weight {
        for rule in all.iter_mut().filter(|rule| serves(rule)) {
            let is_split = |other: &&Sides| backends(rule).iter().any(|it| other.is_canary(it));
            if let Some(other) = others.iter().find(is_split) {
                return Err(format!(
                    "has a rule whose weights the release of Service {} has changed; let that end first",
                    other.stable
                ));
            }
            record.weights.push(weights::split(
                rule,
                &sides,
                percent,
                share.rules.header_changes.as_ref(),
            )?);
        }
    }
    // The rules for several Services stand in a fixed order, or their Rollouts would take turns at the end.
    let later = others.iter().filter(|other| other.stable > sides.stable);
    let at = all.iter().position(|rule| later.clone().any(|it| it.leads_only_to_canary(rule)));
    let at = at.unwrap_or(all.len());
    all.splice(at..at, added);
    check_limits(&all)?;
    let mut routed = own.clone();
    routed["spec"]["rules"] = all.into();
    record::store(&mut routed, service, Some(record));
    Ok(routed)
}

/// What the route sends to the canary Service.
pub(super) fn split(route: &Value, service: &str) -> Option<Split> {
    let sides = Sides::of(route, service);
    let weight = rules(route).iter().find_map(|rule| weights::percent(rule, &sides));
    let rules_of = record::all(route).get(service).and_then(|it| it.step);
    let weight = weight.or(rules_of.is_none().then_some(0));
    names_canary(route, service).then_some(Split { weight, rules_of })
}

fn check_limits(rules: &[Value]) -> Result<(), String> {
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
            "would have {count} {what}, and may have {limit}; move some to another HTTPRoute"
        )),
        None => Ok(()),
    }
}
