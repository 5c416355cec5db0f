//! The promise that is checked every second: a Deployment keeps `replicas - maxUnavailable` Pods ready.
//!
//! A write of ours can break it much later, by what it lets the Deployment controller do.

use super::kind::HeldBy;
use super::script::Start;
use super::snapshot::{Snapshot, size};
use crate::pods::image;

/// Whether the Deployment was at or above its floor a second ago.
#[derive(Default)]
pub(super) struct Floor {
    was_kept: bool,
}

impl Floor {
    /// Says so if the ready Pods have just fallen below it. `undisturbed` is false while others remove Pods.
    pub(super) fn violation(
        &mut self,
        start: &Start,
        snapshot: &Snapshot,
        undisturbed: bool,
    ) -> Option<String> {
        let (bounds, replicas) = (&start.strategy["rollingUpdate"], snapshot.replicas());
        let unavailable = size(&bounds["maxUnavailable"]).of_rounded_down(replicas);
        // With neither a surge nor a Pod to spare, Kubernetes takes one.
        let unavailable = unavailable.max((size(&bounds["maxSurge"]).of(replicas) == 0).into());
        let (ready, floor) = (snapshot.healthy(), replicas.saturating_sub(unavailable));
        let crashes = snapshot.pods.iter().any(|pod| image(&pod["spec"]).contains("flaky"));
        let applies = start.kind.held == HeldBy::Sizes && undisturbed && !crashes;
        let was_kept = std::mem::replace(&mut self.was_kept, applies && ready >= floor);
        (applies && was_kept && ready < floor)
            .then(|| format!("floor: {ready} Pods are ready, {floor} have to be"))
    }
}
