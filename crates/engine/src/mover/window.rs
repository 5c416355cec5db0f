//! Runs a Deployment's batch through its own controller, by widening `maxUnavailable`.
//!
//! `minReadySeconds` is so high that no new Pod ever counts as available. With a `maxUnavailable` of `w`, the
//! window, the Deployment controller therefore stops at `replicas - w` old Pods and `w + maxSurge` new ones.
//!
//! That controller never moves a Pod back, so surplus and superseded Pods are reverted by scaling ReplicaSets.

use super::replica_sets::{Bounds, DeploymentSizes, ReplicaSet, ReplicaSetWrite};
use crate::quantity::IntOrPercent;

/// The input for moving a Deployment's window.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    /// The live `maxUnavailable` in Pods.
    pub open: u32,
    /// The ReplicaSets, with bounds and availability by the user's own settings.
    pub sizes: DeploymentSizes,
}

/// A write of this mover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WindowWrite {
    /// Set the Deployment's `maxUnavailable`.
    MaxUnavailable(IntOrPercent),
    /// Scale a ReplicaSet.
    Scale(ReplicaSetWrite),
}

/// How many new Pods the Deployment controller brings up for a batch of `target`.
pub fn with_surge(target: u32, bounds: Bounds, replicas: u32) -> u32 {
    target.max(narrowest(bounds)).saturating_add(bounds.surge).min(replicas)
}

/// Kubernetes does not allow `maxSurge` and `maxUnavailable` to be both zero.
fn narrowest(bounds: Bounds) -> u32 {
    u32::from(bounds.surge == 0)
}

impl Window {
    /// The next write towards the target; `None` while it is the Deployment controller's or the Pods' turn.
    pub fn next(&self) -> Option<WindowWrite> {
        if self.sizes.replicas == 0 {
            return None;
        }
        let wanted = self.wanted().max(narrowest(self.sizes.bounds));
        if wanted != self.open {
            return Some(WindowWrite::MaxUnavailable(self.encode(wanted)));
        }
        let write = if self.sizes.scaled() { self.finish_scaling() } else { self.revert() };
        write.map(WindowWrite::Scale)
    }

    /// The same Deployment with a target that allows no further new Pod.
    pub fn contained(&self) -> Self {
        let mut contained = self.clone();
        let reached = self.sizes.new_size().saturating_sub(self.sizes.bounds.surge);
        contained.sizes.target = self.sizes.target.min(reached);
        contained
    }

    /// Whether superseded Pods have to stay, because the window cannot narrow to make room for stable ones.
    pub fn is_too_narrow_to_revert(&self) -> bool {
        let new = self.sizes.new_size().max(self.with_surge(self.sizes.target));
        new == self.with_surge(0) && new < self.sizes.replicas
    }

    fn with_surge(&self, target: u32) -> u32 {
        with_surge(target, self.sizes.bounds, self.sizes.replicas)
    }

    fn wanted(&self) -> u32 {
        let sizes = &self.sizes;
        if self.stable().is_some() && sizes.superseded().next().is_some() {
            // Otherwise the Deployment controller removes each added stable Pod before it is ready.
            return 0;
        }
        let used = self.open.min(sizes.replicas.saturating_sub(sizes.old_size()));
        let available = sizes.new.as_ref().map_or(0, ReplicaSet::staying_available);
        let safe =
            if sizes.paused { 0 } else { available.saturating_add(sizes.bounds.unavailable) };
        used.max(safe).min(sizes.target)
    }

    /// Prefers a percentage. Scaling bypasses the webhook, and after a scale-down a number would let the
    /// Deployment controller remove a larger share of the old Pods at once.
    fn encode(&self, pods: u32) -> IntOrPercent {
        let replicas = self.sizes.replicas;
        let percent = IntOrPercent::Percent(pods.saturating_mul(100).div_ceil(replicas));
        if pods > narrowest(self.sizes.bounds) && percent.of_rounded_down(replicas) == pods {
            percent
        } else {
            IntOrPercent::Int(pods)
        }
    }

    /// If the only ReplicaSet with Pods happens to have the new size already, the Deployment controller never
    /// updates its `desired-replicas`, and stops rolling.
    fn finish_scaling(&self) -> Option<ReplicaSetWrite> {
        let sizes = &self.sizes;
        let only =
            sizes.sets().find(|set| set.size == sizes.replicas && set.size == sizes.pods())?;
        Some(scale(only, only.size))
    }

    /// The stable ReplicaSet, once Pods may go back to it. The batch comes first, and replaces superseded
    /// Pods as it grows.
    fn stable(&self) -> Option<&ReplicaSet> {
        let sizes = &self.sizes;
        sizes
            .revert_to()
            .filter(|_| !sizes.paused && sizes.new_size() >= self.with_surge(sizes.target))
    }

