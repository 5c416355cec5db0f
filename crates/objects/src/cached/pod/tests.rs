//! Decoding of restarts, init containers and in-place updates.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::*;

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(1_800_000_000 + second).unwrap()
}

fn decode(annotations: &Value, status: &Value) -> Pod {
    let pod = json!({"metadata": {"annotations": annotations}, "status": status});
    serde_json::from_value::<CachedPod>(pod).unwrap().pod
}

fn restarted(started: Option<i64>, finished: i64) -> Value {
    let exit = json!({"exitCode": 143, "startedAt": started.map(at), "finishedAt": at(finished)});
    let state = json!({"running": {"startedAt": at(finished + 1)}});
    json!({"restartCount": 2, "state": state, "lastState": {"terminated": exit}})
}

#[test]
fn a_pod_serves_since_it_became_ready_or_a_container_last_started() {
    for (ready, started, expect) in
        [("True", 5, Some(9)), ("True", 20, Some(20)), ("False", 20, None)]
    {
        let running = |second| json!({"state": {"running": {"startedAt": at(second)}}});
        let pod = json!({"status": {
            "conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": at(9)}],
            "containerStatuses": [running(started), running(1)],
        }});
        let pod = serde_json::from_value::<CachedPod>(pod).unwrap();
        assert_eq!(pod.serving_since(), expect.map(at));
    }
}

#[test]
fn the_ip_address_is_kept() {
    assert_eq!(decode(&json!({}), &json!({"podIP": "10.0.0.7"})).ip.as_deref(), Some("10.0.0.7"));
    assert_eq!(decode(&json!({}), &json!({})).ip, None);
}

#[test]
fn restarts_of_containers_and_sidecars_count_but_not_those_of_a_completed_init_container() {
    let restart = |list: &str, container: &Value| {
        decode(&json!({}), &json!({list: [container]})).restart.as_ref().map(|it| it.at)
    };
    let mut container = restarted(Some(1), 5);
    assert_eq!(restart("containerStatuses", &container), Some(at(5)));
    assert_eq!(restart("initContainerStatuses", &container), Some(at(5)));
    container["lastState"] = json!({});
    assert_eq!(restart("containerStatuses", &container), Some(at(6)));
    container["restartCount"] = json!(0);
    assert_eq!(restart("containerStatuses", &container), None);
    let mut init = restarted(Some(1), 5);
    init["state"] = json!({"terminated": {"exitCode": 0, "finishedAt": at(9)}});
    assert_eq!(restart("initContainerStatuses", &init), None);
}

#[test]
fn an_in_place_update_is_no_crash_but_an_exit_after_it_is() {
    let state = json!({"updateTimestamp": at(10)}).to_string();
    let annotations = json!({"apps.kruise.io/inplace-update-state": state});
    let gate =
        json!({"type": "InPlaceUpdateReady", "status": "True", "lastTransitionTime": at(15)});
    for (started, finished, crash) in
        [(Some(1), 12, false), (None, 12, false), (Some(13), 14, true), (None, 20, true)]
    {
        let status =
            json!({"conditions": [gate], "containerStatuses": [restarted(started, finished)]});
        let pod = decode(&annotations, &status);
        assert_eq!((pod.restart.is_some(), pod.trouble.is_some()), (crash, crash), "{status}");
    }
}

#[test]
fn without_the_readiness_gate_an_in_place_update_is_ready_once_the_new_image_runs() {
    let state =
        json!({"updateTimestamp": at(10), "lastContainerStatuses": {"app": {"imageID": "old"}}});
    for (case, wanted, image, id, started, ready) in [
        ("the kubelet has not noticed", "app:v2", "app:v1", "old", 1, false),
        ("nor a similar name", "app:v2", "my-app:v2", "old", 1, false),
        ("nor a new digest", "app@new", "app", "old", 1, false),
        ("restarted", "app:v2", "app:v2", "new", 12, true),
        ("the node's clock is behind", "app:v2", "app:alias", "new", 8, true),
        ("another tag of the same image", "app:v2", "app:v1", "old", 12, true),
        ("reverted before the kubelet noticed", "app:v1", "app:v1", "old", 1, true),
        ("reverted to a short name", "app", "registry.example/app:latest", "old", 1, true),
        ("reverted to a digest", "app@old", "app", "old", 1, true),
    ] {
        let pod = json!({
            "metadata": {"annotations": {"apps.kruise.io/inplace-update-state": state.to_string()}},
            "spec": {"containers": [{"name": "proxy", "image": "proxy"}, {"name": "app", "image": wanted}]},
            "status": {
                "conditions": [{"type": "Ready", "status": "True"}],
                "containerStatuses": [
                    {"name": "app", "image": image, "imageID": id, "state": {"running": {"startedAt": at(started)}}},
                    {"name": "proxy", "image": "proxy:latest", "state": {"running": {"startedAt": at(1)}}},
                ],
            },
        });
        let cached: CachedPod = serde_json::from_value(pod).unwrap();
        assert_eq!(cached.pod.ready_since, ready.then(|| at(started)), "{case}");
    }
}

