use std::time::Duration;

use engine::quantity::IntOrPercent;
use rehearsal::report::{EventKind, Outcome, WaitKind};
use rehearsal::{IncidentKind, Options};
use serde_json::json;

use crate::fixtures::*;

#[test]
fn a_statefulset_goes_in_waves_of_its_budget_from_the_highest_ordinal() {
    for objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        let report = play(&objects, exact());
        assert_eq!((report.outcome, report.end.new_ready), (Outcome::Finishes, 8));
        assert_about(report.seconds, 4.0 * 21.0);
        assert_eq!((report.fewest_ready.pods, report.budgets[0].needs), (6, 6));
        assert_eq!(events(&report, EventKind::Pods)[0], "2 old Pods go: web-7, web-6");
    }
}

#[test]
fn a_deployment_counts_its_surge_pods() {
    let report = play(&with_rollout("Deployment"), exact());
    assert_eq!((report.outcome, report.fewest_ready.pods), (Outcome::Finishes, 6));
    let most = report.samples.iter().map(|it| it.counts.ready() + it.counts.unready).max();
    assert_eq!(most, Some(10));
}

#[test]
fn every_style_with_traffic_routing_shows_its_shares_and_ends_with_new_pods_alone() {
    for example in [
        include_str!("../../../../examples/traffic-gateway.yaml"),
        include_str!("../../../../examples/traffic-canary.yaml"),
        include_str!("../../../../examples/traffic-blue-green.yaml"),
        include_str!("../../../../examples/traffic-preview.yaml"),
        include_str!("../../../../examples/traffic-istio.yaml"),
    ] {
        let mut objects = resources::parse(example).unwrap();
        objects.reverse();
        let report = play(&objects, exact());
        assert_eq!((report.outcome, report.end.old_ready), (Outcome::Finishes, 0), "{report:#?}");
        assert!(report.ignored.is_empty(), "{:?}", report.ignored);
        assert!(report.timeline.iter().any(|it| it.traffic > Some(0)), "{:#?}", report.timeline);
        assert_eq!(report.timeline.last().unwrap().traffic, None);
    }
}

#[test]
fn a_rollout_is_played_with_its_traffic_routing_and_blocked_without_it() {
    let mut objects =
        resources::parse(include_str!("../../../../examples/traffic-shared.yaml")).unwrap();
    objects.reverse();
    let report = play(&objects, exact());
    assert_eq!((report.outcome, report.end.old_ready), (Outcome::Finishes, 0), "{report:#?}");
    objects.retain(|it| it["kind"] != "TrafficRouting");
    let report = format!("{:?}", play(&objects, exact()));
    assert!(report.contains("TrafficRouting testers does not exist"), "{report}");
}

#[test]
fn a_step_that_leaves_no_old_pod_shows_that_the_new_one_gets_every_request() {
    let mut objects =
        resources::parse(include_str!("../../../../examples/traffic-gateway.yaml")).unwrap();
    for object in &mut objects {
        if object["kind"] == "Deployment" {
            object["spec"]["replicas"] = json!(1);
        } else if object["kind"] == "Rollout" {
            object["spec"]["strategy"]["canary"]["steps"] =
                json!([{"replicas": 1, "traffic": "5%"}, {"replicas": "100%"}]);
        }
    }
    objects.reverse();
    let timeline = play(&objects, exact()).timeline;
    assert!(timeline.iter().any(|it| it.what.starts_with("TooFewStablePods: ")), "{timeline:#?}");
    let shows = |percent| timeline.iter().any(|it| it.traffic == Some(percent));
    assert!(shows(100) && !shows(5), "{timeline:#?}");
}

#[test]
fn the_same_seed_gives_the_same_bytes_and_another_seed_others() {
    for objects in [with_rollout("Deployment"), with_statefulset_rollout()] {
        let bytes = |seed| {
            let report = play(&objects, Options { seed, ..Options::default() });
            serde_json::to_string(&rehearsal::Report { seed: 0, ..report }).unwrap()
        };
        let first = bytes(7);
        assert_eq!(first, bytes(7));
        assert_ne!(first, bytes(8));
    }
}

