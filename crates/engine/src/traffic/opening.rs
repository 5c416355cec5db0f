//! Gives the new Pods their share, and keeps requests from a Service without ready Pods.

use jiff::Timestamp;

use super::{CanaryPods, Routes, Routing, RoutingWait, Split, StablePods};

impl Routes<'_> {
    /// Keeps the other revisions out of the stable Service. A release that cannot begin changes nothing, unless it
    /// `has_new_pods` already.
    pub(crate) fn pin(&mut self, pods: StablePods, has_new_pods: bool) {
        let Some(network) = self.network else { return };
        let works = network.refusal.is_none() && !network.looking_up;
        let begins = network.problem.is_none() && (works || has_new_pods);
        if self.routing().pin.is_some() || !(begins || self.record().is_some()) {
            return;
        }
        if self.uses_subsets() && pods.label.is_some() && self.routing().canary.is_none() {
            self.set(|routing| routing.canary = Some(CanaryPods::All));
        } else if !self.awaits_subsets() {
            self.set(|routing| routing.pin = pods.label);
        }
    }

    /// Without a canary Service, the pin is a subset that the routes name. It comes and goes with the canary's.
    pub(crate) fn uses_subsets(&self) -> bool {
        self.entries().iter().any(|it| it.canary_service().is_none())
    }

    /// Whether the proxies may not know the subsets yet.
    pub(crate) fn awaits_subsets(&self) -> bool {
        self.uses_subsets() && self.routing().canary == Some(CanaryPods::All) && !self.is_settled()
    }

    pub(crate) fn unpin(&mut self) {
        self.set(|routing| routing.pin = None);
    }

    /// Puts the Pods with this label behind the canary Service before they are ready. The pin hides them from
    /// monitors, and from the load balancer whose readiness gate they may wait for.
    pub(crate) fn select(&mut self, label: &str, awaits_readiness_gate: bool) {
        let Routing { canary, split, .. } = self.routing();
        let is_closed = split.is_none_or(|it| it == Split::CLOSED) && self.is_settled();
        if !is_closed || label.is_empty() {
            return;
        }
        let pods = Some(CanaryPods::Revision(label.to_owned()));
        if canary != pods {
            self.set(|routing| routing.canary = pods);
        } else if awaits_readiness_gate {
            // A load balancer only registers the Pods of a Service that a route names.
            self.set(|routing| routing.split = Some(Split::CLOSED));
        }
    }

    /// What the canary Service lacks to lead to the Pods with this label, the last of which was ready `since`.
    pub(crate) fn canary_wait(&self, label: &str, since: Option<Timestamp>) -> Option<RoutingWait> {
        let pods = CanaryPods::Revision(label.to_owned());
        if self.canary_pods(&pods) == 0 {
            return Some(RoutingWait::CanaryPod);
        }
        if self.routing().canary != Some(pods) {
            return Some(RoutingWait::Objects);
        }
        let known_at = since.and_then(|since| since.checked_add(self.grace()).ok());
        self.pending().or(known_at.filter(|at| *at > self.now).map(RoutingWait::Endpoint))
    }

    /// Sends `split` to the Pods with this label; `None` once the proxies follow.
    pub(crate) fn open(
        &mut self,
        split: Split,
        label: &str,
        first_ready: Option<Timestamp>,
    ) -> Option<RoutingWait> {
        let (before, pods) = (self.routing(), CanaryPods::Revision(label.to_owned()));
        if self.canary_pods(&pods) == 0 {
            return Some(RoutingWait::CanaryPod);
        }
        // Without the pin, a weight would come on top of what the Pods get already.
        if self.is_refused() || (before.pin.is_none() && split.percent() < 100) {
            return Some(RoutingWait::CannotSplit);
        }
        // A proxy may still be sending it the share of an abandoned release.
        if before.canary == Some(CanaryPods::All) && !self.is_settled() {
            return self.pending();
        }
        if let Some(wait) = self.apply(|routing| routing.canary = Some(pods)) {
            return Some(wait);
        }
        let opens =
            before.split.is_none_or(|it| it == Split::CLOSED) && before.split != Some(split);
        match first_ready.and_then(|since| since.checked_add(self.grace()).ok()) {
            _ if opens && !self.is_known() => Some(RoutingWait::Objects),
            Some(at) if opens && at > self.now => Some(RoutingWait::Endpoint(at)),
            _ => self.apply(|routing| routing.split = Some(split)),
        }
    }

    /// Lowers the share to `most` at once, and ends that of an abandoned release.
    pub(crate) fn limit(&mut self, most: Split) {
        self.set(|routing| {
            if routing.canary == Some(CanaryPods::All) {
                routing.split = None;
            } else if routing.split.is_some_and(|it| it.percent() > most.percent()) {
                routing.split = Some(most);
            }
        });
    }

    /// Restores the routes if a share would not work.
    pub(crate) fn drop_refused_share(&mut self) {
        if self.is_refused() {
            self.set(|routing| routing.split = None);
        }
    }

    /// Takes the share from a canary Service without ready Pods, and returns whether it did.
    pub(crate) fn close_empty_canary(&mut self) -> bool {
        let Routing { canary, split, .. } = self.routing();
        let closes = self.visible().next().is_some()
            && canary.is_none_or(|pods| self.canary_pods(&pods) == 0)
            && split.is_some_and(|it| it != Split::CLOSED);
        if closes {
            self.set(|routing| routing.split = Some(Split::CLOSED));
        }
        closes
    }

    /// Removes a pin that keeps out every ready Pod, and returns whether it did.
    pub(crate) fn unpin_empty_stable(&mut self) -> bool {
        let Some(pin) = self.routing().pin else { return false };
        let unpins = self.visible().any(|entry| {
            let pods = StablePods::of(entry, &pin);
            pods.stable == 0 && pods.others + entry.other_pods > 0
        });
        if unpins {
            self.unpin();
        }
        unpins
    }

    fn is_refused(&self) -> bool {
        self.network.is_some_and(|it| it.refusal.is_some())
    }
}
