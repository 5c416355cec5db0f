//! The annotations of a rollout, and what they mean for each of its Pods.

use std::collections::{BTreeMap, BTreeSet};

use crate::annotation::{UPDATE_BY, UPDATE_LAST};
use crate::explain::{Cause, Explain, Hold};
use crate::group::Group;
use crate::quantity::IntOrPercent;
use crate::remedy::Remedy;
use crate::world::{ObjectName, Pod, Uid};

/// What the annotations ask for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UpdateRules {
    /// `sluice.dev/max-unavailable`.
    pub max_unavailable: Option<IntOrPercent>,
    /// [`UPDATE_BY`]: the key of a label.
    pub update_by: Option<String>,
    /// [`UPDATE_LAST`]: the selector, for messages. [`Placement::leaders`] has the Pods that it selects.
    pub update_last: Option<String>,
    /// Which annotation cannot be read, why, and what to write instead.
    pub invalid: Option<String>,
}

impl UpdateRules {
    /// How many of `replicas` Pods `sluice.dev/max-unavailable` lets be down. Like a StatefulSet's own
    /// `maxUnavailable`, a percentage is rounded down, but not to zero.
    pub fn limit(&self, replicas: u32) -> Option<u32> {
        self.max_unavailable.map(|most| most.of_rounded_down(replicas).max(1))
    }

    /// The cap on Pods in flight while an annotation cannot be read: a rollback goes on, at the safest pace.
    pub(crate) fn fallback(&self) -> Option<u32> {
        self.invalid.as_ref().map(|_| 1)
    }

    /// The annotations that need Sluice to choose the Pods.
    fn orders(&self) -> Vec<&'static str> {
        let set = [(UPDATE_BY, &self.update_by), (UPDATE_LAST, &self.update_last)];
        set.into_iter().filter(|(_, value)| value.is_some()).map(|(name, _)| name).collect()
    }

    /// Whether they ask for an order of the Pods.
    pub(crate) fn has_order(&self) -> bool {
        self.update_by.is_some() || self.update_last.is_some()
    }

    /// The hold for rules that cannot be followed. `no_choice` is the remedy where Sluice does not choose the
    /// Pods. A front does not ask in a rollback, which must not wait for a correction.
    pub(crate) fn refusal(&self, workload: ObjectName, no_choice: Option<Remedy>) -> Option<Hold> {
        if let Some(error) = self.invalid.clone() {
            return Some(Cause::InvalidAnnotation { error }.about(workload).with_remedy());
        }
        let remedy = no_choice.filter(|_| self.has_order())?;
        Some(Cause::CannotChoosePods { annotations: self.orders() }.about(workload).remedy(remedy))
    }
}

/// Where the Pods run, which of them lead, and who else disrupts them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// The value of the label [`UpdateRules::update_by`] on each Pod, or else on its Node. A Pod without one
    /// has no entry.
    pub domains: BTreeMap<Uid, String>,
    /// The Pods that [`UpdateRules::update_last`] selects.
    pub leaders: BTreeSet<Uid>,
    /// The domain that an earlier release updated last, whose record is gone with its BatchRelease.
    pub last_updated: Option<String>,
    /// Whether `domains` has the labels of Nodes.
    pub nodes: NodeAccess,
    /// A cordoned Node that has a ready Pod under the workload's budget, and so may be draining.
    pub draining: Option<String>,
    /// The Pods on dead Nodes under that budget, also those that are not the workload's, or no longer.
    pub lost_under_budget: Vec<Pod>,
    /// The rollouts that this one takes turns with.
    pub group: Option<Group>,
}

/// Whether the operator knows the labels of Nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NodeAccess {
    /// It does, or the rollout needs none.
    #[default]
    Known,
    /// Their list has not arrived yet.
    Loading,
    /// It may not list or watch them.
    Forbidden,
}

/// What a status remembers about domains. It is empty without the annotation `sluice.dev/update-by`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DomainRecord {
    /// `domain`: the one that is being updated. It is only shown; no eviction depends on it.
    pub current: Option<String>,
    /// The label that the names below are values of.
    pub label: String,
    /// The domain in which a ready Pod was last evicted.
    pub last: Option<String>,
    /// The revision that this Pod was evicted for.
    pub revision: String,
    /// By domain, the ordinals whose Pods were last ready there.
    pub ordinals: BTreeMap<String, BTreeSet<u32>>,
}
