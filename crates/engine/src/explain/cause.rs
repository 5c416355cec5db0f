//! The causes for which a budget, a mover or the health check holds a rollout.

use jiff::Timestamp;

use super::{PodProblem, StrandedPods, causes, clause, listed, pods};
use crate::annotation::{MAX_UNAVAILABLE, UPDATE_BY};
use crate::health::LASTING;
use crate::reason::Reason;
use crate::world::{BudgetLimit, MemberActivity};

causes! {
    /// Why no more Pods are updated right now.
    pub enum Cause about object;

    // Pods
    PodsPending { awaited: u32, replicas: u32, pod: Option<Box<PodProblem>> } => Reason::WaitingForPods,
        "waiting for {awaited} of {}{}", pods(*replicas), clause(pod.as_ref());
    LowerPod { awaited: u32, replicas: u32, pod: Box<PodProblem> }
        => if pod.is_ready() { Reason::WaitingForPods } else { Reason::LowerPodNotReady },
        "{}{pod}, and podManagementPolicy OrderedReady creates no higher Pod until it is available",
        if *awaited > 0 { format!("waiting for {awaited} of {replicas} Pods; ") } else { String::new() };
    ControllersTurn { opened: usize, unavailable: Option<Box<PodProblem>> } => Reason::WaitingForPods,
        "waiting for the controller of {object} to replace {}{}", pods(*opened),
        clause(unavailable.as_ref().map(|pod| format!("{pod}, and counts as unavailable")));
    ReplicaSets { wait: ReplicaSetWait } => Reason::WaitingForPods,
        "{wait}";
    Restarted { failing: usize, updated: usize, seconds: i64, crashing: bool, pod: Box<PodProblem> }
        => if *crashing { Reason::PodsRestarting } else { Reason::WaitingForPods },
        "{failing} of {updated} updated Pods restarted and must stay ready for {seconds} s; {pod}";
    PodsDown { failing: usize, updated: usize, pod: Box<PodProblem> } => Reason::PodsNotReady,
        "{failing} of {updated} updated Pods are down; {pod}";
    MayRecover { pod: Box<PodProblem> } => Reason::WaitingForPods,
        "{pod}; it may recover, so it is replaced only after it has been unready for {} s", LASTING.as_secs();

    // Nodes
    Stranded { stranded: StrandedPods } => Reason::NodeUnavailable, "{stranded}";
    DrainsTurn { node: String } => Reason::WaitingForPods,
        "Node {node} is cordoned, so its drain gets a few seconds to use the budget first";

    // Groups
    OutOfTurn { group: Box<str>, member: Box<str>, activity: MemberActivity } => Reason::WaitingForTurn,
        "in group {group} it is the turn of {member}, which {}", activity.words();
    GroupGathers { group: String } => Reason::WaitingForTurn,
        "waiting a moment for changes of the earlier members of group {group}";
    MemberDown { group: Box<str>, member: Box<str>, expected: bool, pod: Option<Box<PodProblem>> } =>
        if *expected { Reason::WaitingForTurn } else { Reason::GroupMemberDown },
        "no healthy Pod goes until all Pods of {member} in group {group} are available{}", clause(pod.as_ref());

    // Disruption budgets
    BudgetSyncFailed { error: String } => Reason::BudgetNotReady,
        "{object} cannot be computed by its controller: {error}";
    BudgetNotObserved => Reason::BudgetNotReady,
        "{object} has changed and its controller has not seen it yet";
    BudgetWithoutLimit => Reason::BudgetNeverAllows,
        "{object} has {}, so it never allows a disruption", BudgetLimit::Unset;
    BudgetNeedsAll { limit: BudgetLimit, needed: u32, expected: u32 } => Reason::BudgetNeverAllows,
        "{object} ({limit}) wants {needed} of {expected} Pods healthy, so it never allows a disruption";
    BudgetLags { limit: BudgetLimit, replicas: u32, healthy: u32, needed: u32 } => Reason::WaitingForPods,
        "waiting for the controller of {object} ({limit}) to see that all {replicas} Pods are ready; it \
         counts {healthy} healthy, {needed} needed";
    BudgetUsed { limit: BudgetLimit, healthy: u32, needed: u32, unready: Vec<String> }
        => Reason::BudgetExhausted,
        "{object} ({limit}) allows no disruption now: {healthy} healthy, {needed} needed; not ready: {}",
        listed(unready);
    BudgetUsedByOthers { limit: BudgetLimit, healthy: u32, needed: u32, kind: &'static str }
        => Reason::BudgetExhausted,
        "{object} ({limit}) allows no disruption now: {healthy} healthy, {needed} needed; Pods that do not \
         belong to this {kind} use it up";
    BudgetProtectsUnready { pod: String, healthy: u32, needed: u32 } => Reason::UnhealthyPodsHoldBudget,
        "Pod {pod} runs an old revision and is not ready, but {object} refuses its eviction: {healthy} \
         healthy, {needed} needed";
    SeveralBudgets { names: Vec<String> } => Reason::AmbiguousBudget,
        "PodDisruptionBudgets {} all select the Pods of {object}, and the Eviction API refuses such Pods",
        listed(names);

    // The rollout's annotations
    LimitReached { most: u32, down: u32, pod: Box<PodProblem> }
        => if pod.is_ready() { Reason::WaitingForPods } else { Reason::MaxUnavailableReached },
        "{MAX_UNAVAILABLE} lets {} be down, and {down} of {object} {}; {pod}", pods(*most),
        if *down == 1 { "is" } else { "are" };
    DomainWaits { label: Box<str>, domain: Box<str>, other: Option<Box<str>>, expected: bool, pod: Box<PodProblem> }
        => if *expected { Reason::WaitingForPods } else { Reason::OtherDomainDown },
        "{label}={domain} waits for a Pod {}; {pod}",
        other.as_ref().map_or("whose domain is not known".to_owned(), |other| format!("of {other}"));
    LeaderWaits { leader: String, selector: String, pod: Box<PodProblem> } => Reason::WaitingForPods,
        "Pod {leader} matches {selector} and waits until all others are available; {pod}";
    LeaderDown { selector: String, pod: Box<PodProblem> } => Reason::MaxUnavailableReached,
        "{pod}, but it matches {selector} and so goes last";
    DomainLabelMissing { label: String, node: Option<String> } => Reason::DomainLabelMissing,
        "neither {object} nor its Node{} has the label {label}, which {UPDATE_BY} names",
        node.as_ref().map(|node| format!(" {node}")).unwrap_or_default();
    NodesLoading { label: String } => Reason::WaitingForNodes,
        "reading the label {label} of the Nodes";
    NodesForbidden { label: String } => Reason::NodesForbidden,
        "the Pods of {object} need the label {label} of their Nodes, which the operator may not read";
    CannotChoosePods { annotations: Vec<&'static str> } => Reason::CannotChoosePods,
        "the controller of {object} decides which Pods are updated next, so Sluice cannot follow {}",
        annotations.join(" and ");
    InvalidAnnotation { error: String } => Reason::InvalidAnnotation,
        "no Pod of {object} is updated while an annotation of the rollout is invalid: {error}";

    // Evictions
    EvictionUnconfirmed => Reason::WaitingForPods,
        "waiting to see whether an earlier eviction of {object} takes effect";
    Interval { seconds: i64, next: Timestamp } => Reason::WaitingForInterval,
        "minPodEvictionIntervalSeconds is {seconds}: the next Pod may be evicted at {next:.0}";
    EvictionRefused { reason: Reason, answer: String } => *reason,
        "the eviction of Pod {} was refused: {answer}", object.name;
    ApiServerBusy { until: Timestamp } => Reason::ApiServerBusy,
        "the API server is busy and asked for no requests until {until:.0}";

    // Partitions
    Settling { revision: String } => Reason::Settling,
        "waiting for {object} to finish at revision {revision} before a partition can hold it";
    MixedRevisions => Reason::CannotHold,
        "the Pods of {object} are not all ready at one revision, so no partition can hold them";
    BrokenBelowPartition { hold: Box<super::Hold> } => hold.reason(),
        "{hold}; Pod {} is broken at the revision that the partition holds, so it would come back broken",
        object.name;

    // Scaling
    TooFewReplicas { replicas: u32 } => Reason::TooFewReplicas,
        "{object} was scaled to {replicas} before the updated Pods had come up, so the release waits for Pods";

    // Service discovery
    DiscoveryUnread => Reason::WaitingForDiscovery, "waiting for service discovery to answer";
    DiscoveryUnreachable { error: String } => Reason::DiscoveryUnreachable,
        "no more Pods are updated while service discovery cannot be read: {error}";
    ServiceVanished { service: String } => Reason::ServiceVanished,
        "service {service} has disappeared from service discovery, so no more Pods are updated";
    ServiceUnmatched { service: String, example: String } => Reason::ServiceUnmatched,
        "no instance of service {service} belongs to a Pod of {object} (one is {example}), so an updated Pod \
         could never pass";
}

impl Cause {
    /// The Pod whose problem this cause reports.
    pub(crate) fn pod(&self) -> Option<&PodProblem> {
        match self {
            Self::PodsPending { pod, .. } | Self::ControllersTurn { unavailable: pod, .. } => {
                pod.as_deref()
            }
            Self::LowerPod { pod, .. }
            | Self::LimitReached { pod, .. }
            | Self::DomainWaits { pod, .. }
            | Self::LeaderWaits { pod, .. }
            | Self::LeaderDown { pod, .. }
            | Self::MayRecover { pod }
            | Self::Restarted { pod, .. }
            | Self::PodsDown { pod, .. } => Some(pod),
            Self::BrokenBelowPartition { hold } => hold.cause.pod(),
            _ => None,
        }
    }
}

/// Why no ReplicaSet can be resized now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReplicaSetWait {
    /// Paused: only a change of the Deployment's own replicas is followed.
    #[error("paused, no Pod is updated")]
    Paused,
    /// The ReplicaSet controller has not observed the last write, so the counts are stale.
    #[error("ReplicaSet {0} has not been seen by its controller yet")]
    Unseen(String),
    /// One Pod fewer would be one too few.
    #[error(
        "{available} of at least {least} Pods are available: no more are removed until more are; check \
         the Pods of the new revision that are not ready"
    )]
    Available {
        /// Pods that are available.
        available: u32,
        /// The required minimum, from replicas and maxUnavailable.
        least: u32,
    },
    /// The surge limit is reached.
    #[error("{pods} Pods, of at most {most} with maxSurge: no more are added until one is removed")]
    Surge {
        /// Current number of Pods.
        pods: u32,
        /// Maximum number of Pods.
        most: u32,
    },
}
