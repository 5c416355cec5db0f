//! Seeds of whole releases in batches: every promise is kept, and a seed is the same run every time.
//!
//! Replay one by hand: `cargo xtask simulate --rollout --seed N --log`.

use simcluster::fault::When;
use simcluster::json::json;
use simulation::rollout::kind::{KRUISE, Kind, NATIVE};
use simulation::rollout::script::{Script, Start, Step};
use simulation::rollout::{neighbours, run_script, run_seed};
use simulation::{FaultMode, Report, in_virtual_time};

/// Faults come at this rate of each kind.
const RATE: f64 = 0.02;

fn check(seeds: std::ops::Range<u64>, kinds: &'static [Kind]) {
    for seed in seeds {
        let report = in_virtual_time(run_seed(seed, kinds, FaultMode::Rate(seed, RATE)));
        assert!(
            report.broken.is_empty(),
            "seed {seed} broke a promise: {:#?}\nreplay: cargo xtask simulate --rollout --seed {seed} --log{}",
            report.broken,
            if kinds[0].is_kruise() { " --kruise" } else { "" }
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
    seeds_0_to_7: check(0..8, &NATIVE);
    #[ignore = "slow"] seeds_8_to_39: check(8..40, &NATIVE);
    #[ignore = "very slow"] seeds_40_to_79: check(40..80, &NATIVE);
    #[ignore = "very slow"] seeds_80_to_119: check(80..120, &NATIVE);
    #[ignore = "very slow"] seeds_120_to_159: check(120..160, &NATIVE);
    #[ignore = "very slow"] seeds_160_to_199: check(160..200, &NATIVE);
    #[ignore = "very slow"] seeds_200_to_239: check(200..240, &NATIVE);
    #[ignore = "very slow"] seeds_240_to_279: check(240..280, &NATIVE);
    #[ignore = "very slow"] seeds_280_to_319: check(280..320, &NATIVE);
    seeds_0_to_3_on_kruise: check(0..4, &KRUISE);
    #[ignore = "slow"] seeds_4_to_39_on_kruise: check(4..40, &KRUISE);
    #[ignore = "very slow"] seeds_40_to_79_on_kruise: check(40..80, &KRUISE);
    #[ignore = "very slow"] seeds_80_to_119_on_kruise: check(80..120, &KRUISE);
    #[ignore = "very slow"] seeds_120_to_159_on_kruise: check(120..160, &KRUISE);
    seeds_0_to_3_among_neighbours: check_among_neighbours(0..4, &NATIVE);
    #[ignore = "slow"] seeds_4_to_39_among_neighbours: check_among_neighbours(4..40, &NATIVE);
    seeds_0_to_1_among_neighbours_on_kruise: check_among_neighbours(0..2, &KRUISE);
    #[ignore = "slow"] seeds_2_to_19_among_neighbours_on_kruise: check_among_neighbours(2..20, &KRUISE);
    seeds_0_to_1_under_min_ready_seconds: check_min_ready(0..2);
}

#[test]
#[ignore = "slow"]
fn a_seed_replays_byte_for_byte() {
    for (seed, kinds) in [(3, &NATIVE), (17, &NATIVE), (41, &NATIVE), (3, &KRUISE), (17, &KRUISE)] {
        let run = || in_virtual_time(run_seed(seed, kinds, FaultMode::Rate(seed, RATE)));
        assert_eq!(run().log, run().log, "seed {seed}");
    }
}

/// A short release: one Pod, an approval, the rest.
fn short(kind: &'static str) -> Script {
    let kind = Kind::named(kind).expect("a kind");
    let strategy = match kind.name {
        "StatefulSet" => json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}),
        "CloneSet" => json!({"type": "ReCreate", "maxUnavailable": 1}),
        "AdvancedStatefulSet" | "AdvancedDaemonSet" => {
            json!({"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}})
        }
        _ => {
            json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}})
        }
    };
    let start = Start {
        kind,
        replicas: 3,
        management: "Parallel",
        strategy,
        budget: None,
        min_ready: 0,
        steps: json!([{"replicas": 1, "pause": {}}, {"replicas": "100%"}]),
        back_in_batches: false,
        rollout_id: false,
        standby: false,
        min_ready_gate: false,
        applier: false,
        rolls_back: false,
    };
    let steps =
        vec![Step::Roll("app:v2".to_owned()), Step::Wait(20), Step::Approve, Step::Wait(20)];
    Script { start, steps, last_image: "app:v2".to_owned(), last_replicas: 3 }
}

