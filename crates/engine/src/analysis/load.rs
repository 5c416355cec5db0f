//! What the routing's weights do to a healthy Pod's metrics.
//!
//! A Pod's use of a resource has a part that it needs when idle, and one for each request. The idle part is not
//! known, so a check passes if a small one explains the value, and fails only if none can.

use super::{Check, Routing, Step, Worse, promql};

/// The idle part of a stable Pod's value with which a check still passes.
const IDLE_PART: f64 = 0.25;
/// Clients inside the cluster bypass the route, so the updated Pods may get only this much of their share.
const ROUTED_PART: f64 = 0.5;

/// How a metric changes with a Pod's requests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dependence {
    /// Little, as with errors for each request, latency or memory.
    Independent,
    /// It grows with them, as CPU and throughput do.
    Proportional,
    /// It falls, as with CPU for each request.
    Inverse,
}

impl Dependence {
    pub(super) fn of(check: &Check) -> Self {
        let Some(query) = check.query() else { return Self::Independent };
        let mentions = |words| promql::mentions(&query.query, words);
        let is_rate = |text: &str| query.is_rate(text);
        let divisor = query.divided_by.as_deref().or(query.query.rsplit('/').next());
        match query.follows_load {
            Some(true) => Self::Proportional,
            Some(false) => Self::Independent,
            None if mentions(&["quantile", "histogram", "ratio", "throttled"]) => Self::Independent,
            None if query.is_ratio() && divisor.is_some_and(is_rate) => {
                if mentions(&["cpu", "memory"]) { Self::Inverse } else { Self::Independent }
            }
            None if is_rate(&query.query) && (!query.is_ratio() || mentions(&["cpu"])) => {
                Self::Proportional
            }
            None => Self::Independent,
        }
    }
}

/// The requests of an updated Pod, as a multiple of those of a Pod that it is compared with; `None` unless weights
/// decide that.
pub(super) fn ratio(step: &Step) -> Option<f64> {
    let Routing::Weighted(percent @ 1..) = step.routing()? else { return None };
    let [updated, stable] = [true, false].map(|side| {
        let serving = |pod: &&super::Pod| pod.ready_since.or(pod.first_ready).is_some();
        step.pods.iter().filter(serving).filter(|pod| pod.updated == side).count()
    });
    // At 100% the comparison is with the history, when the stable Pods had all requests.
    let odds = if percent < 100 { f64::from(percent) / f64::from(100 - percent) } else { 1.0 };
    (updated > 0 && stable > 0).then(|| odds * stable as f64 / updated as f64)
}

/// A healthy updated Pod's value, as a multiple of a stable Pod's.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Expected {
    /// The worst that is to be expected.
    pub(super) likely: f64,
    /// The worst that the load can explain.
    pub(super) possible: f64,
    /// Fewer requests make the value this much noisier.
    pub(super) noise: f64,
    /// Whether the load is so unequal that a regression can hide in it.
    pub(super) is_vague: bool,
}

impl Expected {
    const EQUAL: Self = Self { likely: 1.0, possible: 1.0, noise: 1.0, is_vague: false };

    pub(super) fn of(check: &Check, step: &Step) -> Self {
        let Some(load) = ratio(step) else { return Self::EQUAL };
        let (dependence, worse) = (Dependence::of(check), check.rule().worse());
        let with_idle = |idle: f64| match dependence {
            Dependence::Independent => 1.0,
            Dependence::Proportional => idle + (1.0 - idle) * load,
            Dependence::Inverse => idle / load + (1.0 - idle),
        };
        let up_to = |idle| match worse {
            Worse::Higher => with_idle(0.0).max(with_idle(idle)),
            Worse::Lower => with_idle(0.0).min(with_idle(idle)),
        };
        let possible = match (dependence, worse) {
            // Queues and buffers grow with the load.
            (Dependence::Independent, Worse::Higher) => load.clamp(1.0, 4.0).sqrt(),
            (Dependence::Proportional, Worse::Lower) => up_to(1.0) * ROUTED_PART,
            _ => up_to(1.0),
        };
        Self {
            likely: up_to(IDLE_PART),
            possible,
            noise: load.recip().clamp(1.0, 9.0).sqrt(),
            is_vague: dependence != Dependence::Independent && !(0.5..=2.5).contains(&load),
        }
    }
}
