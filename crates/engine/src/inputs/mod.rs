//! The input of account, budget and movers: observed facts, the limits that a front sets, and state recorded
//! by earlier reconciles.
//!
//! This keeps them independent of the fronts, which only pass a target and a pace.

mod rules;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

pub use self::rules::{DomainRecord, NodeAccess, Placement, UpdateRules};
use crate::health::Probation;
use crate::quantity::IntOrPercent;
use crate::remedy::Remedy;
use crate::traits::KindTraits;
use crate::world::{
    Budget, Discovery, ObjectName, Outcome, Pod, PodRow, Settings, Strategy, Uid, UnhealthyPods,
    Workload,
};

/// The input of a decision about one workload.
#[derive(Clone, Copy, Debug)]
pub struct Inputs<'a> {
    /// Observed state.
    pub facts: Facts<'a>,
    /// The target and pace.
    pub limits: Limits<'a>,
    /// State from earlier reconciles.
    pub recorded: Recorded<'a>,
}

impl Inputs<'_> {
    /// Whether Sluice chooses the Pods that go. Under a partition, the workload's controller does.
    pub(crate) fn chooses_pods(&self) -> bool {
        !(self.limits.held
            && matches!(self.facts.workload.strategy, Strategy::RollingUpdate { .. }))
    }
}

/// Observed state, the same for every front.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// Which kind of workload it is.
    pub traits: KindTraits,
    /// Namespace of the workload and its Pods.
    pub namespace: &'a str,
    /// Name of the workload.
    pub name: &'a str,
    /// The workload.
    pub workload: &'a Workload,
    /// Its Pods, in any order.
    pub pods: &'a [Pod],
    /// The annotation `controller.kubernetes.io/pod-deletion-cost` of those Pods that have one.
    pub costs: &'a BTreeMap<Uid, i32>,
    /// The disruption budgets that select its Pods.
    pub budgets: &'a [Budget],
    /// What the rollout's annotations ask for.
    pub rules: &'a UpdateRules,
    /// The domains of the Pods, and the leaders among them.
    pub placement: &'a Placement,
    /// Pod health according to service discovery.
    pub discovery: &'a Discovery,
    /// The result of the last action.
    pub outcome: &'a Outcome,
    /// Operator settings.
    pub settings: &'a Settings,
}

impl Facts<'_> {
    /// The workload, as explanations name it.
    pub(crate) fn object(&self) -> ObjectName {
        ObjectName::new(self.traits.name, self.namespace, self.name)
    }
}

/// The target and pace that a front currently allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits<'a> {
    /// How many Pods ought to run the update revision.
    pub target: u32,
    /// Whether every Pod is to move in the end, so that nothing needs to be held.
    pub all: bool,
    /// Whether a partition holds the old revision.
    pub held: bool,
    /// Whether that partition holds ordinals that are new as well, so that a set that is scaled keeps its
    /// share.
    pub share: bool,
    /// The one old revision that Pods may stay on; any other is superseded. `None` treats all alike.
    pub stable: Option<&'a str>,
    /// What to do with an unready Pod whose eviction the budget refuses.
    pub unhealthy_pods: UnhealthyPods,
    /// Minimum time between two evictions of ready Pods; zero for none.
    pub interval: SignedDuration,
    /// How many Pods may be in flight when no disruption budget applies.
    pub unbudgeted: u32,
    /// The target as a percentage, if given as one, so that the partition can be a percentage too.
    pub percent: Option<u32>,
    /// Whether the workload's own controller sets the pace where no disruption budget does: it replaces
    /// what a partition opens one at a time.
    pub own_pace: bool,
    /// A cap on Pods in flight, even if a budget allows more.
    pub most: Option<u32>,
    /// A cap on Pods that are down, whatever their revision and the cause: `sluice.dev/max-unavailable`.
    pub max_unavailable: Option<u32>,
    /// How many Pods of the update revision may be in trouble before no more are moved.
    pub tolerated: u32,
    /// What to do about Pods that are down because of a Node.
    pub stranded: StrandedLimits,
    /// How long an updated Pod that restarted must stay ready.
    pub probation: Probation,
    /// The services that must list a Pod as passing.
    pub services: &'a [String],
    /// The remedies to suggest for this front's resource.
    pub remedies: Remedies,
}

/// How a front treats [stranded](crate::stranded) Pods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StrandedLimits {
    /// The release's `failureThreshold`.
    pub failure_threshold: Option<IntOrPercent>,
    /// The workload's own `maxUnavailable`.
    pub max_unavailable: Option<IntOrPercent>,
    /// Whether a step whose Pods are all stranded takes one more.
    pub stand_in: bool,
    /// Whether nobody would update them when their Nodes are back, so that they are evicted at the end.
    pub last_chance: bool,
}

/// What a user can do about a hold, in the words of the front's resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Remedies {
    /// When an unready Pod's eviction is refused.
    pub unready: Remedy,
    /// When a broken Pod would come back broken.
    pub locked_in: Remedy,
    /// When no partition can hold a set.
    pub cannot_hold: Remedy,
}

/// State that a front recorded in earlier reconciles.
#[derive(Clone, Copy, Debug)]
pub struct Recorded<'a> {
    /// One row per Pod; `None` if the front keeps no rows and so reports no leaks.
    pub rows: Option<&'a [PodRow]>,
    /// The UIDs whose eviction was announced.
    pub announced: &'a [Uid],
    /// When a ready Pod was last evicted.
    pub last_eviction: Option<Timestamp>,
    /// The Pods' revision when the release began; may be empty.
    pub stable_revision: &'a str,
    /// The revision that finished last, or else `stable_revision`. Any other old one was abandoned.
    pub finished_revision: &'a str,
    /// Services seen since the release began.
    pub services_seen: &'a [String],
    /// Whether the update revision is one that the workload goes back to.
    pub rolling_back: bool,
    /// Where Pods ran, and which domain was updated last.
    pub domains: &'a DomainRecord,
}