#[test]
fn budgets_that_let_no_pod_go_are_found_with_their_remedies() {
    for mut objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        objects.pop();
        for (budgets, reason, remedy) in [
            (vec![budget("web", 0)], "BudgetNeverAllows", "kubectl patch pdb/web "),
            (vec![budget("a", 2), budget("b", 2)], "AmbiguousBudget", "kubectl describe pdb a b "),
        ] {
            let report = play(&[objects.clone(), budgets].concat(), exact());
            assert_eq!((report.outcome, report.fewest_ready.pods), (Outcome::NeverFinishes, 8));
            assert!(report.cause.as_ref().unwrap().starts_with(reason), "{:?}", report.cause);
            assert!(report.next[0].command.starts_with(remedy), "{:?}", report.next);
        }
    }
}

#[test]
fn a_budget_counts_the_other_workloads_that_it_selects() {
    let mut other = workload("Deployment", "other:v1");
    other["metadata"]["name"] = "other".into();
    other["spec"]["selector"]["matchLabels"]["app"] = "other".into();
    other["spec"]["template"]["metadata"]["labels"]["app"] = "other".into();
    let mut objects = with_rollout("StatefulSet");
    objects[2]["spec"] = json!({"minAvailable": 13, "selector": {"matchLabels": {"team": "shop"}}});
    objects.extend([other, object("v1", "ConfigMap", "web", &json!({}))]);
    let report = play(&objects, exact());
    assert_eq!((report.fewest_ready.pods, report.budgets[0].needs), (5, 5));
    assert_eq!(report.ignored, [("ConfigMap".to_owned(), 1)].into());
}

#[test]
fn images_annotations_and_outside_controllers_do_not_change_how_pods_behave() {
    let mut objects = with_rollout("StatefulSet");
    let template = &mut objects[1]["spec"]["template"];
    template["metadata"]["annotations"] = json!({"simcluster.sluice.dev/startup": "1h"});
    template["spec"] = json!({
        "containers": [{"name": "web", "image": "slow/crash-reporter:broken"}],
        "schedulerName": "volcano",
        "serviceAccountName": "web",
        "priorityClassName": "high",
        "runtimeClassName": "gvisor",
        "nodeSelector": {"pool": "gpu"},
        "readinessGates": [{"conditionType": "example.com/registered"}],
    });
    let report = play(&objects, exact());
    assert_eq!(report.outcome, Outcome::Finishes);
    assert_about(report.seconds, 4.0 * 21.0);
}

#[test]
fn a_deadline_shorter_than_the_start_up_is_named_as_the_cause() {
    let mut rolled_back = with_rollout("Deployment");
    rolled_back[0]["spec"]["onFailure"] = "RollBack".into();
    for (mut objects, outcome) in
        [(with_statefulset_rollout(), Outcome::NeverFinishes), (rolled_back, Outcome::RolledBack)]
    {
        objects[0]["spec"]["progressDeadlineSeconds"] = 10.into();
        let report = play(&objects, exact());
        assert_eq!(report.outcome, outcome);
        let cause = report.cause.unwrap();
        let remedy = "Pods take up to 20s to get ready, so raise progressDeadlineSeconds from 10;";
        assert!(cause.starts_with(remedy), "{cause}");
    }
}

#[test]
fn a_bad_version_stops_at_its_first_step_or_is_rolled_back() {
    for mut objects in
        [with_rollout("Deployment"), with_rollout("StatefulSet"), with_statefulset_rollout()]
    {
        let bad = || Options { fail: Some(IntOrPercent::Percent(100)), ..exact() };
        let held = play(&objects, bad());
        assert_eq!((held.outcome, held.end.unready), (Outcome::NeverFinishes, 2));
        assert!(
            held.cause.as_ref().unwrap().starts_with("ProgressDeadlineExceeded"),
            "{:?}",
            held.cause
        );
        assert!(held.next[0].command.starts_with("sluice abort"), "{:?}", held.next);

        objects[0]["spec"]["onFailure"] = "RollBack".into();
        let back = play(&objects, bad());
        assert_eq!((back.outcome, back.end.old_ready), (Outcome::RolledBack, 8));
        assert!(back.seconds.seconds() > 600.0);
    }
}

#[test]
fn a_small_share_of_failures_is_at_least_one_pod() {
    let report = play(
        &with_statefulset_rollout(),
        Options { fail: Some(IntOrPercent::Percent(2)), ..exact() },
    );
    assert_eq!((report.outcome, report.end.unready), (Outcome::NeverFinishes, 1));
}

