//! Where the time of a release went.
//!
//! A workload has room for a number of Pods on their way. The first so many have room from the start, and
//! each further Pod from the moment an earlier one is ready. From there to its own readiness, a Pod's
//! time is cut into phases.

use super::audit::Request;
use super::case::{Case, Workload};
use super::manifests::owner;
use super::timeline::{Level, Life, Timeline};
use std::collections::BTreeMap;

/// Seconds of one Pod, or their mean.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Phases {
    /// There is room, but the budget's status allows no disruption yet.
    pub(super) budget: f64,
    /// The rest of the time until the eviction is sent, the Pod deleted or the ReplicaSet resized.
    pub(super) waiting: f64,
    /// From the first eviction sent until the Pod is seen to stop.
    pub(super) evicting: f64,
    pub(super) stopping: f64,
    /// Until the workload's controller has created the new Pod.
    pub(super) creating: f64,
    pub(super) starting: f64,
}

impl Phases {
    /// The mean over the Pods that were replaced by `revision`, in a release that began at `start`.
    pub(super) fn mean(
        case: Case,
        timeline: &Timeline,
        requests: &[Request],
        revision: u32,
        start: f64,
    ) -> Self {
        let mut workloads: BTreeMap<&str, Vec<&Life>> = BTreeMap::new();
        for pod in timeline.of(revision) {
            workloads.entry(owner(&pod.name)).or_default().push(pod);
        }
        let old = timeline.of(revision - 1).map(|pod| (pod.name.as_str(), pod)).collect();
        // In reverse, so that a Pod's first eviction stays.
        let evictions = requests.iter().rev().filter(|request| request.is_eviction());
        let evicted = evictions.map(|request| (request.name.as_str(), request.sent)).collect();
        let mut each = Vec::new();
        for (workload, new) in workloads {
            let own = |level: &&Level| owner(&level.name) == workload;
            let mut paths = match case.workload {
                Workload::StatefulSet => replacements(&new, &old, &evicted),
                Workload::Deployment => {
                    let sizes = timeline.sizes.get(&revision).into_iter().flatten();
                    additions(new, &sizes.filter(own).collect::<Vec<_>>())
                }
            };
            paths.sort_by(|a, b| a.asked.total_cmp(&b.asked));
            let mut rooms = vec![start; case.room()];
            rooms.extend(paths.iter().map(|path| path.ready));
            rooms.sort_by(f64::total_cmp);
            let allowed: Vec<&Level> = timeline.allowed.iter().filter(own).collect();
            each.extend(paths.iter().zip(rooms).map(|(path, room)| path.cut(room, &allowed)));
        }
        let mean =
            |phase: fn(&Self) -> f64| each.iter().map(phase).sum::<f64>() / each.len() as f64;
        Self {
            budget: mean(|it| it.budget),
            waiting: mean(|it| it.waiting),
            evicting: mean(|it| it.evicting),
            stopping: mean(|it| it.stopping),
            creating: mean(|it| it.creating),
            starting: mean(|it| it.starting),
        }
    }

    pub(super) fn in_order(self) -> [f64; 6] {
        [self.budget, self.waiting, self.evicting, self.stopping, self.creating, self.starting]
    }
}

/// The moments on the way to one new Pod, in order.
struct Path {
    asked: f64,
    stopping: f64,
    gone: f64,
    created: f64,
    ready: f64,
}

impl Path {
    fn cut(&self, room: f64, allowed: &[&Level]) -> Phases {
        // The operator's watch may have seen the room before ours.
        let room = room.min(self.asked);
        let budget = time_at_zero(allowed, room, self.asked);
        Phases {
            budget,
            waiting: (self.asked - room - budget).max(0.0),
            evicting: self.stopping - self.asked,
            stopping: self.gone - self.stopping,
            creating: self.created - self.gone,
            starting: self.ready - self.created,
        }
    }
}

