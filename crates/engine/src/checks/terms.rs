//! The terms on which a step is judged: its routing, and whether a person decides after it.

use jiff::{SignedDuration, Timestamp};

use super::steps::whole;
use super::{CheckStatus, State, Watch};
use crate::analysis::{Routing, Traffic, Verdict};

/// A routing that is back within this part of a duration keeps its samples. Starting over each time would never end
/// under a tool that applies the route every few minutes.
const BRIEF_PART: u32 = 5;

/// The routing of a step, as observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Routed {
    /// Which Pods get the requests.
    pub routing: Routing,
    /// Since when the step has had its Pods and this routing; `None` if not yet.
    pub since: Option<Timestamp>,
    /// Since when requests have flowed otherwise.
    pub diverged_at: Option<Timestamp>,
}

impl Watch {
    pub(super) fn observed_traffic(&self) -> Option<Traffic> {
        self.traffic.map(|it| Traffic { routing: it.routing, since: self.steady_since() })
    }

    /// Since when the step has its Pods and its routing.
    pub(super) fn steady_since(&self) -> Option<Timestamp> {
        let Some(traffic) = self.traffic else { return self.reached_at };
        Some(traffic.since.filter(|_| traffic.diverged_at.is_none())?.max(self.reached_at?))
    }

    /// Whether a look that was taken for `other` can end this step.
    pub(super) fn has_terms_of(&self, other: &Self) -> bool {
        (self.traffic, self.awaits_approval) == (other.traffic, other.awaits_approval)
            && self.when == other.when
            && (self.traffic.is_none() || self.steady_since().is_some())
    }
}

impl CheckStatus {
    pub(crate) fn set_awaits_approval(&mut self, awaits: bool) {
        if self.watch.awaits_approval != awaits {
            self.change_terms(|watch| watch.awaits_approval = awaits);
        }
    }

    /// Takes in the observed routing, which is `in_effect` if it is the one that the step asks for.
    pub(crate) fn set_routing(&mut self, routing: Routing, in_effect: bool, now: Timestamp) {
        let (reached, now) = (self.watch.reached_at.is_some(), whole(now));
        let brief = SignedDuration::from_secs((self.duration_seconds / BRIEF_PART).into());
        let lasts = |it: Routed| {
            it.routing == routing && it.diverged_at.is_none_or(|at| now.duration_since(at) <= brief)
        };
        let next = match self.watch.traffic.filter(|it| reached && it.since.is_some()) {
            Some(it) if !in_effect => Routed { diverged_at: it.diverged_at.or(Some(now)), ..it },
            Some(it) if lasts(it) => Routed { diverged_at: None, ..it },
            _ => {
                Routed { routing, since: (reached && in_effect).then_some(now), diverged_at: None }
            }
        };
        if self.watch.traffic != Some(next) {
            self.change_terms(|watch| watch.traffic = Some(next));
        }
    }

    /// On other terms, a pass needs another look.
    fn change_terms(&mut self, change: impl FnOnce(&mut Watch)) {
        if self.baseline.is_some() && self.state != State::Decided {
            change(&mut self.watch);
            self.verdict = self.verdict.min(Verdict::Watching);
        }
    }
}
