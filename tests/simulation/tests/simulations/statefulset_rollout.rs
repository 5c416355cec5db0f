//! Seeds of whole runs: every promise is kept, and a seed is the same run every time.
//!
//! Replay one by hand: `cargo xtask simulate --seed N --log`.

use simcluster::fault::When;
use simulation::statefulset_rollout::script::{Script, Start, Step};
use simulation::statefulset_rollout::{neighbours, run_script, run_seed};
use simulation::{FaultMode, Report, in_virtual_time};

/// Faults come at this rate of each kind.
const RATE: f64 = 0.02;

fn check(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let report = in_virtual_time(run_seed(seed, FaultMode::Rate(seed, RATE)));
        assert!(
            report.broken.is_empty(),
            "seed {seed} broke a promise: {:#?}\nreplay: cargo xtask simulate --seed {seed} --log",
            report.broken
        );
    }
}

/// One test for each range of seeds. They run in parallel, and are small so that no core waits long for the last.
macro_rules! shards {
    ($($(#[$slow:meta])? $name:ident: $check:expr;)*) => {
        $(#[test] $(#[$slow])? fn $name() { $check; })*
    };
}

shards! {
    seeds_0_to_9: check(0..10);
    #[ignore = "slow"] seeds_10_to_49: check(10..50);
    #[ignore = "very slow"] seeds_50_to_99: check(50..100);
    #[ignore = "very slow"] seeds_100_to_149: check(100..150);
    #[ignore = "very slow"] seeds_150_to_199: check(150..200);
    #[ignore = "very slow"] seeds_200_to_249: check(200..250);
    #[ignore = "very slow"] seeds_250_to_319: check(250..320);
    seeds_0_to_3_among_neighbours: check_among_neighbours(0..4);
    #[ignore = "slow"] seeds_4_to_39_among_neighbours: check_among_neighbours(4..40);
}

fn check_among_neighbours(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let script = neighbours::script(seed);
        let report = in_virtual_time(run_script(seed, &script, FaultMode::Rate(seed, RATE)));
        assert!(
            report.broken.is_empty(),
            "{:#?}\nreplay: cargo xtask simulate --neighbours --seed {seed} --log",
            report.broken
        );
    }
}

#[test]
fn a_seed_replays_byte_for_byte() {
    for seed in [3, 17, 41] {
        let once = in_virtual_time(run_seed(seed, FaultMode::Rate(seed, RATE)));
        let again = in_virtual_time(run_seed(seed, FaultMode::Rate(seed, RATE)));
        assert_eq!(once.log, again.log, "seed {seed}");
    }
}

/// A short rollout with everything in it: creation, a step, a pause, the rest.
fn short(leak: &'static str) -> Script {
    let start = Start {
        replicas: 4,
        budget: Some(simcluster::json::json!("50%")),
        management: "Parallel",
        leak,
        min_ready: 0,
        interval: 0,
        standby: false,
        applier: false,
        rolls_back: false,
    };
    let steps = vec![
        Step::Roll { image: "app:v2".to_owned(), percent: 50 },
        Step::Wait(30),
        Step::Pause(10),
        Step::Percent(100),
        Step::Wait(30),
    ];
    Script { start, steps, last_image: "app:v2".to_owned(), last_replicas: 4 }
}

/// Crashes the operator before and after each of its writes, one run each.
fn check_crashes(leak: &'static str) {
    let run = |fault_mode: FaultMode| -> Report {
        in_virtual_time(run_script(1, &short(leak), fault_mode))
    };
    let undisturbed = run(FaultMode::None);
    assert!(undisturbed.broken.is_empty(), "{:#?}", undisturbed.broken);
    // The last quarter of an hour is the lease being renewed.
    let lease = |line: &&String| line.contains("/leases");
    let told = undisturbed.log.iter().filter(|line| !lease(line)).count();
    assert!(told > 20, "a rollout takes more than {told} requests");
    let writes = undisturbed.writes_until_done();
    for number in 1..=writes {
        for when in [When::Before, When::After] {
            let report = run(FaultMode::Crash(number, when));
            assert!(
                report.broken.is_empty(),
                "a crash {when:?} write {number} broke a promise: {:#?}",
                report.broken
            );
            assert_eq!(report.end, undisturbed.end, "a crash {when:?} write {number}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_crash_before_or_after_any_write_loses_nothing() {
    check_crashes("Report");
}

#[test]
#[ignore = "slow"]
fn a_crash_before_or_after_any_write_loses_nothing_under_a_partition() {
    check_crashes("Prevent");
}
