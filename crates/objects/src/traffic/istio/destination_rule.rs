//! The DestinationRules that Sluice creates beside the user's.
//!
//! A canary Service is another host, and needs its own copy of the policy. Without one, subsets select the
//! revisions. Istio merges the rules of one host, so those need not be in the user's rule, where any apply would
//! remove them under the requests.

use engine::traffic::{CanaryPods, Routing};
use serde_json::{Value, json};

use super::sides::{CANARY, STABLE, rename, subset_name};
use super::{Sides, field, kruise};
use crate::traffic::service::is_revision_label;
use crate::traffic::{items, remove, text};

/// The fields that say which clients a rule is for.
const SCOPE: [&str; 2] = ["exportTo", "workloadSelector"];

/// The longest name of a subset that leaves room for a side's.
pub(in crate::traffic) const MAX_SUBSET_NAME: usize = 63 - 1 - CANARY.len();

/// The user's rules for one group of clients, merged as Istio does: the oldest policy and subset of a name win.
pub(in crate::traffic) struct Policy<'a> {
    pub(in crate::traffic) oldest: &'a Value,
    spec: Value,
    pub(in crate::traffic) subsets: Vec<Value>,
}

impl<'a> Policy<'a> {
    /// `rules` are those of one host.
    pub(in crate::traffic) fn all(mut rules: Vec<&'a Value>) -> Vec<Self> {
        rules
            .sort_by_key(|&it| ["creationTimestamp", "name"].map(|key| text(&it["metadata"][key])));
        let mut all: Vec<Self> = Vec::new();
        for rule in rules {
            let spec = kruise::without_subset(rule)["spec"].take();
            let same = all.iter().position(|it| SCOPE.iter().all(|key| it.spec[key] == spec[key]));
            let at = same.unwrap_or_else(|| {
                all.push(Self { oldest: rule, spec: spec.clone(), subsets: Vec::new() });
                all.len() - 1
            });
            let merged = &mut all[at];
            if merged.spec["trafficPolicy"].is_null() && !spec["trafficPolicy"].is_null() {
                merged.spec["trafficPolicy"] = spec["trafficPolicy"].clone();
            }
            for subset in items(&spec["subsets"]) {
                if merged.subset(text(&subset["name"])).is_none() {
                    merged.subsets.push(subset.clone());
                }
            }
        }
        all
    }

    pub(in crate::traffic) fn subset(&self, name: &str) -> Option<&Value> {
        self.subsets.iter().find(|it| it["name"] == name)
    }

    /// The traffic policies of the host and of a subset, whose name may be empty; `None` without that subset.
    pub(in crate::traffic) fn settings(&self, subset: &str) -> Option<[&Value; 2]> {
        let of_subset = if subset.is_empty() { &Value::Null } else { self.subset(subset)? };
        Some([&self.spec["trafficPolicy"], &of_subset["trafficPolicy"]])
    }

    /// Whether every client that follows this VirtualService sees it.
    pub(in crate::traffic) fn covers(&self, route: &Value) -> bool {
        let (own, others) = (items(&self.spec["exportTo"]), items(&route["spec"]["exportTo"]));
        let is_public = own.is_empty() || own.iter().any(|it| it == "*");
        self.spec["workloadSelector"].is_null()
            && (is_public || (!others.is_empty() && others.iter().all(|it| own.contains(it))))
    }

    /// The spec of the generated rule. `label` tells the revisions apart.
    pub(in crate::traffic) fn generated(
        &self,
        sides: &Sides,
        label: &str,
        routing: &Routing,
    ) -> Value {
        let mut spec = self.spec.clone();
        let subsets = match &sides.canary {
            Some(canary) => {
                rename(&mut spec["host"], canary);
                self.subsets.iter().map(|own| of_new_pods(own, routing)).collect()
            }
            None => {
                remove(&mut spec, "trafficPolicy");
                self.by_revision(label, routing)
            }
        };
        remove(&mut spec, "subsets");
        if !subsets.is_empty() {
            spec["subsets"] = subsets.into();
        }
        spec
    }

    fn by_revision(&self, label: &str, routing: &Routing) -> Vec<Value> {
        let updated = match &routing.canary {
            Some(CanaryPods::Revision(revision)) => Some(revision),
            Some(CanaryPods::All) | None => None,
        };
        let (whole_host, mut all) = (json!({}), Vec::new());
        let named = self.subsets.iter().filter(|it| text(&it["name"]).len() <= MAX_SUBSET_NAME);
        for own in [&whole_host].into_iter().chain(named) {
            let stable = (own.clone(), STABLE, routing.pin.as_ref());
            for (mut subset, side, revision) in
                [stable, (of_new_pods(own, routing), CANARY, updated)]
            {
                *field(&mut subset, "name") = json!(subset_name(text(&own["name"]), side));
                if let Some(revision) = revision {
                    *field(&mut subset["labels"], label) = json!(revision);
                }
                all.push(subset);
            }
        }
        // For rules of the user's own that name it.
        all.extend(self.subset(kruise::SUBSET).is_none().then(kruise::gray_subset));
        all
    }
}

/// The subset's policy for all new Pods. Its labels may be those that tell the old ones from them.
fn of_new_pods(own: &Value, routing: &Routing) -> Value {
    let mut subset = own.clone();
    if matches!(routing.canary, Some(CanaryPods::Revision(_))) {
        remove(&mut subset, "labels");
    }
    subset
}

/// The Pods of a subset in one of these rules; `None` if there is no such subset.
pub(in crate::traffic) fn selected(rules: &[&Value], name: &str) -> Option<CanaryPods> {
    let mut subsets = rules.iter().flat_map(|it| items(&it["spec"]["subsets"]));
    let mut labels =
        subsets.find(|it| it["name"] == name)?["labels"].as_object().into_iter().flatten();
    let revision = labels.find(|(key, _)| is_revision_label(key));
    Some(revision.map_or(CanaryPods::All, |(_, it)| CanaryPods::Revision(text(it).to_owned())))
}

/// The Pods that generated subsets hold ready for a share.
pub(in crate::traffic) fn canary_pods(rules: &[&Value]) -> Option<CanaryPods> {
    selected(rules, CANARY)
}
