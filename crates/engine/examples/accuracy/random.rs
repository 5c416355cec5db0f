//! Seeded draws.

use std::f64::consts::TAU;

use fastrand::Rng;

pub(crate) fn pick<const N: usize>(rng: &mut Rng, choices: [usize; N]) -> usize {
    choices[rng.u32(..N as u32) as usize]
}

pub(crate) fn between(rng: &mut Rng, low: f64, high: f64) -> f64 {
    low + (high - low) * rng.f64()
}

/// A standard normal variate, by Box and Muller.
pub(crate) fn normal(rng: &mut Rng) -> f64 {
    (-2.0 * (1.0 - rng.f64()).ln()).sqrt() * (TAU * rng.f64()).cos()
}

/// A Poisson variate; for a large mean, its normal approximation.
pub(crate) fn count(rng: &mut Rng, mean: f64) -> f64 {
    if mean > 30.0 {
        return (mean + mean.sqrt() * normal(rng)).round().max(0.0);
    }
    let arrivals = std::iter::successors(Some(0.0), |at| Some(at - (1.0 - rng.f64()).ln()));
    arrivals.skip(1).take_while(|at| *at < mean).count() as f64
}
