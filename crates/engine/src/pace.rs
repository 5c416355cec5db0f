//! The pace: how many Pods of a workload may be down at once.

use crate::inputs::Inputs;
use crate::remedy::Remedy;
use crate::traits::KindTraits;
use crate::world::{Budget, PodManagement};

/// The tightest of a workload's limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pace {
    /// At least one.
    pub(crate) pods: u32,
    /// The way out when stranded Pods use it up.
    pub(crate) remedy: Remedy,
}

impl Pace {
    pub(crate) fn of(inputs: &Inputs<'_>) -> Self {
        let Inputs { facts, limits, .. } = inputs;
        if facts.workload.management == PodManagement::OrderedReady {
            return Self { pods: 1, remedy: Remedy::FixNodes };
        }
        let unbudgeted = facts.budgets.is_empty().then_some(limits.unbudgeted);
        let own = [limits.max_unavailable, limits.most, unbudgeted].into_iter().flatten().min();
        let pods = pods(facts.budgets, own);
        let remedy = if own != Some(pods) {
            Remedy::FixNodesOrWidenBudget
        } else if facts.traits == KindTraits::STATEFUL_SET {
            Remedy::FixNodesOrRaiseLimit
        } else {
            Remedy::FixNodesOrRaiseMaxUnavailable
        };
        Self { pods, remedy }
    }
}

/// How many Pods may be down under these budgets and a `limit` beside them; at least one.
pub fn pods(budgets: &[Budget], limit: Option<u32>) -> u32 {
    let budgets = budgets.iter().map(|it| it.expected.saturating_sub(it.desired_healthy));
    budgets.chain(limit).min().unwrap_or(1).max(1)
}