    /// Swaps surplus and superseded Pods for stable ones. The stable ReplicaSet has to grow first, because the
    /// Deployment controller fills any gap below `replicas + maxSurge` with new Pods. It grows only by as many
    /// as the next write can remove.
    fn revert(&self) -> Option<ReplicaSetWrite> {
        let sizes = &self.sizes;
        let (stable, new, approved) = (self.stable()?, sizes.new.as_ref()?, sizes.approved?);
        let kept = new.size.min(self.with_surge(approved));
        let spare = sizes.available().saturating_sub(sizes.least());
        let excess = sizes.pods().saturating_sub(sizes.most());

        let unwanted =
            sizes.superseded().map(|set| (set, set.size)).chain([(new, new.size - kept)]);
        let mut removable = 0;
        for (set, pods) in unwanted {
            let pods = pods.min(set.unavailable().saturating_add(spare));
            let gap_is_filled = set.name == new.name || new.size < sizes.replicas;
            let remove = if gap_is_filled { pods.min(excess) } else { pods };
            if remove > 0 {
                return Some(scale(set, set.size - remove));
            }
            removable = removable.max(pods);
        }

        let wanted = if kept < sizes.replicas {
            sizes.most() - kept
        } else {
            sizes.replicas.saturating_sub(approved)
        };
        let outside_window =
            sizes.replicas.saturating_sub(self.open).saturating_sub(sizes.old_size());
        let room = sizes.most().saturating_add(removable).saturating_sub(sizes.pods());
        let add = wanted.saturating_sub(stable.size).min(outside_window).min(room);
        (add > 0).then(|| scale(stable, stable.size + add))
    }
}

fn scale(set: &ReplicaSet, size: u32) -> ReplicaSetWrite {
    ReplicaSetWrite::Size { name: set.name.clone(), size }
}

#[cfg(test)]
mod tests {
    use super::*;
    use IntOrPercent::{Int, Percent};

    /// A batch of half the Pods, with `available` new ones, after the Deployment controller has used `open`.
    fn half(replicas: u32, (surge, unavailable): (u32, u32), open: u32, available: u32) -> Window {
        let set = |name: &str, size, available| ReplicaSet {
            name: name.to_owned(),
            size,
            available,
            sized_for: replicas,
            ..ReplicaSet::default()
        };
        let sizes = DeploymentSizes {
            replicas,
            target: replicas / 2,
            approved: Some(replicas / 2),
            bounds: Bounds { surge, unavailable },
            paused: false,
            new: Some(set("new", open + surge, available)),
            old: vec![set("stable", replicas - open, replicas - open)],
            stable: Some("stable".to_owned()),
        };
        Window { open, sizes }
    }

    #[test]
    fn the_window_stays_the_users_max_unavailable_ahead_of_the_available_pods() {
        for (window, expect) in [
            (half(20, (5, 2), 0, 0), Some(Percent(10))),
            (half(20, (5, 2), 2, 0), None),
            (half(20, (5, 2), 2, 3), Some(Percent(25))),
            (half(20, (5, 2), 9, 14), Some(Percent(50))),
            (half(20, (5, 2), 9, 1), None),
            (half(20, (5, 0), 0, 0), None),
            (half(20, (0, 1), 1, 0), None),
            (half(20, (0, 1), 15, 15), Some(Percent(50))),
            (half(1000, (0, 7), 1, 0), Some(Int(7))),
        ] {
            assert_eq!(window.next(), expect.map(WindowWrite::MaxUnavailable), "{window:?}");
        }
    }

    #[test]
    fn a_pause_narrows_the_window_to_the_pods_that_have_moved() {
        let mut window = Window { open: 8, ..half(20, (5, 2), 3, 8) };
        window.sizes.paused = true;
        assert_eq!(window.next(), Some(WindowWrite::MaxUnavailable(Percent(15))));
    }

    #[test]
    fn stable_pods_are_added_before_surplus_ones_are_removed() {
        let write = |name: &str, size| {
            Some(WindowWrite::Scale(ReplicaSetWrite::Size { name: name.to_owned(), size }))
        };
        let mut window = Window { open: 10, ..half(20, (1, 2), 16, 17) };
        assert_eq!(window.next(), write("stable", 7));
        window.sizes.old[0].size = 7;
        assert_eq!(window.next(), write("new", 14));
        window.sizes.new.as_mut().unwrap().size = 14;
        assert_eq!(window.next(), None, "the added Pods are not available yet");
    }
}
