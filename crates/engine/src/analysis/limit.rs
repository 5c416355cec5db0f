//! Holds the updated Pods against a fixed limit.

use std::ops::RangeInclusive;

use super::Worse;
use super::grid::Tick;
use super::samples::{Breaches, Grade, Measured, Samples};
use super::statistics::{mean, median};

pub(super) const BREACHES_TO_FAIL: usize = 3;

#[derive(Clone, Copy)]
pub(super) struct Limit {
    pub(super) value: f64,
    pub(super) worse: Worse,
}

impl Limit {
    /// `None` if no updated Pod has a sample in the window.
    pub(super) fn measure<'a>(
        self,
        samples: &Samples<'a>,
        window: &RangeInclusive<Tick>,
    ) -> Option<Measured<'a>> {
        let sign = self.worse.sign();
        let is_breach = |value: f64| sign * value > sign * self.value;
        let updated_at =
            |tick| samples.updated.iter().filter_map(move |pod| Some((pod.at(tick)?, pod.name)));
        let means: Vec<(Tick, f64)> = window
            .clone()
            .filter_map(|tick| Some((tick, mean(updated_at(tick).map(|(value, _)| value))?)))
            .collect();
        let (latest, updated) = *means.last()?;
        let stable_values = || samples.stable.iter().filter_map(|pod| pod.at(latest));
        let stable = median(stable_values());
        let count = means.iter().filter(|(_, value)| is_breach(*value)).count();
        let grade = match (count >= BREACHES_TO_FAIL, is_breach(updated)) {
            (true, true) if stable.is_some_and(is_breach) => Grade::AllBad,
            (true, true) => Grade::Bad,
            (false, false) => Grade::Good,
            _ => Grade::Borderline,
        };
        Some(Measured {
            updated,
            stable,
            limit: self.value,
            grade,
            pods: (updated_at(latest).count(), stable_values().count()),
            worst: updated_at(latest).max_by(|a, b| (sign * a.0).total_cmp(&(sign * b.0)))?.1,
            breaches: Some(Breaches { count, of: means.len() }),
        })
    }
}
