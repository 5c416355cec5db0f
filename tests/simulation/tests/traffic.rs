//! Seeds of releases that route traffic.
//!
//! Replay one by hand: `cargo xtask simulate --traffic --seed N --log`.

use std::ops::Range;

use simulation::traffic::{Script, run_script};
use simulation::{FaultMode, in_virtual_time};

/// Faults come at this rate of each kind.
const RATE: f64 = 0.02;

fn check(seeds: Range<u64>) {
    for seed in seeds {
        let faults = FaultMode::Rate(seed, RATE);
        let broken = in_virtual_time(run_script(seed, &Script::of(seed), &faults)).broken;
        assert!(
            broken.is_empty(),
            "{broken:#?}\nreplay: cargo xtask simulate --traffic --seed {seed} --log"
        );
    }
}

#[test]
fn seeds_0_to_5() {
    check(0..6);
}

#[test]
#[ignore = "slow"]
fn seeds_6_to_47() {
    check(6..48);
}

/// In each of these, the user applies the Service and the route in mid-release.
#[test]
#[ignore = "slow"]
fn without_faults_an_apply_succeeds_at_once() {
    for seed in [2, 4, 6, 8, 17, 28, 32] {
        let broken = in_virtual_time(run_script(seed, &Script::of(seed), &FaultMode::None)).broken;
        assert!(broken.is_empty(), "seed {seed}: {broken:#?}");
    }
}

#[test]
#[ignore = "slow"]
fn requests_fail_without_a_grace_period() {
    let fails = |seed: u64| {
        let mut script = Script::of(seed);
        script.grace = 0;
        let broken = in_virtual_time(run_script(seed, &script, &FaultMode::None)).broken;
        broken.iter().any(|it| it.contains(" empty: "))
    };
    assert!((0..12).any(fails));
}
