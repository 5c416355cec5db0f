//! The promise that is checked after every step of a script: no version keeps more Pods than its step allows.

use std::collections::BTreeSet;

use engine::quantity::IntOrPercent;

use super::kind::HeldBy;
use super::script::is_bad;
use super::snapshot::{Snapshot, size};
use crate::pods::{image, is_live, number};

/// The sizes of the steps that the current BatchRelease has been allowed so far.
#[derive(Default)]
pub(super) struct ApprovedSteps {
    release: String,
    sizes: BTreeSet<IntOrPercent>,
}

impl ApprovedSteps {
    /// Records the steps up to `step`.
    pub(super) fn record(&mut self, snapshot: &Snapshot, step: u32) {
        let uid = snapshot.release["metadata"]["uid"].as_str().unwrap_or_default();
        if self.release != uid {
            *self = Self { release: uid.to_owned(), ..Self::default() };
        }
        let steps = snapshot.rollout["spec"]["strategy"]["canary"]["steps"].as_array();
        let reached = (0..step).zip(steps.into_iter().flatten());
        self.sizes.extend(reached.map(|(_, step)| size(&step["replicas"])));
    }

    /// The Pods beyond their step, unless they cannot go back and the BatchRelease reports them.
    pub(super) fn violation(&self, snapshot: &Snapshot) -> Option<String> {
        let status = &snapshot.release["status"];
        let rolls_back = status["stableRevision"] == status["updateRevision"];
        if !snapshot.is_in_release() || status["phase"] != "Progressing" || rolls_back {
            return None;
        }
        let (replicas, initial) = (snapshot.replicas(), number(&status["initialReplicas"]));
        let pods_of = |step: &IntOrPercent| {
            let keeps_one = step.of(initial) < initial;
            step.of(replicas).min(replicas.saturating_sub(keeps_one.into()))
        };
        let allowed = snapshot.with_surge(self.sizes.iter().map(pods_of).max().unwrap_or(0));
        let pods = snapshot.pods.iter().filter(|pod| is_live(pod));
        let images: Vec<&str> = pods.map(|pod| image(&pod["spec"])).collect();
        let old: BTreeSet<_> = images.iter().filter(|image| **image != snapshot.image()).collect();
        // Where no Pod ran the stable revision any more, none of the others is known to be superseded.
        let knows_stable = status["revertsToStable"] == true;
        if snapshot.updated() <= allowed && (old.len() < 2 || !knows_stable) {
            return None;
        }
        let no_old_pods = matches!(snapshot.kind.held, HeldBy::Living | HeldBy::OnDelete)
            || snapshot.workload["spec"]["updateStrategy"]["type"] == "OnDelete";
        // Pods that never come up use up maxUnavailable and the budget.
        let no_room = images.iter().any(|image| is_bad(image));
        let mut conditions = status["conditions"].as_array().into_iter().flatten();
        let reported = conditions.any(|it| it["type"] == "Surplus");
        // The narrowest window leaves no room to swap superseded Pods for stable ones.
        let too_narrow = snapshot.has_window() && snapshot.updated() <= snapshot.with_surge(0);
        let excused = reported && (too_narrow || no_old_pods || no_room || !knows_stable);
        (!excused)
            .then(|| format!("share: {images:?}, {allowed} may run {}: {status}", snapshot.image()))
    }
}