#[test]
fn an_in_place_update_is_ready_only_once_kruise_agrees() {
    fn check(in_place: Option<(&str, &str)>, expect: Option<&str>) {
        let at = |time: &str| format!("2026-01-01T00:00:{time}Z");
        let mut conditions =
            vec![json!({"type": "Ready", "status": "True", "lastTransitionTime": at("05")})];
        conditions.extend(in_place.map(|(status, time)| {
            json!({"type": "InPlaceUpdateReady", "status": status, "lastTransitionTime": at(time)})
        }));
        let pod: Value =
            json!({"metadata": {"name": "shop-x"}, "status": {"conditions": conditions}});
        let seen: CachedPod = serde_json::from_value(pod).unwrap();
        let expect: Option<Timestamp> = expect.map(|time| at(time).parse().unwrap());
        assert_eq!(seen.pod.ready_since, expect, "{in_place:?}");
    }
    check(None, Some("05"));
    check(Some(("True", "01")), Some("05"));
    // The kubelet has not updated Ready yet.
    check(Some(("False", "09")), None);
    check(Some(("True", "09")), Some("09"));
}

#[test]
fn a_first_crash_has_no_restarts_to_count() {
    let exit = json!({"exitCode": 1, "reason": "Error", "finishedAt": at(5)});
    let container = json!({"name": "web", "restartCount": 0, "state": {"terminated": exit}});
    let pod = decode(&json!({}), &json!({"containerStatuses": [container]}));
    let message = format!("container web ended with exit code 1 at {}", at(5));
    assert_eq!(pod.trouble.as_ref().unwrap().message, message);
    assert_eq!(pod.restart.as_ref().unwrap().container, "web");
}

#[test]
fn a_back_off_keeps_the_runtimes_error_but_never_quotes_the_containers_log() {
    for (reason, quoted) in [("StartError", true), ("Error", false)] {
        let exit =
            json!({"exitCode": 128, "reason": reason, "message": "exec: \"serve\":\nnot found"});
        let container = json!({
            "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": exit},
        });
        let message = decode(&json!({}), &json!({"containerStatuses": [container]}))
            .trouble
            .take()
            .unwrap()
            .message;
        assert_eq!(message.ends_with(": exec: \"serve\": not found"), quoted, "{message}");
    }
}

#[test]
fn the_exit_in_a_shutdown_is_no_crash() {
    let exit = json!({"exitCode": 143, "reason": "Error", "finishedAt": at(5)});
    let pod = json!({
        "metadata": {"deletionTimestamp": at(5), "deletionGracePeriodSeconds": 0},
        "status": {"phase": "Failed", "containerStatuses": [{"state": {"terminated": exit}}]},
    });
    let pod = serde_json::from_value::<CachedPod>(pod).unwrap().pod;
    assert_eq!((&pod.trouble, &pod.restart), (&None, &None));
}

#[test]
fn a_pod_waits_for_a_running_init_container_but_not_for_a_started_sidecar() {
    let running =
        |name, started| json!({"name": name, "started": started, "state": {"running": {}}});
    let waiting = json!({"name": "migrate", "state": {"waiting": {"reason": "PodInitializing"}}});
    for (statuses, expect) in [
        ([running("proxy", true), running("migrate", true)], Some("migrate")),
        ([running("proxy", false), waiting.clone()], Some("proxy")),
        ([running("proxy", true), waiting], None),
    ] {
        let pod = json!({
            "spec": {"initContainers": [{"name": "proxy", "restartPolicy": "Always"}, {"name": "migrate"}]},
            "status": {"phase": "Pending", "initContainerStatuses": statuses},
        });
        let pod = serde_json::from_value::<CachedPod>(pod).unwrap().pod;
        assert_eq!((pod.init_container.as_deref(), &pod.trouble), (expect, &None));
    }
}

#[test]
fn a_pod_with_ready_containers_waits_for_the_gate_that_has_not_passed() {
    let gates = ["KruisePodReady", "example.com/warm", "example.com/registered"];
    for (passed, expect) in [
        (&[][..], None),
        (&["ContainersReady", gates[1]], Some(gates[2])),
        (&["ContainersReady", gates[1], gates[2]], None),
    ] {
        let conditions =
            Vec::from_iter(passed.iter().map(|it| json!({"type": it, "status": "True"})));
        let pod = json!({
            "spec": {"readinessGates": gates.map(|it| json!({"conditionType": it}))},
            "status": {"phase": "Running", "conditions": conditions},
        });
        let pod = serde_json::from_value::<CachedPod>(pod).unwrap().pod;
        assert_eq!(pod.readiness_gate.as_deref(), expect);
    }
}
