//! Pod health over time.
//!
//! A Pod in a crash loop is ready for a moment after every restart. So a restarted Pod is on probation: it
//! counts again only once it has stayed ready. Everything is read from the Pod's own status, so a restart of
//! the operator loses nothing.

use jiff::{SignedDuration, Timestamp};

use crate::quantity::IntOrPercent;
use crate::world::Pod;

/// How long a Pod must be down before Sluice stops expecting it back. Probes that share a database or a
/// quorum fail together, and recover together.
pub const LASTING: SignedDuration = SignedDuration::from_secs(30);

/// When an unready Pod has been so for [`LASTING`].
pub(crate) fn lastingly_down_at(pod: &Pod) -> Option<Timestamp> {
    let unready = pod.ready_since.is_none() && pod.deletion.is_none();
    unready.then(|| pod.unready_since.unwrap_or(pod.created).checked_add(LASTING).ok())?
}

/// How long a restarted Pod must stay ready before it counts again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probation {
    /// The time without a break. A longer `minReadySeconds` wins.
    pub period: SignedDuration,
    /// Pods that have been ready since this time served their probation in an earlier step.
    pub cleared: Option<Timestamp>,
}

impl Probation {
    /// Applies wherever no timed pause sets the period.
    pub const DEFAULT: Self = Self { period: SignedDuration::from_secs(60), cleared: None };
    /// Restarts are ignored.
    pub const NONE: Self = Self { period: SignedDuration::ZERO, cleared: None };

    /// When the probation of a restarted Pod ends. `None` if the Pod never restarted or is not ready.
    pub(crate) fn ends(self, pod: &Pod, min_ready: SignedDuration) -> Option<Timestamp> {
        // A quick restart may never show in the Ready condition.
        let since = pod.ready_since?.max(pod.restart.as_ref()?.at);
        let cleared = self.cleared.is_some_and(|cleared| since <= cleared);
        since.checked_add(if cleared { min_ready } else { self.period.max(min_ready) }).ok()
    }

    /// Whether the Pod restarted and does not count yet.
    pub(crate) fn covers(self, pod: &Pod, min_ready: SignedDuration, now: Timestamp) -> bool {
        pod.restart.is_some() && self.ends(pod, min_ready).is_none_or(|end| end > now)
    }

    /// Whether the Pod is ready after a restart, but has not stayed ready for the default period.
    pub fn is_recovering(pod: &Pod, now: Timestamp) -> bool {
        pod.deletion.is_none()
            && Self::DEFAULT.ends(pod, SignedDuration::ZERO).is_some_and(|end| end > now)
    }
}

/// How many updated Pods may be unhealthy: `failureThreshold` rounded up, else `maxUnavailable` rounded down.
pub(crate) fn tolerated(
    failure_threshold: Option<IntOrPercent>,
    max_unavailable: Option<IntOrPercent>,
    updated: u32,
) -> u32 {
    match (failure_threshold, max_unavailable) {
        (Some(threshold), _) => threshold.of(updated),
        (None, Some(max_unavailable)) => max_unavailable.of_rounded_down(updated),
        (None, None) => 0,
    }
}

/// When the last grace period of the Pods that do not run `update` ends.
pub fn old_pods_stop_by<'a>(
    pods: impl IntoIterator<Item = &'a Pod>,
    update: &str,
) -> Option<Timestamp> {
    pods.into_iter().filter(|pod| pod.revision != update).filter_map(|pod| pod.deletion).max()
}
