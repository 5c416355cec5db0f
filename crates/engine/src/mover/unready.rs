//! Which unready Pods of an old revision may go.
//!
//! Taking one is not free: it may be about to recover, and its successor may not come up. So it goes only once
//! it has stayed down, and within the pace. Only a Pod that nobody expects back goes at once.

use super::MoveContext;
use crate::account::Slot;
use crate::budget;
use crate::explain::{Cause, Explain, Hold, PodProblem};
use crate::health::lastingly_down_at;
use crate::inputs::Inputs;
use crate::stranded::is_stranded;
use crate::world::{ObjectName, Pod, PodManagement, PodPhase, PodState, Refusal, UnhealthyPods};

/// What may be done about an unready Pod at an old revision.
pub(super) enum Unready {
    Evict,
    Delete,
    Held(Hold),
}

/// Judges the unready Pods of one action, in their order. What holds for all of them is worked out once, as
/// there may be thousands.
pub(super) struct UnreadyPods<'a> {
    context: MoveContext<'a>,
    broken_update: Option<Hold>,
    /// Under OrderedReady, the lowest of them. No Pod above it would come back.
    lowest: Option<&'a Slot<'a>>,
    /// How many more may go within the pace.
    room: u32,
    /// Why no more; worked out when it is first needed.
    no_room: Option<Hold>,
}

impl<'a> UnreadyPods<'a> {
    pub(super) fn new(context: &MoveContext<'a>) -> Self {
        let MoveContext { inputs, account, .. } = *context;
        let ordered = inputs.facts.workload.management == PodManagement::OrderedReady;
        let lowest = account.slots.iter().find(|slot| ordered && is_unready(slot));
        let going = account.count(|slot| {
            let locked_out = slot.pod.is_none() && lowest.is_some_and(|it| it.index < slot.index);
            (slot.awaited() && !locked_out) || (slot.announced && slot.ready())
        });
        let pace = account.pace.pods;
        // In an outage, one Pod has to show that the new revision helps.
        let room = if account.good() == 0 && account.count(Slot::down) > pace {
            let unplaced =
                |slot: &Slot<'_>| slot.stranded && slot.updated().is_some() && !slot.on_lost_node();
            u32::from(going + account.count(unplaced) == 0)
        } else {
            pace.saturating_sub(going + account.stranded())
        };
        let broken_update = budget::broken_update(inputs, account);
        Self { context: *context, broken_update, lowest, room, no_room: None }
    }

    /// Counts Pods that the workload's controller is about to take.
    pub(super) fn beside(self, opened: u32) -> Self {
        Self { room: self.room.saturating_sub(opened), ..self }
    }

    pub(super) fn has_room(&self) -> bool {
        self.room > 0
    }

    /// Whether nobody expects the Pod back, so that neither the pace nor the order holds it.
    pub(super) fn is_free(&self, pod: &Pod) -> bool {
        let never_ran = pod.phase == PodPhase::Pending && pod.trouble.is_some();
        let fails = pod.trouble.is_some() || !pod.was_ready || self.has_stayed_down(pod);
        never_ran
            || pod.phase == PodPhase::Finished
            || is_stranded(pod, self.context.now)
            || (self.is_abandoned(pod) && fails)
    }

    /// The verdict on the next Pod. One that may go uses up room.
    pub(super) fn judge(&mut self, pod: &Pod) -> Unready {
        let inputs = self.context.inputs;
        // A Pod in no trouble may recover where it is; where others don't come up it would not.
        if let Some(hold) = self.broken_update.as_ref().filter(|_| pod.trouble.is_none()) {
            return Unready::Held(hold.clone());
        }
        if let Err(hold) = self.admit(pod) {
            return Unready::Held(hold);
        }
        match (budget::unready_may_go(inputs, pod), inputs.limits.unhealthy_pods) {
            (Ok(()), UnhealthyPods::Replace) if refused_by_budget(inputs, pod) => Unready::Delete,
            (Ok(()), _) => Unready::Evict,
            (Err(_), UnhealthyPods::Replace) => Unready::Delete,
            (Err(hold), UnhealthyPods::Report) => Unready::Held(hold),
        }
    }

    /// Gives the Pod room within the pace, or says why it has to wait.
    pub(super) fn admit(&mut self, pod: &Pod) -> Result<(), Hold> {
        let MoveContext { inputs, account, .. } = self.context;
        if self.is_free(pod) {
            self.room = self.room.saturating_sub(u32::from(!is_stranded(pod, self.context.now)));
            return Ok(());
        }
        let (group, rolling_back) = (&inputs.facts.placement.group, inputs.recorded.rolling_back);
        if let Some(hold) =
            group.as_ref().and_then(|it| it.out_of_turn(inputs.facts.object(), rolling_back))
        {
            return Err(hold);
        }
        if !self.is_abandoned(pod) && !self.has_stayed_down(pod) {
            let object = ObjectName::new("Pod", inputs.facts.namespace, &pod.name);
            return Err(Cause::MayRecover { pod: PodProblem::of(pod) }.about(object));
        }
        if let Some(lowest) = self.lowest.filter(|it| it.ordinal < pod.ordinal) {
            return Err(budget::lower_pod(account, lowest));
        }
        if self.room == 0 {
            return Err(self.no_room.get_or_insert_with(|| budget::waiting(account)).clone());
        }
        self.room -= 1;
        Ok(())
    }

    fn is_abandoned(&self, pod: &Pod) -> bool {
        let recorded = &self.context.inputs.recorded;
        let finished = recorded.finished_revision;
        recorded.rolling_back || (!finished.is_empty() && pod.revision != finished)
    }

    fn has_stayed_down(&self, pod: &Pod) -> bool {
        lastingly_down_at(pod).is_some_and(|at| at <= self.context.now)
    }
}

/// Whether the slot has an unready Pod at an old revision that is worth moving.
pub(super) fn is_unready(slot: &Slot<'_>) -> bool {
    slot.state == PodState::OldUnready && !slot.ready() && !slot.passed_over
}

pub(super) fn refused_by_budget(inputs: &Inputs<'_>, pod: &Pod) -> bool {
    let refusal = inputs.facts.outcome.refused.get(&pod.uid);
    matches!(refusal, Some(Refusal::Budget(_) | Refusal::AmbiguousBudget(_)))
}
