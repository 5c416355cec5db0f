//! Kruise's CloneSets: held and moved by their partition, a number or a percentage of Pods; under OnDelete by
//! eviction.
//!
//! The two API versions have different update strategies, so each has its adapter. One release can meet both:
//! the webhook sees the version of the request, the controller the newest that is served.

use engine::front::batch_release::{Mechanism, TargetWorkload};
use engine::traits::{KindTraits, ReplacementOrder};
use engine::world::Workload;
use serde_json::{Value, json};

use super::partition::ByPartition;
use super::status::{self, StatusRevisions};
use super::units::Units;
use super::{Adapter, Ownership, Reader, Snapshot, Variant, WorkloadCounts, engine, number};

/// `v1alpha1`.
pub(super) const ADAPTER: Adapter = Adapter { reader: &CloneSets(FLAT), patcher: &FLAT };

/// `v1beta1`.
pub(super) const V1BETA1: Variant = Variant {
    applies: is_v1beta1,
    starts: |object, _| is_v1beta1(object),
    adapter: Adapter { reader: &CloneSets(NESTED), patcher: &NESTED },
};

pub(super) fn is_v1beta1(object: &Value) -> bool {
    object["apiVersion"] == "apps.kruise.io/v1beta1"
}

/// `{type: InPlaceOnly, partition: 3}`.
const FLAT: ByPartition = ByPartition {
    within: None,
    units: Units::Up,
    pauses: true,
    rolling_type: "ReCreate",
    reshape: flatten,
    replicas: |object| number(&object["spec"]["replicas"], 1),
};

/// `{type: RollingUpdate, rollingUpdate: {podUpdatePolicy: InPlaceOnly, partition: 3}}`.
const NESTED: ByPartition = ByPartition {
    within: Some("rollingUpdate"),
    rolling_type: "RollingUpdate",
    reshape: nest,
    ..FLAT
};

fn is_nested(strategy: &Value) -> bool {
    strategy["type"] == "RollingUpdate" || strategy["rollingUpdate"].is_object()
}

fn flatten(strategy: Value) -> Value {
    if !is_nested(&strategy) {
        return strategy;
    }
    let mut flat = strategy["rollingUpdate"].as_object().cloned().unwrap_or_default();
    let policy = flat.remove("podUpdatePolicy").unwrap_or_else(|| json!(FLAT.rolling_type));
    let on_delete = strategy["type"] == "OnDelete";
    flat.insert("type".to_owned(), if on_delete { json!("OnDelete") } else { policy });
    flat.into()
}

fn nest(mut strategy: Value) -> Value {
    if is_nested(&strategy) {
        return strategy;
    }
    match strategy.as_object_mut().and_then(|flat| flat.remove("type")) {
        Some(policy) if policy == "OnDelete" => return json!({"type": "OnDelete"}),
        Some(policy) => strategy["podUpdatePolicy"] = policy,
        None => {}
    }
    json!({"type": "RollingUpdate", "rollingUpdate": strategy})
}

struct CloneSets(ByPartition);

impl Reader for CloneSets {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let named = named(snapshot);
        let replicas = number(&snapshot.spec()["replicas"], 1);
        let workload = Workload {
            current_revision: named.current.clone(),
            ..engine(snapshot, replicas, self.0.strategy(&snapshot.object), &named.update)
        };
        let saved = self.0.own(&snapshot.object);
        let mechanism = Mechanism::Pods { traits: traits(snapshot.spec()), saved };
        let mut body = status::body(&self.0, snapshot, workload, &named, mechanism, claimed);
        let others = [&snapshot.seen.status.update_revision, short(snapshot, &named.update)];
        let others = others.into_iter().filter(|it| **it != *named.update && !it.is_empty());
        body.aliases = others.map(|it| it.to_owned()).collect();
        body
    }

    /// In the status of a Rollout the original calls its revisions by what is behind the name.
    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        let named = named(snapshot);
        let keeps = status::as_many_as_unmoved(snapshot, &named.update);
        let counted = status::read(&self.0, snapshot, named, stable, keeps);
        let called = |revision: &str| short(snapshot, revision).to_owned();
        WorkloadCounts {
            stable: called(&counted.stable),
            update: called(&counted.update),
            hash: called(&counted.hash),
            ..counted
        }
    }
}

/// With an order of the user's own nobody knows which Pods go first.
fn traits(spec: &Value) -> KindTraits {
    let strategy = flatten(spec["updateStrategy"].clone());
    let asked = ["priorityStrategy", "scatterStrategy"].iter().any(|it| !strategy[*it].is_null());
    let first = if asked { ReplacementOrder::Unknown } else { KindTraits::CLONE_SET.first };
    KindTraits { first, ..KindTraits::CLONE_SET }
}

/// Its revisions as its Pods are labelled with them: whole, or with Kruise's gate `CloneSetShortHash` what is
/// behind the name.
fn named(snapshot: &Snapshot<'_>) -> StatusRevisions {
    let named = StatusRevisions::of(snapshot);
    let shortened = [&named.update, &named.current].map(|it| short(snapshot, it).to_owned());
    let [update, current] = shortened;
    match snapshot.ran().any(|ran| ran == update || ran == current) {
        true => StatusRevisions { update, current },
        false => named,
    }
}

/// What is behind the name of the CloneSet.
fn short<'a>(snapshot: &Snapshot<'_>, revision: &'a str) -> &'a str {
    let rest = revision.strip_prefix(snapshot.seen.meta.name.as_str());
    rest.and_then(|rest| rest.strip_prefix('-')).unwrap_or(revision)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_custom_update_order_makes_the_next_pods_unknown() {
        fn check(strategy: &Value, expect: ReplacementOrder) {
            let spec = json!({"updateStrategy": strategy});
            assert_eq!(traits(&spec).first, expect, "{spec}");
        }
        check(&json!({"type": "ReCreate"}), ReplacementOrder::Unready);
        check(&json!({"scatterStrategy": null}), ReplacementOrder::Unready);
        check(&json!({"priorityStrategy": {"weightPriority": []}}), ReplacementOrder::Unknown);
        check(
            &json!({"scatterStrategy": [{"key": "zone", "value": "a"}]}),
            ReplacementOrder::Unknown,
        );
        check(&json!({"rollingUpdate": {"priorityStrategy": {}}}), ReplacementOrder::Unknown);
    }

    #[test]
    fn a_saved_strategy_is_read_in_either_shape() {
        let rolling = json!({"podUpdatePolicy": "InPlaceOnly", "partition": 3});
        for (flat, nested) in [
            (
                json!({"type": "InPlaceOnly", "partition": 3}),
                json!({"type": "RollingUpdate", "rollingUpdate": rolling}),
            ),
            (json!({"type": "OnDelete"}), json!({"type": "OnDelete"})),
        ] {
            for saved in [&flat, &nested] {
                assert_eq!(flatten(saved.clone()), flat);
                assert_eq!(nest(saved.clone()), nested);
            }
        }
    }
}
