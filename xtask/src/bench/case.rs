//! One thing to measure: which Pods, within which bounds, released by whom.

use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Workload {
    Deployment,
    StatefulSet,
}

/// Who replaces the Pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Driver {
    /// Kubernetes' own controller.
    Native,
    /// A Rollout of one step.
    Rollout,
    /// The same with the gate `MinReadySecondsStrategy`.
    MinReady,
    StatefulsetRollout,
}

/// How many Pods of a workload may be down. A Deployment may surge by as many.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Bound {
    Quarter,
    One,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Case {
    pub(super) workload: Workload,
    pub(super) driver: Driver,
    /// How many workloads are released at the same time.
    pub(super) workloads: usize,
    /// Of each workload.
    pub(super) replicas: usize,
    pub(super) bound: Bound,
    pub(super) start_seconds: u32,
    /// Whether `sluice rehearse` plays each release first.
    pub(super) is_rehearsed: bool,
}

impl Case {
    /// One workload of 100 Pods that start in a second, a quarter at once.
    pub(super) const fn new(workload: Workload, driver: Driver) -> Self {
        Self {
            workload,
            driver,
            workloads: 1,
            replicas: 100,
            bound: Bound::Quarter,
            start_seconds: 1,
            is_rehearsed: false,
        }
    }

    /// The same Pods and bounds without Sluice.
    pub(super) fn native(self) -> Self {
        Self { driver: Driver::Native, ..self }
    }

    pub(super) fn pods(self) -> usize {
        self.workloads * self.replicas
    }

    /// How many Pods of one workload can be on their way at once.
    pub(super) fn room(self) -> usize {
        let down = match self.bound {
            Bound::Quarter => self.replicas.div_ceil(4),
            Bound::One => 1,
        };
        match self.workload {
            Workload::Deployment => 2 * down,
            Workload::StatefulSet => down,
        }
    }

    /// Whether the machine is idle for nearly all of a release, so that others can run beside it.
    pub(super) fn is_mostly_idle(self) -> bool {
        self.start_seconds >= 20
    }
}

impl fmt::Display for Case {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.workloads > 1 {
            write!(out, "{} × ", self.workloads)?;
        }
        let workload = self.workload;
        match self.driver {
            Driver::Native => write!(out, "{workload:?}, native")?,
            Driver::Rollout => write!(out, "{workload:?} under a Rollout")?,
            Driver::MinReady => write!(out, "{workload:?} with MinReadySeconds")?,
            Driver::StatefulsetRollout => write!(out, "StatefulsetRollout")?,
        }
        write!(out, ", {} Pods, {} s", self.replicas, self.start_seconds)?;
        match self.bound {
            Bound::Quarter => Ok(()),
            Bound::One => write!(out, ", one at a time"),
        }
    }
}
