//! Picks the one write of a reconcile. Those that lose are proposed again by the next.

use std::collections::BTreeMap;

use super::Action;
use crate::checkpoint::Checkpoint;

/// Why a write is proposed. The first in this list wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    /// The recorded routing has changed. Requests move before Pods do.
    NewRouting,
    /// `onFailure: RollBack` is due.
    Rollback,
    /// What the current phase or step needs.
    Transition,
    /// The rollback of a failure has not got through, so the batch is stopped before the next try.
    RepeatedRollback,
    /// The routes differ from the record. A repair that keeps failing must not keep a pause or a rollback out.
    RoutingRepair,
    /// A person has asked for the rejected revision again.
    Retry,
    /// The webhook's label is missing. From here on, the writes are housekeeping.
    Label,
    /// The plan's hash on the Rollout is stale.
    PlanHash,
    /// The checkpoint is behind the status.
    Checkpoint,
    /// The annotation that waived an earlier step is still there.
    ClearSkip,
}

/// What a [`Decision`](super::Decision) can ask for beside the status.
#[derive(Debug)]
pub(super) enum Write {
    Action(Action),
    Checkpoint(Box<Checkpoint>),
    ClearSkip,
}

/// The writes that a reconcile would like to make.
#[derive(Debug, Default)]
pub(super) struct Proposals(BTreeMap<Priority, Write>);

impl Proposals {
    pub(super) fn add(&mut self, priority: Priority, write: Write) {
        self.0.insert(priority, write);
    }

    /// The action that the current phase or step needs, even if another wins.
    pub(super) fn transition(&self) -> Option<&Action> {
        match self.0.get(&Priority::Transition)? {
            Write::Action(action) => Some(action),
            Write::Checkpoint(_) | Write::ClearSkip => None,
        }
    }

    pub(super) fn are_only_housekeeping(&self) -> bool {
        self.0.keys().all(|priority| *priority >= Priority::Label)
    }

    pub(super) fn into_winner(self) -> Option<Write> {
        self.0.into_values().next()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_priority_decides_and_not_the_order_of_proposing() {
        for first in 0..3 {
            let mut all = [
                (Priority::Label, Action::Label),
                (Priority::Rollback, Action::RollBack(None)),
                (Priority::Transition, Action::Hold),
            ];
            all.rotate_left(first);
            let mut proposals = Proposals::default();
            for (priority, action) in all {
                proposals.add(priority, Write::Action(action));
            }
            assert!(matches!(proposals.into_winner(), Some(Write::Action(Action::RollBack(_)))));
        }
    }
}
