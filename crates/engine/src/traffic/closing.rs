//! Ends a routing. A rule returns `None` once its part is in effect.

use super::{CanaryPods, Network, Routes, Routing, RoutingWait, Split, StablePods, can_carry_all};
use crate::reason::Reason;

/// The largest share that always returns at once. It adds a third to the load of the stable Pods.
const SMALL_SHARE: u8 = 25;

impl Routes<'_> {
    /// Takes requests off a revision that is abandoned, no faster than the stable Pods can take them.
    pub(crate) fn withdraw(
        &mut self,
        pods: StablePods,
        replicas: u32,
        stable_pods_return: bool,
    ) -> Option<RoutingWait> {
        self.record()?;
        let Routing { pin, split, .. } = self.routing();
        let is_large = split.is_some_and(|it| it.percent() > SMALL_SHARE);
        let carries_all = can_carry_all(pods.stable, replicas);
        if stable_pods_return && pin.is_some() && is_large && !carries_all {
            // Stable Pods only return as the others go. Spread over both, the share follows them by itself.
            return self.apply(|routing| routing.canary = Some(CanaryPods::All));
        }
        self.apply(|routing| {
            routing.split = None;
            if carries_all && pods.others > 0 {
                routing.pin = pods.label;
            }
        })
    }

    /// After the unpin, the new Pods are behind both Services until the routes are restored. Where that would give
    /// them more than `size` Pods of `replicas` get, the canary Service first selects all Pods.
    pub(crate) fn level(&mut self, size: u32, replicas: u32) -> Option<RoutingWait> {
        let Routing { pin: Some(pin), split: Some(split), .. } = self.routing() else {
            return None;
        };
        let (pods, weight) = (self.stable_pods(&pin), u128::from(split.percent()));
        let [old, new, size, replicas] = [pods.stable, pods.others, size, replicas].map(u128::from);
        let exceeds = (weight * old + 100 * new) * replicas > 100 * size * (old + new);
        if weight == 0 || !exceeds {
            return None;
        }
        self.apply(|routing| routing.canary = Some(CanaryPods::All))
    }

    /// Sends all requests to the new Pods, so that the old ones can go.
    pub(crate) fn switch(&mut self) -> Option<RoutingWait> {
        self.apply(|routing| routing.split = Some(Split::ALL))
            .or_else(|| self.apply(|routing| routing.pin = None))
    }

    /// Puts the Services and routes back as the user has them. The pin goes first, so that the stable Service has
    /// every Pod before it gets every request.
    pub(crate) fn restore(&mut self) -> Option<RoutingWait> {
        self.apply(|routing| routing.pin = None).or_else(|| self.remove_canary())
    }

    /// Like [`restore`](Self::restore), but keeps the canary Service.
    pub(crate) fn stop_splitting(&mut self) -> Option<RoutingWait> {
        self.apply(|routing| routing.pin = None)
            .or_else(|| self.apply(|routing| routing.split = None))
    }

    /// Restores the routes, and then removes the canary Service.
    pub(crate) fn remove_canary(&mut self) -> Option<RoutingWait> {
        self.apply(|routing| routing.split = None)
            .or_else(|| self.apply(|routing| routing.canary = None))
    }

    /// Gives up what the API server or a Gateway does not accept, or an ending would wait for it for ever.
    pub(crate) fn drop_unaccepted(&mut self, is_overdue: bool) {
        let Some(network) = self.network else { return };
        let is_refused =
            network.problem.as_ref().is_some_and(|it| it.reason == Reason::CannotRoute);
        if is_refused && !network.in_sync {
            // Another entry's canary Service must outlast the routes that name it.
            let is_in_use =
                network.each().any(|it| it.found.canary.is_some() && it.found.split.is_some());
            self.set(|routing| {
                routing.split = None;
                for Network { found, .. } in network.each().filter(|it| !it.in_sync) {
                    routing.pin = routing.pin.take().and(found.pin.clone());
                    routing.canary.take_if(|_| found.canary.is_none() && !is_in_use);
                }
            });
        } else if is_overdue && network.unconfirmed.is_some() {
            self.set(|routing| routing.split = None);
        }
    }
}
