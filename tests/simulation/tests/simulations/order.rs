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
#[ignore = "very slow"]
fn seeds_50_to_99() {
    check(50..100);
}

/// In both, the domain that was updated last is not the last by name.
#[test]
#[ignore = "slow"]
fn an_undo_after_the_end_starts_in_the_domain_that_was_updated_last() {
    check(124..125);
    check(198..199);
}

#[test]
#[ignore = "slow"]
fn every_check_fails_without_the_annotations() {
    let mut silent = vec![" zone: ", " order: ", " status: ", " leader: ", " pace: "];
    for seed in 0..100 {
        let script = Script::of(seed).without_annotations();
        let broken = in_virtual_time(run_script(seed, &script, RATE)).broken;
        silent.retain(|check| !broken.iter().any(|it| it.contains(check)));
        if silent.is_empty() {
            return;
        }
    }
    panic!("these never failed: {silent:?}");
}
