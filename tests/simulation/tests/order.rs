//! Seeds of rollouts that go zone by zone, with the leader last, and so many at once.
//!
//! Replay one by hand: `cargo xtask simulate --order --seed N --log`.

use std::ops::Range;

use simulation::in_virtual_time;
use simulation::order::{Script, run_script};

/// Faults come at this rate of each kind.
const RATE: f64 = 0.02;

fn check(seeds: Range<u64>) {
    for seed in seeds {
        let report = in_virtual_time(run_script(seed, &Script::of(seed), RATE));
        assert!(
            report.broken.is_empty(),
            "{:#?}\nreplay: cargo xtask simulate --order --seed {seed} --log",
            report.broken
        );
    }
}

#[test]
fn seeds_0_to_2() {
    check(0..3);
}

#[test]
#[ignore = "slow"]
fn seeds_3_to_49() {
    check(3..50);
}

#[test]
#[ignore = "slow"]
fn seeds_50_to_99() {
    check(50..100);
}

#[test]
#[ignore = "slow"]
fn every_check_fails_without_the_annotations() {
    let run =
        |seed| in_virtual_time(run_script(seed, &Script::of(seed).without_annotations(), RATE));
    let broken: Vec<String> = (0..15).flat_map(|seed| run(seed).broken).collect();
    for check in [" zone: ", " order: ", " status: ", " leader: ", " pace: "] {
        assert!(broken.iter().any(|it| it.contains(check)), "{check} never failed: {broken:#?}");
    }
}
