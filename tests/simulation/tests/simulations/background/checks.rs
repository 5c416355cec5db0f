//! Seeds of checked releases, in which the operator restarts and Prometheus is lost.
//!
//! Replay one by hand: `cargo xtask simulate --checks --seed N --log`.

use std::ops::Range;

use fakeservices::Outage;
use simcluster::fault::When;
use simulation::checks::{Mishap, Release, Script, Version, run_script};
use simulation::{FaultMode, Report, in_virtual_time};

fn seeded(seed: u64) -> Report {
    in_virtual_time(run_script(seed, &Script::of(seed), &FaultMode::Rate(seed, 0.02)))
}

fn check(seeds: Range<u64>) {
    for seed in seeds {
        let broken = seeded(seed).broken;
        assert!(
            broken.is_empty(),
            "{broken:#?}\nreplay: cargo xtask simulate --checks --seed {seed} --log"
        );
    }
}

#[test]
fn seeds_0_and_1() {
    check(0..2);
}

#[test]
#[ignore = "slow"]
fn seeds_2_to_27() {
    check(2..28);
}

#[test]
#[ignore = "slow"]
fn routed_steps_keep_the_same_promises() {
    for seed in 0..8 {
        let script = Script { routed: true, kind: Script::of(1).kind, ..Script::of(seed) };
        expect_kept(&script, &FaultMode::Rate(seed, 0.02));
    }
}

#[test]
#[ignore = "slow"]
fn a_seed_replays_exactly() {
    assert_eq!(seeded(1).log, seeded(1).log);
}

/// One release on each resource, for each way to end.
fn short(mishaps: &[(u64, Mishap)]) -> Vec<Script> {
    let both = |version| {
        let releases = vec![Release { version, mishaps: mishaps.to_vec() }];
        [0, 1].map(|seed| Script {
            rolls_back: true,
            eager: true,
            rests: false,
            releases: releases.clone(),
            ..Script::of(seed)
        })
    };
    [Version::Good, Version::Slow].into_iter().flat_map(both).collect()
}

fn expect_kept(script: &Script, faults: &FaultMode) -> Report {
    let report = in_virtual_time(run_script(1, script, faults));
    assert!(report.broken.is_empty(), "{:#?}\n{script:?} {faults:?}", report.broken);
    report
}

/// These versions in turn, on a StatefulsetRollout, on Rollouts of two kinds, and with routing.
fn expect_judged(versions: &[Version], rolls_back: bool) {
    for (seed, routed) in [(0, false), (1, false), (3, false), (1, true)] {
        let releases = versions.iter().map(|&version| Release { version, mishaps: Vec::new() });
        let script = Script {
            routed,
            rolls_back,
            drops_annotation: true,
            eager: true,
            rests: false,
            releases: releases.collect(),
            ..Script::of(seed)
        };
        expect_kept(&script, &FaultMode::None);
    }
}

#[test]
fn a_canary_that_keeps_restarting_fails_and_is_rolled_back() {
    expect_judged(&[Version::Restarting], true);
}

#[test]
fn a_fault_fails_again_after_a_rollback_without_the_annotation() {
    expect_judged(&[Version::Slow; 2], false);
}

#[test]
#[ignore = "slow"]
fn a_fault_fails_four_times_and_again_after_a_good_version() {
    use Version::{Good, Slow};
    for rolls_back in [false, true] {
        expect_judged(&[Slow, Slow, Slow, Slow, Good, Slow, Good], rolls_back);
    }
}

#[test]
fn without_the_annotation_steps_end_unwatched_and_nothing_is_asked() {
    for script in short(&[]) {
        let script = Script { annotated: false, ..script };
        let report = in_virtual_time(run_script(1, &script, &FaultMode::None));
        assert!(report.broken.iter().any(|it| it.contains(" pass: ")), "{:#?}", report.broken);
        assert!(report.log.iter().all(|line| !line.contains("rolloutchecks")));
    }
}

#[test]
#[ignore = "slow"]
fn prometheus_is_lost_anywhere_in_a_release_and_the_operator_meanwhile() {
    for at in (0..190).step_by(13) {
        let lost = (at, Mishap::Prometheus(Some(Outage::Away)));
        for script in short(&[lost, (at + 30, Mishap::Kill), (at + 130, Mishap::Prometheus(None))])
        {
            expect_kept(&script, &FaultMode::None);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_operator_crashes_around_any_status_write_that_has_consequences() {
    for script in short(&[]) {
        let log = expect_kept(&script, &FaultMode::None).log;
        let writes = Vec::from_iter(log.iter().filter(|line| !line.contains(" GET ")));
        let leads_on = |pair: &[&String]| {
            pair[0].contains("rollouts/web/status") && !pair[1].contains("/leases")
        };
        for (number, _) in (1..).zip(writes.windows(2)).filter(|(_, pair)| leads_on(pair)) {
            for when in [When::Before, When::After] {
                expect_kept(&script, &FaultMode::Crash(number, when));
            }
        }
    }
}
