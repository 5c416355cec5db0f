//! How many of the ready Pods that are next may go now, and what they wait for.

use super::Sequence;
use super::domains::{is_away, present};
use crate::account::Slot;
use crate::budget;
use crate::explain::{Cause, Explain, Hold};
use crate::inputs::NodeAccess;
use crate::remedy::Remedy;
use crate::traits::PodNaming;
use crate::world::ObjectName;

impl<'a> Sequence<'a> {
    /// Narrows the room that the budget leaves, and the hold if it leaves none, to the Pods whose turn it is.
    /// Those are the first of the ready ones in the mover's order.
    pub(crate) fn narrow(&self, (room, hold): (u32, Option<Hold>)) -> (u32, Option<Hold>) {
        match self.turn() {
            Ok(pods) => (room.min(pods), hold),
            Err(_) if hold.as_ref().is_some_and(|it| it.reason().is_of_group()) => (0, hold),
            // Lifting a rule is no advice while the rollout would wait for the same Pods without it.
            Err(own) if room == 0 && (!own.reason().blocks() || self.update_is_broken()) => {
                (0, hold)
            }
            Err(own) => (0, Some(own)),
        }
    }

    /// Why it is not the turn of this unready Pod. `chosen` is one that the same action takes already.
    ///
    /// Its domain need not be the one that was begun, whose ready Pods wait for it.
    pub(crate) fn before_unready(
        &self,
        slot: &Slot<'_>,
        chosen: Option<&Slot<'_>>,
    ) -> Option<Hold> {
        let others = || self.account.slots.iter().filter(|it| it.index != slot.index);
        let going = |it: &Slot<'_>| {
            it.awaited()
                || (it.announced && !slot.announced)
                || chosen.is_some_and(|chosen| chosen.index == it.index)
        };
        if let Some(selector) = self.selector.filter(|_| self.is_leader(slot)) {
            others().find(|it| going(it) || (it.is_candidate() && !self.is_leader(it)))?;
            let cause = Cause::LeaderDown { selector: selector.to_owned(), pod: slot.problem() };
            return Some(cause.about(self.pod(slot)).remedy(Remedy::RemoveUpdateLast));
        }
        self.label?;
        let domain = self.domain(slot);
        let elsewhere =
            others().any(|it| going(it) && (domain.is_none() || self.domain(it) != domain));
        elsewhere.then(|| budget::waiting(self.account))
    }

    fn update_is_broken(&self) -> bool {
        budget::broken_update(self.inputs, self.account).is_some()
    }

    fn turn(&self) -> Result<u32, Hold> {
        let Some(next) = self.label.or(self.selector).and_then(|_| self.next()) else {
            return Ok(u32::MAX);
        };
        if let Some((slot, label)) = self.unlabelled().zip(self.label) {
            let loading = self.inputs.facts.placement.nodes == NodeAccess::Loading;
            if loading || !self.inputs.recorded.rolling_back {
                return Err(self.without_label(slot, label));
            }
            // A rollback must not wait for a label. One Pod at a time is one domain at a time.
            return match self.worst(|_| true) {
                Some(_) => Err(budget::waiting(self.account).remedy(Remedy::RemoveUpdateBy)),
                None => Ok(1),
            };
        }
        let leader = self.selector.filter(|_| self.is_leader(next));
        let is_due = |slot: &Slot<'_>| self.rank(slot) == self.rank(next);
        // The lead may have moved to it since. It must neither be evicted again nor be taken for healthy.
        if let Some(slot) = self.pending().find(|slot| slot.announced && !is_due(slot)) {
            return Err(Cause::EvictionUnconfirmed.about(self.pod(slot)));
        }
        let hold = match (leader, self.label.zip(self.domain(next))) {
            (Some(selector), _) => self.before_leader(next, selector),
            (None, Some((label, domain))) => self.outside(label, domain),
            (None, None) => None,
        };
        let due = self.pending().filter(|slot| is_due(slot)).count();
        hold.map_or(Ok(u32::try_from(due).unwrap_or(u32::MAX)), Err)
    }

    fn without_label(&self, slot: &Slot<'_>, label: &str) -> Hold {
        let label = label.to_owned();
        match self.inputs.facts.placement.nodes {
            NodeAccess::Known => {
                let node = slot.pod.and_then(|pod| pod.node.clone());
                Cause::DomainLabelMissing { label, node }.about(self.pod(slot)).with_remedy()
            }
            NodeAccess::Loading => Cause::NodesLoading { label }.about(self.inputs.facts.object()),
            NodeAccess::Forbidden => {
                Cause::NodesForbidden { label }.about(self.inputs.facts.object()).with_remedy()
            }
        }
    }

    /// The hold while any other Pod than this leader is down.
    fn before_leader(&self, leader: &Slot<'_>, selector: &str) -> Option<Hold> {
        let slot = self.worst(|slot| slot.index != leader.index)?;
        if let Some(hold) = self.account.stranded_hold().filter(|_| slot.stranded) {
            return Some(or_lift(hold, Remedy::RemoveUpdateLast));
        }
        let cause = Cause::LeaderWaits {
            leader: leader.name.clone(),
            selector: selector.to_owned(),
            pod: slot.problem(),
        };
        Some(cause.about(self.pod(slot)).remedy(Remedy::RemoveUpdateLast))
    }

    /// The hold while a Pod is down that does not count for `domain`.
    fn outside(&self, label: &str, domain: &str) -> Option<Hold> {
        let slot = self.worst(|slot| self.domain(slot) != Some(domain))?;
        if let Some(hold) = self.account.stranded_hold().filter(|_| slot.stranded) {
            return Some(or_lift(hold, Remedy::RemoveUpdateBy));
        }
        // Our own evictions of ordinals are recorded, so this Pod was lost or fell ill.
        let ordinals = self.inputs.facts.traits.places == PodNaming::Ordinals;
        let found_in = present(self.inputs, slot).filter(|it| ordinals && *it != domain);
        let other = self.domain(slot).or(found_in);
        let pod = slot.problem();
        // The end of a domain is part of every rollout, and so is a replacement that cannot be placed yet.
        let expected = slot.ready() || other.map_or(!in_trouble(slot), |it| Some(it) == self.begun);
        let since = pod.since();
        let cause = Cause::DomainWaits {
            label: label.into(),
            domain: domain.into(),
            other: other.map(Box::from),
            expected,
            pod,
        };
        let remedy = if expected { Remedy::RemoveUpdateBy } else { Remedy::FixPodOrRemoveUpdateBy };
        Some(cause.about(self.pod(slot)).since(since).remedy(remedy))
    }

    /// Of the slots that are down and match, the one to name: stranded, then outside the domain that is being
    /// finished, then in trouble, then not ready.
    fn worst(&self, which: impl Fn(&Slot<'_>) -> bool) -> Option<&'a Slot<'a>> {
        let away = self.account.slots.iter().filter(|slot| is_away(slot) && which(slot));
        away.min_by_key(|slot| {
            (!slot.stranded, self.is_begun(slot), !in_trouble(slot), slot.ready())
        })
    }

    fn pod(&self, slot: &Slot<'_>) -> ObjectName {
        ObjectName::new("Pod", self.inputs.facts.namespace, &slot.name)
    }
}

/// A warning Event does not count: a probe fails in most healthy starts.
fn in_trouble(slot: &Slot<'_>) -> bool {
    slot.pod.is_some_and(|pod| pod.trouble.is_some())
}

/// Lifting a rule only helps if stranded Pods leave the pace room.
fn or_lift(hold: Hold, lift: Remedy) -> Hold {
    if hold.remedy == Some(Remedy::FixNodes) { hold.remedy(lift) } else { hold }
}
