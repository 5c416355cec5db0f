//! Traffic routing: its values, and the rules that keep requests from a Service without ready Pods.
//!
//! `status.traffic` holds the desired [`Routing`]: the pin, the canary Service's Pods and the split. A front
//! changes it one part at a time. The operator patches the Services and routes to match it, which also repairs
//! drift. A change is in effect once the objects say it, the Gateway has confirmed it and the grace period has
//! passed. Those times are in the status, so a restart skips no wait.
//!
//! `status.trafficShare` holds the fact. [`EffectiveShare`] computes it from the observed [`Network`] alone.
//!
//! The rules are methods of `Routes`, in `opening` and `closing`. They take numbers and labels, and no
//! resource, so any front can use them. The front decides which one applies.

mod targets;
mod entries;
mod routes;
mod endpoints;
mod opening;
mod closing;
mod share;
mod unpinned;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

pub(crate) use self::endpoints::{StablePods, can_carry_all};
pub(crate) use self::routes::{GatewayPatience, Routes, RoutingWait};
pub use self::share::{EffectiveShare, Side};
pub use self::targets::{
    CANARY_SUFFIX, CanaryService, GatewayRoute, Generations, IngressClass, IngressTarget,
    NetworkRef, Targets,
};
use crate::reason::Reason;

/// How long a rollback waits for a Gateway's confirmation.
pub(crate) const ROLLBACK_PATIENCE: SignedDuration = SignedDuration::from_secs(60);

/// `gracePeriodSeconds` where it is not set.
pub const DEFAULT_GRACE: SignedDuration = SignedDuration::from_secs(3);

/// Whether this many ready stable Pods may get all requests of the Service while others are serving too. Each
/// then has up to three times its usual load.
pub fn can_pin(stable: u32, replicas: u32) -> bool {
    stable > 0 && 3 * u64::from(stable) >= u64::from(replicas)
}

/// The entries of `trafficRoutings`, and the routing of each step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrafficSpec {
    /// The user's objects.
    pub entries: Vec<Targets>,
    /// How long proxies get to follow a change: the longest time that an entry names.
    pub grace: SignedDuration,
    /// One entry for each step; `None` for a step that is not routed.
    pub steps: Vec<Option<Split>>,
}

/// What a release has changed about the traffic. The default is nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Routing {
    /// The value of the revision label in the stable Service's selector.
    pub pin: Option<String>,
    /// What the canary Service selects; `None` where there is no such Service.
    pub canary: Option<CanaryPods>,
    /// What the routes send to the canary Service; `None` where they are the user's own.
    pub split: Option<Split>,
}

/// The Pods behind the canary Service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CanaryPods {
    /// Those with this value of the revision label.
    Revision(String),
    /// Those of every revision, while too few stable Pods are left to take all traffic back.
    All,
}

/// Which requests go to the canary Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Split {
    /// Their share in percent; `None` where only matches select them.
    pub weight: Option<u8>,
    /// The step, from 1, whose `matches` and `requestHeaderModifier` apply; `None` for a plain share.
    pub rules_of: Option<u32>,
}

impl Split {
    /// No request at all.
    pub const CLOSED: Self = Self::share(0);

    /// Every request.
    pub(crate) const ALL: Self = Self::share(100);

    /// A plain share.
    pub const fn share(weight: u8) -> Self {
        Self { weight: Some(weight), rules_of: None }
    }

    /// The percent of the requests that fit no match.
    pub fn percent(self) -> u8 {
        self.weight.unwrap_or(0)
    }
}

/// `status.traffic`. It exists for as long as a release has changed anything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TrafficStatus {
    /// The objects that were changed. They are restored even if the spec names others by then.
    pub entries: Vec<Targets>,
    /// What they should say.
    pub routing: Routing,
    /// Since when they have said it. The grace period counts from here.
    pub applied: Option<Timestamp>,
    /// Since when they have said it without a Gateway's confirmation.
    pub unconfirmed_since: Option<Timestamp>,
    /// Each route's generation before the release changed it. A status of an older one is stale.
    pub route_generations: Generations,
    /// Copies of the records by which scripts' changes are undone. Replacing an object may drop its own.
    pub script_changes: BTreeMap<String, String>,
}

impl TrafficStatus {
    /// Whether a user's Service of this name should select one revision.
    pub fn pins(&self, service: &str) -> bool {
        let Routing { pin, canary, split } = &self.routing;
        let selects = matches!(canary, Some(CanaryPods::Revision(_)));
        self.entries.iter().any(|it| {
            let is_switched = selects && !it.has_routes() && *split == Some(Split::ALL);
            let is_preview = matches!(&it.canary, CanaryService::Preview(name) if name == service);
            (it.service == service && (pin.is_some() || is_switched)) || (is_preview && selects)
        })
    }
}

/// The Services and routes of a Rollout: those in `status.traffic`, or else those in its spec.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Network {
    /// Whether writing the recorded routing, or the default where there is none, would change nothing. An
    /// object that is missing needs no write, unless it is one that Sluice creates.
    pub in_sync: bool,
    /// What the objects say by themselves.
    pub found: Routing,
    /// Why traffic cannot be routed as the steps ask.
    pub problem: Option<TrafficProblem>,
    /// Why a share would not work, although the objects can say it.
    pub refusal: Option<TrafficProblem>,
    /// A refusal may yet be found. For these few seconds, no step begins and no share opens.
    pub looking_up: bool,
    /// What may hurt, and holds nothing up.
    pub warnings: Vec<TrafficProblem>,
    /// It is not known that the proxy follows the objects.
    pub unverified: bool,
    /// The routes' generations now.
    pub route_generations: Generations,
    /// The records of scripts' changes that the objects have now.
    pub script_changes: BTreeMap<String, String>,
    /// What a Gateway has yet to confirm of a route's latest generation, in words.
    pub unconfirmed: Option<String>,
    /// The ready Pods that the stable Service selects without a pin, by their revision label. Terminating
    /// Pods don't count.
    pub stable_pods: BTreeMap<String, u32>,
    /// The same for the canary Service, whose selector has the labels of `patchPodTemplateMetadata`.
    pub canary_pods: BTreeMap<String, u32>,
    /// The ready Pods of other workloads that the stable Service selects without a pin.
    pub other_pods: u32,
    /// No Pod is counted, because the Service cannot be read, has no selector, or is in another's release.
    pub blind: bool,
    /// The Service is in another's release.
    pub taken: bool,
    /// With several entries, the network of each. The other fields then [sum them up](Self::of_entries).
    pub entries: Vec<Self>,
}

/// Something about the Services or routes for a user to fix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrafficProblem {
    /// Its code.
    pub reason: Reason,
    /// The object, the cause and the remedy.
    pub message: String,
}
