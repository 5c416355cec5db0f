//! Steps in which a bad version could hide. Their Pods are ready at minute 1.

use std::ops::Range;

use engine::analysis::{
    BASELINE_PODS, Baseline, Period, Pod, Routing, Step, Traffic, Verdict, judge,
};
use fastrand::Rng;

use crate::checks;
use crate::fleet::time;
use crate::random::{between, pick};
use crate::service::{LAST_MINUTE, Service, State, Version};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hazard {
    Restarts,
    UnequalShares,
    LonePod,
    RenamedLabel,
    ServesNothing,
    FourTimes,
}

impl Hazard {
    pub(crate) const ALL: [(Self, &str); 6] = [
        (Self::Restarts, "restarts"),
        (Self::UnequalShares, "unequal shares"),
        (Self::LonePod, "a lone Pod"),
        (Self::RenamedLabel, "a renamed label"),
        (Self::ServesNothing, "a version that serves nothing"),
        (Self::FourTimes, "the same bad version four times"),
    ];

    /// How the step ends. Of four launches of a bad version, this is the one that got furthest.
    pub(crate) fn play(self, seed: u64, is_bad: bool) -> Verdict {
        let rng = &mut Rng::with_seed(seed);
        let mut launch = Launch::new(rng, self, is_bad);
        let mut furthest = Verdict::Failed;
        for _ in 0..if self == Self::FourTimes { 3 } else { 0 } {
            if is_bad {
                furthest = furthest.max(launch.judge(rng));
            }
            launch.roll_back(rng);
        }
        furthest.max(launch.judge(rng))
    }

    fn bad_version(self, rng: &mut Rng) -> Version {
        let failing = Version { errors: between(rng, 0.02, 0.5), ..Version::default() };
        match (self, rng.u8(..3)) {
            (Self::RenamedLabel, _) => Version { renames: true, ..failing },
            (Self::ServesNothing, _) => Version { hangs: true, ..Version::default() },
            (_, 0) => failing,
            (_, 1) => Version { more_latency: 1.0, ..Version::default() },
            _ => Version { more_cpu_per_request: 2.0, ..Version::default() },
        }
    }
}

struct Launch {
    service: Service,
    version: Version,
    size: usize,
    updated: usize,
    keeps_names: bool,
    /// The updated Pods' percentage of the requests, if they are routed.
    weight: Option<u8>,
    /// The minutes in which the updated Pods restart.
    restarts: Vec<i64>,
    /// The version of earlier launches, and the minutes in which it ran.
    rejected: (Version, Vec<Range<i64>>),
}

impl Launch {
    fn new(rng: &mut Rng, hazard: Hazard, is_bad: bool) -> Self {
        let size = if hazard == Hazard::LonePod { 1 } else { pick(rng, [3, 5, 10, 20]) };
        let updated = (size * pick(rng, [0, 10, 25, 50]) / 100).max(1);
        let weight = 100.0 * updated as f64 / size as f64 * 4_f64.powf(between(rng, -1.0, 1.0));
        let (bad, every) = (hazard.bad_version(rng), pick(rng, [2, 4, 6, 8]));
        let restarts =
            (1..=LAST_MINUTE).step_by(every).skip(1).filter(|_| hazard == Hazard::Restarts);
        Self {
            service: Service::new(rng),
            version: if is_bad {
                bad
            } else {
                Version { renames: bad.renames, ..Version::default() }
            },
            size,
            updated,
            keeps_names: hazard == Hazard::FourTimes || rng.bool(),
            weight: (hazard == Hazard::UnequalShares).then_some(weight.clamp(1.0, 80.0) as u8),
            restarts: restarts.take(if is_bad { usize::MAX } else { 1 }).collect(),
            rejected: (bad, Vec::new()),
        }
    }

    /// Moves a launch of the bad version into the past.
    fn roll_back(&mut self, rng: &mut Rng) {
        let (ran, waited) = (rng.i64(7..=20), rng.i64(1..=5));
        self.rejected.1.push(0..ran);
        for minutes in &mut self.rejected.1 {
            *minutes = minutes.start - ran - waited..minutes.end - ran - waited;
        }
    }

    /// The first verdict that ends the step, or else the last.
    fn judge(&self, rng: &mut Rng) -> Verdict {
        let mut pods = Vec::new();
        for index in 0..self.size {
            let (old, new) = (old_name(index), self.name(index));
            let mut reports = self.service.reports(rng, |minute| self.state(index, minute));
            if old != new {
                pods.push((new, reports.split_off(&0)));
            }
            pods.push((old, reports));
        }
        let (spec, answers) = checks::answered(&pods);
        let at = |minute| judge(&spec, &self.step(minute), &answers, time(minute)).verdict();
        let ends = |it: &Verdict| *it == Verdict::Failed || it.lets_step_end();
        (1..LAST_MINUTE).map(at).find(ends).unwrap_or_else(|| at(LAST_MINUTE))
    }

    fn name(&self, index: usize) -> String {
        if index < self.updated && !self.keeps_names {
            format!("new-{index}")
        } else {
            old_name(index)
        }
    }

    fn last_restart(&self, minute: i64) -> Option<i64> {
        self.restarts.iter().copied().rfind(|at| *at <= minute)
    }

    fn state(&self, index: usize, minute: i64) -> Option<State> {
        let is_replaced = index < self.updated;
        let load = self.weight.filter(|_| minute > 0).map_or(1.0, |weight| {
            let (percent, pods) = if is_replaced {
                (weight, self.updated)
            } else {
                (100 - weight, self.size - self.updated)
            };
            f64::from(percent) / 100.0 * self.size as f64 / pods as f64
        });
        let stable = State { version: Version::default(), load, age: 1000, has_restarted: false };
        let ((rejected, minutes), restart) = (&self.rejected, self.last_restart(minute));
        match minute {
            _ if !is_replaced => Some(stable),
            ..0 if minutes.iter().any(|it| it.contains(&minute)) => {
                Some(State { version: *rejected, ..stable })
            }
            ..0 => Some(stable),
            0 => None,
            1.. => Some(State {
                version: self.version,
                load,
                age: minute - restart.unwrap_or(1),
                has_restarted: restart.is_some(),
            }),
        }
    }

    fn step(&self, minute: i64) -> Step {
        let (restart, reached_at) = (self.last_restart(minute), Some(time(1)));
        let pod = |index| {
            let updated = index < self.updated;
            Pod {
                name: self.name(index),
                updated,
                ready_since: Some(time(if updated { restart.unwrap_or(1) } else { -1000 })),
                first_ready: reached_at.filter(|_| updated && restart.is_some()),
            }
        };
        let period = |it: &Range<i64>| Period { from: time(it.start), until: time(it.end) };
        let before = (0..self.size).take(BASELINE_PODS).map(old_name).collect();
        Step {
            started_at: time(0),
            reached_at,
            pods: (0..self.size).map(pod).collect(),
            traffic: self
                .weight
                .map(|it| Traffic { routing: Routing::Weighted(it), since: reached_at }),
            rejected: self.rejected.1.iter().map(period).collect(),
            baseline: Some(Baseline { pods: before, compared: Vec::new() }),
            ..Step::default()
        }
    }
}

fn old_name(index: usize) -> String {
    format!("pod-{index}")
}
