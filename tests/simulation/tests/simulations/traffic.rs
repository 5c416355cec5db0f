//! Releases that route traffic: seeds, chosen scripts, and proof that each promise can break.
//!
//! Replay a seed by hand: `cargo xtask simulate --traffic --seed N --log`.

use std::ops::Range;

use simcluster::fault::When;
use simulation::traffic::Cue::{After, Ending, Pause};
use simulation::traffic::Mishap::{
    Apply, Edit, Forge, GiveShare, JumpBack, KillOperator, LoseNewPods, LoseOldPods, MuteOperator,
    Restore, RollBack, SickVersion, StaleStatus, ThirdVersion, Upgrade,
};
use simulation::traffic::Style::{BlueGreen, Canary, Partition};
use simulation::traffic::Traffic::{Header, Share, Unrouted};
use simulation::traffic::{Cue, Mishap, Provider, Script, Step, Style, Traffic, run_script};
use simulation::{FaultMode, in_virtual_time};

/// Faults come at this rate of each kind.
const RATE: f64 = 0.02;

type Plan = [(u32, Traffic); 3];

const ROUTED: Plan = [(20, Header), (50, Share(50)), (100, Unrouted)];
const SWITCH: Plan = [(50, Share(0)), (100, Share(50)), (100, Share(100))];

fn unrouted(percent: u32) -> Plan {
    [(20, Share(5)), (percent, Unrouted), (100, Unrouted)]
}

fn check(seeds: Range<u64>, rate: f64) {
    for seed in seeds {
        let faults = FaultMode::Rate(seed, rate);
        let broken = in_virtual_time(run_script(seed, &Script::of(seed), &faults)).broken;
        assert!(
            broken.is_empty(),
            "{broken:#?}\nreplay: cargo xtask simulate --traffic --seed {seed} --rate {rate} --log"
        );
    }
}

/// One release of a Deployment of 10 Pods, behind an HTTPRoute.
fn script(style: Style, plan: Plan, mishaps: &[(Cue, Mishap)]) -> Script {
    let steps = plan.map(|(percent, traffic)| Step { percent, traffic, seconds: None }).into();
    let releases = vec![mishaps.to_vec()];
    Script { style, steps, releases, replicas: 10, has_gates: false, ..Script::of(0) }
}

/// The same with 4 Pods, and steps that the provider can express.
fn through(provider: Provider, mishaps: &[(Cue, Mishap)]) -> Script {
    let (style, plan) = match provider.preview() {
        Some(_) => (BlueGreen, [(100, Share(0)), (100, Share(100)), (100, Share(100))]),
        None => (Partition, ROUTED),
    };
    Script { provider, replicas: 4, ..script(style, plan, mishaps) }
}

fn timed(mut script: Script) -> Script {
    script.steps[0].seconds = Some(20);
    script
}

/// Every promise holds without faults, and the run comes to the `scene` that it is about.
#[track_caller]
fn shows(script: &Script, scene: &str) {
    let mut report = in_virtual_time(run_script(0, script, &FaultMode::None));
    report.log.retain(|line| line.contains(" # "));
    let is_shown = report.log.iter().any(|line| line.contains(scene));
    assert!(
        report.broken.is_empty() && is_shown,
        "{script:?}\n{:#?}\n{:#?}",
        report.log,
        report.broken
    );
}

#[track_caller]
fn breaks(script: &Script, promises: &[&str]) {
    let broken = in_virtual_time(run_script(0, script, &FaultMode::None)).broken;
    for promise in promises {
        assert!(broken.iter().any(|it| it.contains(promise)), "no {promise} in {broken:#?}");
    }
}

#[test]
fn seeds_0_to_9() {
    check(0..10, RATE);
}

#[test]
#[ignore = "slow"]
fn seeds_10_to_29() {
    check(10..30, RATE);
}

#[test]
#[ignore = "slow"]
fn seeds_30_to_41_without_faults() {
    check(30..42, 0.0);
}

/// In the first, a blue-green rollback meets the hand-back. In the second, a route's write keeps failing.
#[test]
#[ignore = "slow"]
fn seeds_with_rare_races() {
    for (provider, seed) in [(Provider::Gateway, 278), (Provider::Ingress, 283)] {
        let (script, faults) = (Script::through(provider, seed), FaultMode::Rate(seed, RATE));
        assert_eq!(in_virtual_time(run_script(seed, &script, &faults)).broken, [""; 0]);
    }
}