/// Crashes the operator before and after each of its writes, one run each.
fn check_crashes(script: &Script) {
    let run =
        |fault_mode: FaultMode| -> Report { in_virtual_time(run_script(1, script, fault_mode)) };
    let undisturbed = run(FaultMode::None);
    assert!(undisturbed.broken.is_empty(), "{:#?}", undisturbed.broken);
    let writes = undisturbed.writes_until_done();
    assert!(writes > 10, "a release takes more than {writes} writes");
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
fn a_crash_at_any_write_loses_nothing_of_a_deployment() {
    check_crashes(&short("Deployment"));
}

#[test]
#[ignore = "slow"]
fn a_crash_at_any_write_loses_nothing_of_a_statefulset() {
    check_crashes(&short("StatefulSet"));
}

#[test]
#[ignore = "very slow"]
fn a_crash_at_any_write_loses_nothing_of_a_daemonset() {
    check_crashes(&short("DaemonSet"));
}

#[test]
#[ignore = "very slow"]
fn a_crash_at_any_write_loses_nothing_of_a_cloneset() {
    check_crashes(&short("CloneSet"));
}

#[test]
#[ignore = "very slow"]
fn a_crash_at_any_write_loses_nothing_of_an_advanced_statefulset() {
    check_crashes(&short("AdvancedStatefulSet"));
}

#[test]
#[ignore = "very slow"]
fn a_crash_at_any_write_loses_nothing_of_an_advanced_daemonset() {
    check_crashes(&short("AdvancedDaemonSet"));
}

#[test]
#[ignore = "slow"]
fn a_crash_at_any_write_loses_nothing_under_min_ready_seconds() {
    let mut script = short("Deployment");
    script.start.min_ready_gate = true;
    check_crashes(&script);
}

#[test]
#[ignore = "slow"]
fn later_seeds_under_min_ready_seconds() {
    check_min_ready(2..if std::env::var_os("SLUICE_TEST_ALL").is_some() { 64 } else { 12 });
}

fn check_min_ready(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let report = in_virtual_time(run_script(
            seed,
            &Script::min_ready(seed),
            FaultMode::Rate(seed, RATE),
        ));
        assert!(
            report.broken.is_empty(),
            "{:#?}\nreplay: cargo xtask simulate --rollout --min-ready --seed {seed} --log",
            report.broken
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_thousand_replicas_keep_every_promise_under_min_ready_seconds() {
    let mut script = short("Deployment");
    script.start.min_ready_gate = true;
    script.start.strategy["rollingUpdate"] = json!({"maxSurge": "25%", "maxUnavailable": 0});
    (script.start.replicas, script.last_replicas) = (1000, 1000);
    let report = in_virtual_time(run_script(1, &script, FaultMode::None));
    assert!(report.broken.is_empty(), "{:#?}", report.broken);
}

fn check_among_neighbours(seeds: std::ops::Range<u64>, kinds: &'static [Kind]) {
    for seed in seeds {
        let script = neighbours::script(seed, kinds);
        let report = in_virtual_time(run_script(seed, &script, FaultMode::Rate(seed, RATE)));
        assert!(
            report.broken.is_empty(),
            "{:#?}\nreplay: cargo xtask simulate --rollout --neighbours --seed {seed} --log{}",
            report.broken,
            if kinds[0].is_kruise() { " --kruise" } else { "" }
        );
    }
}
