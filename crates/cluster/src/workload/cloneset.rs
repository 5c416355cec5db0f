//! CloneSets of Kruise: held and moved by their partition, a count of Pods or a part of them, whichever Pods
//! those are. They have no OnDelete.

use engine::front::batch_release::{Body, Mechanism};
use engine::traits::{First, KindTraits};
use engine::world::Workload;
use serde_json::Value;

use super::partition::ByPartition;
use super::status::{self, Named};
use super::units::Units;
use super::{Adapter, Ownership, Reader, Snapshot, WorkloadCounts, engine, number};

/// CloneSets.
pub(super) const ADAPTER: Adapter = Adapter { reader: &CloneSets, patcher: &HAND };

static HAND: ByPartition = ByPartition {
    within: None,
    units: Units::Up,
    pauses: true,
    on_delete: false,
    replicas: |object| number(&object["spec"]["replicas"], 1),
};

struct CloneSets;

impl Reader for CloneSets {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> Body {
        let named = named(snapshot);
        let replicas = number(&snapshot.spec()["replicas"], 1);
        let workload = Workload {
            current_revision: named.current.clone(),
            ..engine(snapshot, replicas, HAND.strategy(&snapshot.object), &named.update)
        };
        let saved = HAND.own(&snapshot.object);
        let mechanism = Mechanism::Pods { traits: traits(snapshot.spec()), saved };
        let mut body = status::body(&HAND, snapshot, workload, &named, mechanism, claimed);
        let others = [&snapshot.seen.status.update_revision, short(snapshot, &named.update)];
        let others = others.into_iter().filter(|it| **it != *named.update && !it.is_empty());
        body.also_called = others.map(|it| it.to_owned()).collect();
        body
    }

    /// In the status of a Rollout the original calls its revisions by what is behind the name.
    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        let named = named(snapshot);
        let keeps = status::as_many_as_unmoved(snapshot, &named.update);
        let counted = status::read(&HAND, snapshot, named, stable, keeps);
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
    let strategy = &spec["updateStrategy"];
    let asked = ["priorityStrategy", "scatterStrategy"].iter().any(|it| !strategy[*it].is_null());
    let first = if asked { First::Unknown } else { KindTraits::CLONE_SET.first };
    KindTraits { first, ..KindTraits::CLONE_SET }
}

/// Its revisions as its Pods are labelled with them: whole, or with Kruise's gate `CloneSetShortHash` what is
/// behind the name.
fn named(snapshot: &Snapshot<'_>) -> Named {
    let named = Named::of(snapshot);
    let shortened = [&named.update, &named.current].map(|it| short(snapshot, it).to_owned());
    let [update, current] = shortened;
    match snapshot.ran().any(|ran| ran == update || ran == current) {
        true => Named { update, current },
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
    use serde_json::json;

    use super::*;

    #[test]
    fn with_an_order_of_the_users_own_nobody_knows_which_pods_go_first() {
        fn check(strategy: &Value, expect: First) {
            let spec = json!({"updateStrategy": strategy});
            assert_eq!(traits(&spec).first, expect, "{spec}");
        }
        check(&json!({"type": "ReCreate"}), First::Unready);
        check(&json!({"scatterStrategy": null}), First::Unready);
        check(&json!({"priorityStrategy": {"weightPriority": []}}), First::Unknown);
        check(&json!({"scatterStrategy": [{"key": "zone", "value": "a"}]}), First::Unknown);
    }
}