#[test]
#[ignore = "slow"]
fn every_provider_keeps_edits_through_a_crash_and_a_restore() {
    let mishaps = [
        (Pause(1), Apply),
        (After(2), Edit),
        (After(1), KillOperator),
        (Pause(2), Restore),
        (After(1), Edit),
    ];
    for provider in Provider::ALL {
        shows(&through(provider, &mishaps), "Restore");
    }
}

#[test]
#[ignore = "slow"]
fn a_restore_costs_the_canary_style_no_old_pod() {
    for plan in [ROUTED, SWITCH] {
        shows(&Script { replicas: 5, ..script(Canary, plan, &[(Pause(2), Restore)]) }, "Restore");
    }
    let adopted = [(Pause(2), MuteOperator), (After(1), Mishap::ExposeCanary)];
    breaks(&script(Canary, ROUTED, &adopted), &["kept: "]);
}

#[test]
#[ignore = "slow"]
fn a_third_version_in_the_last_rolling_update_starts_from_the_version_with_most_pods() {
    let late = |plan, seconds| script(Canary, plan, &[(Ending(seconds), ThirdVersion)]);
    shows(&late(ROUTED, 17), "app:v2 to app:v3, Finalising");
    let all = [(20, Header), (50, Share(50)), (100, Share(100))];
    shows(&late(all, 9), "app:v1 to app:v3, Finalising");
}

/// The refusals are as 0.10.0 writes them. One meets a template that waits, the other a step whose time is up.
#[test]
#[ignore = "slow"]
fn an_upgrade_moves_nothing_of_a_rollout_that_was_refused() {
    let alone = "spec.strategy.blueGreen.trafficRoutings[0]: TrafficRoutings are not set; add gateway or ingress";
    let several = "spec.strategy.canary: Rollout currently only support single TrafficRouting.";
    let istio = "spec.strategy.canary.trafficRoutings[0].customNetworkRefs: routing through VirtualService web \
        of networking.istio.io/v1 is not supported; leave it out and route through Gateway API with \
        trafficRoutings[].gateway.httpRouteName";
    let script = "ConfigMap kruise-rollout/kruise-rollout-configuration has the script \
        lua.traffic.routing.ingress.nginx, which Sluice does not run; remove that key to accept the built-in \
        annotations, or route through Gateway API";
    let controller = "Ingress web belongs to the controller traefik.io/ingress-controller, which ignores the \
        canary annotations of nginx and gives the new Pods all requests or none; abort any release and route \
        through Gateway API, or set ingress.classType: nginx if it does read them";
    for (provider, reason, messages) in [
        (Provider::Services, "InvalidPlan", [alone; 2]),
        (Provider::Several, "InvalidPlan", [several; 2]),
        (Provider::IstioHosts, "NotServed", [istio; 2]),
        (Provider::ScriptedIngress, "CannotRoute", [controller, script]),
    ] {
        let [first, second] = messages.map(|message| Upgrade(reason, message));
        let releases = vec![vec![(After(1), first)], vec![(Pause(1), second)]];
        shows(&timed(Script { releases, ..through(provider, &[]) }), "Upgrade");
    }
    let repaired = Upgrade("CannotRoute", "Service web has no ports");
    breaks(&through(Provider::Gateway, &[(After(1), repaired)]), &["upgrade: "]);
}

