//! The record of what the Services and routes should say, and when a change of it is in effect.

use jiff::{SignedDuration, Timestamp};

use super::{CanaryPods, DEFAULT_GRACE, Network, Routing, Targets, TrafficSpec, TrafficStatus};

/// One routing during a reconcile. It knows no resource, workload or step.
pub(crate) struct Routes<'a> {
    spec: Option<&'a TrafficSpec>,
    pub(super) network: Option<&'a Network>,
    pub(super) now: Timestamp,
    record: Option<TrafficStatus>,
}

/// Why a change is not in effect yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoutingWait {
    /// The objects have to be read or written, or their grace period has to pass.
    Objects,
    /// What a Gateway has yet to confirm.
    Gateway(String),
    /// Until then, the proxies may not know a Pod that has just become ready.
    Endpoint(Timestamp),
    /// The canary Service would have no ready Pod.
    CanaryPod,
    /// The share is refused, or the stable Service is not pinned.
    CannotSplit,
}

/// How long a change waits for a Gateway's confirmation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GatewayPatience {
    None,
    Limited(SignedDuration),
    Unlimited,
}

impl<'a> Routes<'a> {
    pub(crate) fn new(
        spec: Option<&'a TrafficSpec>,
        record: Option<TrafficStatus>,
        network: Option<&'a Network>,
        now: Timestamp,
    ) -> Self {
        Self { spec, network, now, record }
    }

    /// The next `status.traffic`.
    pub(crate) fn record(&self) -> Option<&TrafficStatus> {
        self.record.as_ref()
    }

    /// What is recorded.
    pub(crate) fn routing(&self) -> Routing {
        self.record().map(|it| it.routing.clone()).unwrap_or_default()
    }

    /// The name of the stable Service. Of several, it is the one that needs a write, or else has the fewest Pods.
    pub(crate) fn service(&self) -> String {
        let each = self.network.into_iter().flat_map(Network::each).enumerate();
        let worst = each.min_by_key(|(_, it)| (it.in_sync, it.stable_pods.values().sum::<u32>()));
        let entry = worst.and_then(|(index, _)| self.entries().get(index));
        entry.or(self.entries().first()).map(|it| it.service.clone()).unwrap_or_default()
    }

    /// Whether routing is asked for, or has yet to be restored.
    pub(crate) fn is_used(&self) -> bool {
        !self.entries().is_empty()
    }

    /// Whether there are objects that have not been read, as after a restart.
    pub(crate) fn is_unread(&self) -> bool {
        self.is_used() && self.network.is_none()
    }

    /// Whether everything that could refuse a share has been read.
    pub(crate) fn is_known(&self) -> bool {
        self.network.is_some_and(|it| !it.looking_up)
    }

    /// Whether the objects differ from the stored record.
    pub(crate) fn has_drifted(&self) -> bool {
        self.network.is_some_and(|it| !it.in_sync)
    }

    /// Those of the record, or else of the spec.
    pub(crate) fn entries(&self) -> &[Targets] {
        let recorded = self.record().map(|it| &it.entries);
        recorded.or(self.spec.map(|it| &it.entries)).map_or(&[], Vec::as_slice)
    }

    /// Takes in what the objects say. The grace period starts once that is what is recorded, and the Gateway has
    /// confirmed it. Returns when the wait for the Gateway ends.
    pub(crate) fn observe(&mut self, patience: GatewayPatience) -> Option<Timestamp> {
        let (network, now) = (self.network?, self.now);
        let Some(record) = &mut self.record else {
            self.set(|routing| routing.clone_from(&network.found));
            return None;
        };
        // The copies go only once the objects are seen to be restored.
        if record.routing.split.is_none() && network.in_sync && !network.blind {
            record.script_changes.clear();
        }
        record.script_changes.extend(network.script_changes.clone());
        let since = record.unconfirmed_since.take().unwrap_or(now);
        let gives_up_at = match patience {
            GatewayPatience::Limited(time) => since.checked_add(time).ok(),
            GatewayPatience::None | GatewayPatience::Unlimited => None,
        };
        let waits = network.unconfirmed.is_some() && patience != GatewayPatience::None;
        if !network.in_sync {
            record.applied = None;
        } else if record.applied.is_some() || !waits {
            record.applied.get_or_insert(now);
        } else if gives_up_at.is_some_and(|at| at <= now) {
            // Its status is stale from now on, so the later changes do not wait again.
            record.route_generations.clone_from(&network.route_generations);
            record.applied = Some(now);
        } else {
            record.unconfirmed_since = Some(since);
            return gives_up_at;
        }
        None
    }

    /// Records a change at once.
    pub(super) fn set(&mut self, change: impl FnOnce(&mut Routing)) {
        let before = self.routing();
        let mut routing = before.clone();
        change(&mut routing);
        let unpins = before.pin.is_some() && routing.pin.is_none();
        if unpins && before.canary.is_none() && self.uses_subsets() {
            // The subsets have to outlast the routes that name them.
            routing.canary.get_or_insert(CanaryPods::All);
        }
        if routing != before && self.is_used() {
            let mut route_generations =
                self.network.map(|it| it.route_generations.clone()).unwrap_or_default();
            route_generations
                .extend(self.record.iter().flat_map(|it| it.route_generations.clone()));
            self.record = Some(TrafficStatus {
                entries: self.entries().to_vec(),
                routing,
                route_generations,
                script_changes: self
                    .record()
                    .map(|it| it.script_changes.clone())
                    .unwrap_or_default(),
                ..TrafficStatus::default()
            });
        }
    }

    /// Records a change; `None` once it is in effect.
    pub(super) fn apply(&mut self, change: impl FnOnce(&mut Routing)) -> Option<RoutingWait> {
        self.set(change);
        self.pending()
    }

    /// Drops the record once the objects are the user's own again.
    pub(crate) fn forget_restored(&mut self) {
        if self.routing() == Routing::default() && self.is_settled() {
            self.record = None;
        }
    }

    /// `None` once the proxies follow what is recorded.
    pub(crate) fn pending(&self) -> Option<RoutingWait> {
        match (self.settles_at(), self.network.and_then(|it| it.unconfirmed.as_ref())) {
            _ if self.is_settled() => None,
            (None, Some(why)) => Some(RoutingWait::Gateway(why.clone())),
            _ => Some(RoutingWait::Objects),
        }
    }

    pub(crate) fn is_settled(&self) -> bool {
        self.record.is_none() || self.settles_at().is_some_and(|at| at <= self.now)
    }

    /// When the grace period of the last change ends.
    pub(crate) fn settles_at(&self) -> Option<Timestamp> {
        self.record()?.applied?.checked_add(self.grace()).ok()
    }

    pub(super) fn grace(&self) -> SignedDuration {
        self.spec.map_or(DEFAULT_GRACE, |it| it.grace)
    }
}
