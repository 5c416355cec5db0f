//! The Pods of a synthetic HTTP service, minute by minute. The release starts at minute 0.

use std::collections::BTreeMap;
use std::f64::consts::TAU;

use fastrand::Rng;

use crate::random::{between, count, normal};

pub(crate) const LAST_MINUTE: i64 = 31;
/// Health probes in a minute, which the metrics count as requests.
const PROBES: f64 = 12.0;

/// What a version does wrong.
#[derive(Clone, Copy, Default)]
pub(crate) struct Version {
    /// The share of requests that it fails, beyond the usual.
    pub(crate) errors: f64,
    /// Added to the factor 1.
    pub(crate) more_latency: f64,
    pub(crate) more_cpu_per_request: f64,
    /// It answers only probes.
    pub(crate) hangs: bool,
    /// Its series have another label for the status code.
    pub(crate) renames: bool,
}

/// A running Pod in one minute.
#[derive(Clone, Copy)]
pub(crate) struct State {
    pub(crate) version: Version,
    /// Its requests, as a multiple of a Pod's before the release.
    pub(crate) load: f64,
    /// Minutes since its container was ready.
    pub(crate) age: i64,
    pub(crate) has_restarted: bool,
}

/// What a Pod reports for one minute.
#[derive(Clone, Copy)]
pub(crate) struct Report {
    pub(crate) requests: f64,
    pub(crate) errors: f64,
    pub(crate) unlabelled: f64,
    pub(crate) latency: f64,
    pub(crate) cpu: f64,
    pub(crate) restarts: f64,
}

pub(crate) type Reports = BTreeMap<i64, Report>;

/// What the Pods share.
pub(crate) struct Service {
    noise: f64,
    correlation: f64,
    swing: f64,
    phase: f64,
    error_ratio: f64,
    requests_per_minute: f64,
    /// The part of its usual CPU that a Pod needs without requests.
    idle_cpu: f64,
    /// How much latency grows with the load, as an exponent.
    queueing: f64,
}

impl Service {
    pub(crate) fn new(rng: &mut Rng) -> Self {
        Self {
            noise: between(rng, 0.03, 0.15),
            correlation: between(rng, 0.5, 0.9),
            swing: between(rng, 0.0, 0.3),
            phase: between(rng, 0.0, TAU),
            error_ratio: between(rng, 0.0, 0.002),
            requests_per_minute: between(rng, 300.0, 3000.0),
            idle_cpu: between(rng, 0.0, 0.4),
            queueing: between(rng, 0.0, 0.2),
        }
    }

    /// The series of one Pod name. `state` is `None` while no Pod of that name runs.
    pub(crate) fn reports(&self, rng: &mut Rng, state: impl Fn(i64) -> Option<State>) -> Reports {
        let (mut wander, mut node, mut reports) =
            ([normal(rng), normal(rng)], normal(rng), Reports::new());
        for minute in -31..=LAST_MINUTE {
            let fresh = (1.0 - self.correlation.powi(2)).sqrt();
            wander = wander.map(|it| self.correlation * it + fresh * normal(rng));
            let Some(State { version, load, age, has_restarted }) = state(minute) else { continue };
            if age == 0 && !has_restarted {
                node = normal(rng);
            }
            let cold = 1.0 + (-2.0 * age as f64).exp();
            let [slow, busy] = wander.map(|it| cold * (0.03 * node + self.noise * it).exp());
            let swing = 1.0 + self.swing * (self.phase + TAU * minute as f64 / 120.0).sin();
            let load = if version.hangs { 0.0 } else { load * swing };
            let served = count(rng, load * self.requests_per_minute);
            let errors = count(rng, served * (self.error_ratio * cold + version.errors));
            let work = served / self.requests_per_minute * (1.0 + version.more_cpu_per_request);
            let report = Report {
                requests: served + PROBES,
                errors: if version.renames { 0.0 } else { errors },
                unlabelled: if version.renames { served + PROBES } else { 0.0 },
                latency: slow * load.max(0.5).powf(self.queueing) * (1.0 + version.more_latency),
                cpu: busy * (self.idle_cpu + (1.0 - self.idle_cpu) * work),
                restarts: f64::from(has_restarted && age == 0),
            };
            reports.insert(minute, report);
        }
        reports
    }
}