#[test]
#[ignore = "very slow"]
fn every_provider_survives_a_crash_at_each_write_to_its_objects() {
    for provider in Provider::ALL {
        let script = through(provider, &[]);
        let log = in_virtual_time(run_script(0, &script, &FaultMode::None)).log;
        let writes = log.iter().filter(|it| !matches!(it.split(' ').nth(1), Some("GET" | "#")));
        let is_routing = |line: &str| {
            ["/services", "networking.", "/splitters"].iter().any(|it| line.contains(it))
        };
        for (number, write) in (1..).zip(writes).filter(|(_, line)| is_routing(line)) {
            let report =
                in_virtual_time(run_script(0, &script, &FaultMode::Crash(number, When::After)));
            assert_eq!(report.broken, [""; 0], "{provider:?} after {write}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_stable_template_is_a_rollback_while_its_pods_still_run() {
    let plan = [(20, Header), (50, Share(50)), (100, Share(100))];
    for seconds in [1, 5, 11] {
        shows(
            &script(Canary, plan, &[(Ending(seconds), RollBack)]),
            "app:v1 to app:v1, Cancelling",
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_jump_back_or_an_edit_takes_requests_back() {
    shows(&script(Partition, unrouted(60), &[(Pause(2), JumpBack)]), "6 of app:v2 get 5%");
    shows(&script(Partition, unrouted(50), &[(Pause(2), GiveShare(10))]), "5 of app:v2 get 10%");
}

#[test]
#[ignore = "slow"]
fn what_nobody_can_prevent_is_told() {
    shows(&script(Partition, unrouted(80), &[(Pause(2), JumpBack)]), "80% TooFewStablePods");
    shows(&Script { replicas: 1, ..script(Partition, ROUTED, &[]) }, "100% TooFewStablePods");
    for (style, plan) in [(Partition, ROUTED), (BlueGreen, SWITCH)] {
        shows(&timed(script(style, plan, &[(Pause(1), LoseOldPods)])), "100% StableDown");
    }
}

#[test]
#[ignore = "slow"]
fn a_third_version_gets_only_what_its_step_gives() {
    shows(&script(Partition, ROUTED, &[(Pause(2), SickVersion)]), "1 of app:v3-sick get 0%");
    shows(&script(Partition, unrouted(60), &[(Pause(2), ThirdVersion)]), "AbandonedPodsServe");
    let in_rollback = [(Pause(2), RollBack), (After(5), ThirdVersion)];
    shows(&script(Partition, ROUTED, &in_rollback), "2 of app:v3 get 0%");
}

#[test]
#[ignore = "slow"]
fn applies_a_stale_status_and_readiness_gates_hold_nothing_up() {
    let canary = [(20, Header), (50, Share(50)), (100, Share(100))];
    let mishaps = [(After(1), StaleStatus), (Pause(1), Apply), (Pause(2), Apply)];
    for (style, plan) in [(Partition, ROUTED), (Canary, canary), (BlueGreen, SWITCH)] {
        shows(&Script { has_gates: true, ..script(style, plan, &mishaps) }, "Apply");
    }
}

#[test]
#[ignore = "slow"]
fn an_operator_that_does_not_react_breaks_the_promises() {
    let muted = |style, plan, step, mishap| {
        script(style, plan, &[(Pause(step), MuteOperator), (After(1), mishap)])
    };
    breaks(&muted(Partition, unrouted(60), 2, JumpBack), &["leak: 60% updated", "condition: \"\""]);
    breaks(&muted(Partition, unrouted(60), 1, RollBack), &["leak: 5% unapproved"]);
    breaks(&muted(Partition, unrouted(60), 1, LoseNewPods), &["report: ", "failing: "]);
    breaks(&muted(BlueGreen, SWITCH, 3, Apply), &["return: "]);
    for provider in Provider::ALL {
        breaks(&through(provider, &[(Pause(2), MuteOperator), (After(1), JumpBack)]), &["leak: "]);
    }
    breaks(
        &through(Provider::Services, &[(Pause(1), MuteOperator), (After(1), Mishap::LosePreview)]),
        &["preview: "],
    );
}

#[test]
#[ignore = "slow"]
fn a_status_that_lies_breaks_the_promises() {
    let forged = |cue, status| {
        let mishaps = [(cue, MuteOperator), (After(1), Forge(status))];
        timed(script(Partition, ROUTED, &mishaps))
    };
    breaks(&forged(Pause(1), r#"{"trafficShare": {"updated": 1}}"#), &["report: "]);
    let paused = r#"{"canaryStatus": {"currentStepState": "StepPaused"}}"#;
    breaks(&forged(After(5), paused), &["pause: step 1 begins"]);
    let next = r#"{"canaryStatus": {"currentStepIndex": 2, "nextStepIndex": 3}}"#;
    breaks(&forged(Pause(1), next), &["pause: step 1 ends"]);
    let excuse = r#"{"conditions": [
        {"type": "Progressing", "status": "True", "reason": "InRolling", "message": ""},
        {"type": "TrafficDiverged", "status": "True", "reason": "StableDown", "message": ""}
    ]}"#;
    breaks(&forged(After(5), excuse), &["condition: \"StableDown\""]);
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
