//! Zones and leaders, and the promises about them. Those are checked at the Eviction API against what really
//! happened, not against what the operator saw or recorded.

use std::collections::{BTreeMap, BTreeSet};

use engine::inputs::{Placement, UpdateRules};
use engine::quantity::IntOrPercent;
use engine::world::{Pod, Uid};
use proptest::prelude::*;

use super::Kubernetes;

/// Which annotations a rollout has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Annotations {
    pub(crate) limit: Option<u32>,
    pub(crate) zones: bool,
    pub(crate) leaders: bool,
}

impl Annotations {
    pub(crate) fn any() -> impl Strategy<Value = Self> {
        (prop::option::of(1..4u32), prop::bool::weighted(0.7), any::<bool>())
            .prop_map(|(limit, zones, leaders)| Self { limit, zones, leaders })
    }

    pub(crate) fn rules(self) -> UpdateRules {
        UpdateRules {
            max_unavailable: self.limit.map(IntOrPercent::Int),
            update_by: self.zones.then(|| "zone".into()),
            update_last: self.leaders.then(|| "role=primary".into()),
            invalid: None,
        }
    }
}

/// Node `n0` is in zone `a`, `n1` in `b`, `n2` in `c`, `n3` in `a` again.
pub(crate) fn zone(pod: &Pod) -> Option<&'static str> {
    let node: usize = pod.node.as_ref()?[1..].parse().expect("nNUMBER");
    Some(["a", "b", "c"][node % 3])
}

/// Each scheduled Pod in the zone of its Node, and no leader.
pub(crate) fn placed(pods: &[Pod]) -> Placement {
    let domains = pods.iter().filter_map(|pod| Some((pod.uid.clone(), zone(pod)?.to_owned())));
    Placement { domains: domains.collect(), ..Placement::default() }
}

/// What the cluster knows of zones and leaders.
#[derive(Clone, Debug, Default)]
pub(crate) struct Zones {
    pub(crate) annotations: Annotations,
    pub(crate) leaders: BTreeSet<Uid>,
    /// How many Nodes further a StatefulSet's new Pod is scheduled.
    pub(crate) drift: u32,
    /// Whether evictions are checked. That needs caches that do not lag, and a size that does not change.
    pub(crate) checked: bool,
    /// The zones of the ready Pods that were evicted while checked; `*` for a leader.
    pub(crate) evicted: Vec<&'static str>,
    /// By ordinal, the zone where a Pod was last ready.
    ran: BTreeMap<u32, &'static str>,
    update_revision: String,
}

impl Kubernetes {
    pub(crate) fn placement(&self) -> Placement {
        Placement { leaders: self.zones.leaders.clone(), ..placed(&self.pods) }
    }

    /// The nth Pod takes the lead, if it is ready.
    pub(crate) fn lead(&mut self, nth: usize) {
        if let Some(pod) = self.pods.get(nth).filter(|pod| is_up(pod)) {
            self.zones.leaders = [pod.uid.clone()].into();
        }
    }

    pub(super) fn note_zones(&mut self, update_revision: &str) {
        update_revision.clone_into(&mut self.zones.update_revision);
        let up = self.pods.iter().filter(|pod| is_up(pod));
        self.zones.ran.extend(up.filter_map(|pod| Some((pod.ordinal, zone(pod)?))));
    }

    /// Panics if the eviction of the nth Pod breaks a promise.
    pub(super) fn check_eviction(&mut self, nth: usize) {
        let Zones { annotations, leaders, ran, update_revision, checked, .. } = &self.zones;
        let victim = &self.pods[nth];
        if !checked || !is_up(victim) {
            return;
        }
        let (name, here) = (&victim.name, zone(victim).expect("a ready Pod has a Node"));
        let is_down = |ordinal: u32| !self.pods.iter().any(|it| it.ordinal == ordinal && is_up(it));
        let down: Vec<_> = ran.iter().filter(|(ordinal, _)| is_down(**ordinal)).collect();
        let most = annotations.limit.unwrap_or(u32::MAX) as usize;
        assert!(down.len() < most, "{name} goes while {down:?} are down");
        if annotations.zones {
            assert!(
                down.iter().all(|(_, it)| **it == here),
                "{name} of {here} goes beside {down:?}"
            );
        }
        let leads = annotations.leaders && leaders.contains(&victim.uid);
        if leads {
            assert!(down.is_empty(), "the leader {name} goes while {down:?} are down");
            let old = |it: &&Pod| it.revision != *update_revision && !leaders.contains(&it.uid);
            assert_eq!(self.pods.iter().find(old), None, "the leader {name} is not the last");
        }
        self.zones.evicted.push(if leads { "*" } else { here });
    }
}

fn is_up(pod: &Pod) -> bool {
    pod.ready_since.is_some() && pod.deletion.is_none()
}