#[test]
fn a_pod_that_fails_in_the_last_step_has_a_way_back() {
    let fail = Some(IntOrPercent::Percent(2));
    let objects = [rollout("Deployment"), workload("Deployment", "web:v2")];
    let ways_back = (1..=4).map(|seed| {
        let report = play(&objects, Options { fail, seed, ..exact() });
        assert_eq!(report.outcome, Outcome::NeverFinishes);
        report.next[0].command.split(' ').nth(1).unwrap().to_owned()
    });
    assert!(Vec::from_iter(ways_back).contains(&"undo".to_owned()));
}

#[test]
fn approvals_and_timed_pauses_take_their_time() {
    for objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        let report =
            play(&objects, Options { approve_after: Duration::from_secs(3600), ..exact() });
        assert_about(report.seconds, 3600.0 + 4.0 * 21.0);
        assert_eq!(report.waits.iter().filter(|it| it.kind == WaitKind::Approval).count(), 1);
    }
    let mut objects = with_rollout("StatefulSet");
    objects[0]["spec"]["strategy"]["canary"]["steps"][0]["pause"] = json!({"duration": 7200});
    assert_about(play(&objects, exact()).seconds, 7200.0 + 4.0 * 21.0);
}

#[test]
fn a_lost_pod_goes_beyond_the_budget() {
    let lost = with_incident(10, IncidentKind::LosePod(Some("web-0".to_owned())));
    let options = Options { min_available: Some(IntOrPercent::Percent(75)), ..lost };
    let report = play(&with_rollout("StatefulSet"), options);
    assert_eq!((report.outcome, report.fewest_ready.pods), (Outcome::Finishes, 5));
    assert!(report.has_too_few());
}

#[test]
fn a_lost_node_stops_a_statefulset_but_not_a_deployment() {
    let lost = || with_incident(10, IncidentKind::LoseNode(Some("node-0".to_owned())));
    assert_eq!(play(&with_rollout("StatefulSet"), lost()).outcome, Outcome::NeverFinishes);
    assert_eq!(play(&with_rollout("Deployment"), lost()).outcome, Outcome::Finishes);
}

#[test]
fn pods_that_a_scaling_adds_are_released_too_and_are_not_missing() {
    for objects in [with_rollout("Deployment"), with_statefulset_rollout()] {
        let scaled = with_incident(10, IncidentKind::Scale(16));
        let report =
            play(&objects, Options { min_available: Some(IntOrPercent::Percent(50)), ..scaled });
        assert_eq!((report.outcome, report.end.new_ready), (Outcome::Finishes, 16));
        assert!(!report.has_too_few());
    }
}

#[test]
fn several_runs_report_the_worst_which_its_seed_replays() {
    let objects = with_statefulset_rollout();
    let mut report = play(&objects, Options { runs: 4, ..Options::default() });
    let runs = report.runs.take().unwrap();
    let seconds = runs.seconds.unwrap();
    assert_eq!((runs.finished, seconds.worst), (4, report.seconds));
    assert!(seconds.best < seconds.worst);
    assert_eq!(report, play(&objects, Options { seed: report.seed, ..Options::default() }));
}

#[test]
fn bad_input_is_refused_with_its_place() {
    let refusal = |objects: &[_], options| try_play(objects, options).unwrap_err().to_string();
    let mut mismatched = with_rollout("Deployment");
    mismatched[1]["spec"]["selector"]["matchLabels"]["app"] = "other".into();
    let unknown = with_incident(1, IncidentKind::LosePod(Some("web-9".to_owned())));
    for (error, start) in [
        (refusal(&mismatched, exact()), "web.yaml:2: Deployment web: "),
        (refusal(&[rollout("Deployment")], exact()), "web.yaml:1: Rollout web: its workload"),
        (
            refusal(&with_statefulset_rollout(), unknown),
            "--lose-pod: statefulsetrollout default/web has no Pod",
        ),
        (
            refusal(&with_statefulset_rollout(), with_incident(1, IncidentKind::Scale(20_001))),
            "statefulsetrollout default/web would have 20001 Pods",
        ),
    ] {
        assert!(error.starts_with(start), "{error}");
    }
}
