//! The rules of a routing that never pins the stable Service, as that of a TrafficRouting.

use super::{CanaryPods, Routes, Split};

impl Routes<'_> {
    /// Sends `split` to `pods`. A route that is open changes its Pods at once; a new one waits until the proxies
    /// know them.
    pub(crate) fn send(&mut self, split: Split, pods: CanaryPods) {
        self.set(|routing| routing.canary = Some(pods));
        if self.routing().split.is_some() || self.is_settled() {
            self.set(|routing| routing.split = Some(split));
        }
    }

    /// Restores the routes. A proxy that lags meanwhile reaches the Service's ordinary Pods.
    pub(crate) fn stop_sending(&mut self) {
        self.set(|routing| routing.canary = routing.canary.take().and(Some(CanaryPods::All)));
        self.set(|routing| routing.split = None);
        self.drop_unaccepted(false);
        self.remove_canary();
        self.forget_restored();
    }
}