/// A StatefulSet's new Pod follows the old one of its name.
fn replacements(
    new: &[&Life],
    old: &BTreeMap<&str, &Life>,
    evicted: &BTreeMap<&str, f64>,
) -> Vec<Path> {
    let path = |new: &&Life| {
        let old = old.get(new.name.as_str())?;
        let stopping = old.stopping?;
        let asked = evicted.get(new.name.as_str()).map_or(stopping, |sent| sent.min(stopping));
        Some(Path { asked, stopping, gone: old.gone?, created: new.created, ready: new.ready? })
    };
    new.iter().filter_map(path).collect()
}

/// A Deployment's nth new Pod is asked for when its ReplicaSet gets that size, and waits for no old one.
fn additions(mut new: Vec<&Life>, sizes: &[&Level]) -> Vec<Path> {
    new.sort_by(|a, b| a.created.total_cmp(&b.created));
    let path = |(new, number): (&&Life, u64)| {
        let asked = sizes.iter().find(|size| size.value >= number)?.at.min(new.created);
        Some(Path { asked, stopping: asked, gone: asked, created: new.created, ready: new.ready? })
    };
    new.iter().zip(1..).filter_map(path).collect()
}

/// For how long between `from` and `to` the value was 0.
fn time_at_zero(levels: &[&Level], from: f64, to: f64) -> f64 {
    let ends = levels.iter().skip(1).map(|next| next.at).chain([to]);
    let zeros = levels.iter().zip(ends).filter(|(level, _)| level.value == 0);
    zeros.fold(0.0, |sum, (level, end)| sum + (end.min(to) - level.at.max(from)).max(0.0))
}

#[cfg(test)]
mod tests {
    use super::super::case::{Bound, Driver};
    use super::*;

    fn one_at_a_time(workload: Workload) -> Case {
        Case { bound: Bound::One, ..Case::new(workload, Driver::Rollout) }
    }

    fn levels(name: &str, levels: &[(f64, u64)]) -> Vec<Level> {
        levels.iter().map(|&(at, value)| Level { at, name: name.to_owned(), value }).collect()
    }

    #[test]
    fn the_wait_for_the_budgets_status_and_a_refused_eviction_are_not_waiting() {
        let mut timeline = Timeline::of_replacements(&[
            ("web0-1", [1.0, 2.0, 4.0, 10.0]),
            ("web0-0", [20.0, 21.0, 23.0, 29.0]),
        ]);
        timeline.allowed = levels("web0", &[(0.0, 1), (1.0, 0), (11.0, 1), (20.0, 0)]);
        timeline.allowed.extend(levels("web1", &[(0.0, 0)]));
        let evictions = [(0.0, "web0-1"), (15.0, "web0-0"), (19.0, "web0-0")]
            .map(|(sent, pod)| Request::at(sent, "create", "pods/eviction", pod));
        let mean =
            Phases::mean(one_at_a_time(Workload::StatefulSet), &timeline, &evictions, 1, 1.0);
        let expected = Phases {
            budget: 0.5,
            waiting: 2.0,
            evicting: 3.0,
            stopping: 1.0,
            creating: 2.0,
            starting: 6.0,
        };
        assert_eq!(mean, expected);
    }

    #[test]
    fn a_deployment_waits_from_a_ready_pod_until_the_resize() {
        let mut timeline = Timeline::of_replacements(&[
            ("web0-x-c", [1.0, 2.0, 1.0, 3.0]),
            ("web0-x-b", [4.0, 5.0, 1.0, 4.0]),
            ("web0-x-a", [9.0, 9.0, 12.0, 13.0]),
        ]);
        timeline.sizes.insert(1, levels("web0-x", &[(1.0, 2), (5.0, 2), (9.0, 3)]));
        let mean = Phases::mean(one_at_a_time(Workload::Deployment), &timeline, &[], 1, 1.0);
        assert_eq!(
            mean,
            Phases { waiting: 2.0, creating: 1.0, starting: 2.0, ..Phases::default() }
        );
    }
}
