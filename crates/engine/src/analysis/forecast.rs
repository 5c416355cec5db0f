//! What the checks will do at each step of a release that goes well, for plans.

use jiff::{SignedDuration, Timestamp};

use super::load::Expected;
use super::scope::{self, Skip};
use super::{Baseline, Check, Pod, Routing, Spec, Step, Traffic, When};
use crate::names::names;

/// Only the sides' proportion matters, so larger steps are scaled down to this many Pods a side.
const MOST_PODS: u32 = 1000;

/// A step as it will be once it is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StepShape {
    /// Its index from 1, or its percent.
    pub number: u32,
    /// Its updated Pods.
    pub updated: u32,
    /// The stable Pods that it leaves.
    pub stable: u32,
    /// `None` if the rollout routes no requests.
    pub routing: Option<Routing>,
}

/// What the checks will do at one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forecast {
    /// About how long they hold it after its Pods are ready; zero if none runs.
    pub time: SignedDuration,
    /// The checks that do not run as usual.
    pub exceptions: Vec<Exception>,
}

/// Checks that are judged differently at a step, or not at all, for one cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    /// Their names.
    pub checks: Vec<String>,
    /// What happens to them.
    pub treatment: Treatment,
    /// The cause, as a clause.
    pub why: &'static str,
}

names! {
    /// What happens to a check that cannot run as usual.
    Treatment { Skipped, SkippedWithoutData, ComparedWithHistory, }
}

/// One forecast for each step. `compared` is the [`Baseline`]'s, if the release has begun.
pub fn forecast(spec: &Spec, steps: &[StepShape], compared: &[String]) -> Vec<Forecast> {
    let mut compared = compared.to_vec();
    let of_step = |shape: &StepShape| {
        let step = shape.reached(&compared);
        let mut forecast = Forecast { time: SignedDuration::ZERO, exceptions: Vec::new() };
        for check in spec.checks.iter().filter(|it| it.watches(When::DuringStep)) {
            let exception = exception(check, &step);
            if let Some((treatment, why)) = exception {
                forecast.add(check, treatment, why);
            }
            if !matches!(exception, Some((Treatment::Skipped, _))) {
                forecast.time = forecast.time.max(spec.watch_time(check));
                let is_open = step.has_stable_side() && Expected::of(check, &step).is_vague;
                compared.extend((!is_open).then(|| check.name.clone()));
            }
        }
        forecast
    };
    steps.iter().map(of_step).collect()
}

fn exception(check: &Check, step: &Step) -> Option<(Treatment, &'static str)> {
    let (treatment, cause) = match Skip::of(check, step) {
        _ if step.pods.iter().all(|pod| !pod.updated) => {
            return Some((Treatment::Skipped, "no Pod is updated"));
        }
        Some(skip) => (Treatment::Skipped, skip),
        None if check.is_comparison() && scope::uses_history(check, step) => {
            (Treatment::ComparedWithHistory, Skip::without_stable_side(step))
        }
        None => (Treatment::SkippedWithoutData, Skip::for_silence(check, step)?),
    };
    let why = match cause {
        Skip::OtherStep => "`steps` leaves this one out",
        Skip::NoStablePods => "no stable Pod is left",
        Skip::IdleStablePods => "the stable Pods get no requests",
        Skip::IdleUpdatedPods => "the updated Pods get no requests",
        Skip::UnknownShare => "the share of matched requests is unknown",
        Skip::NoCanaryRoute => "there is no canary route",
        Skip::NotCalled => return None,
    };
    Some((treatment, why))
}

impl StepShape {
    fn reached(&self, compared: &[String]) -> Step {
        let since = Some(Timestamp::UNIX_EPOCH);
        let scale = self.updated.max(self.stable).div_ceil(MOST_PODS).max(1);
        let side = |updated, count: u32| {
            let pod = Pod { updated, ready_since: since, ..Pod::default() };
            std::iter::repeat_n(pod, count.div_ceil(scale) as usize)
        };
        Step {
            number: Some(self.number),
            reached_at: since,
            pods: side(true, self.updated).chain(side(false, self.stable)).collect(),
            traffic: self.routing.map(|routing| Traffic { routing, since }),
            baseline: Some(Baseline { compared: compared.to_vec(), ..Baseline::default() }),
            ..Step::default()
        }
    }
}

impl Forecast {
    fn add(&mut self, check: &Check, treatment: Treatment, why: &'static str) {
        let name = check.name.clone();
        match self.exceptions.iter_mut().find(|it| (it.treatment, it.why) == (treatment, why)) {
            Some(known) => known.checks.push(name),
            None => self.exceptions.push(Exception { checks: vec![name], treatment, why }),
        }
    }
}

/// Such as `errors, cpu cannot run, because no stable Pod is left`.
impl std::fmt::Display for Exception {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let what = match self.treatment {
            Treatment::Skipped => "cannot run",
            Treatment::SkippedWithoutData => "may be skipped for lack of data",
            Treatment::ComparedWithHistory => {
                "can only be compared with the time before the release"
            }
        };
        write!(f, "{} {what}, because {}", self.checks.join(", "), self.why)
    }
}
