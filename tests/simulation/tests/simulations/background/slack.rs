//! The whole operator with a fake Slack.

use std::sync::Arc;

use controller::ControllerSettings;
use fakeservices::Services;
use fakeservices::slack::Mishap;
use serde_json::{Value, json};
use simulation::services::integrations;
use simulation::{Harness, Operator, in_virtual_time};
use tokio::sync::Notify;

use super::{STATEFULSET_ROLLOUTS, list, request, statefulset, statefulset_rollout, wait};

const CHANNEL: &str = "#rollouts";
const SETS: &str = "/apis/apps/v1/namespaces/default/statefulsets";
const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";

fn operator(harness: &Harness, identity: &str, services: &Services) -> Operator {
    harness.operator_integrated(
        harness.router(),
        identity,
        ControllerSettings::default(),
        integrations(services),
    )
}

#[track_caller]
fn assert_channel(services: &Services, expect: &[&str]) {
    let texts =
        Vec::from_iter(services.slack.messages(CHANNEL).iter().map(|it| it["text"].to_string()));
    let same = texts.iter().zip(expect).all(|(text, part)| text.contains(part));
    assert!(same && texts.len() == expect.len(), "expected {expect:?} in {texts:#?}");
}

/// Patches `web`, and waits long enough for its rollout and a change of leader.
async fn change(harness: &Harness, collection: &str, patch: Value) {
    request(harness, "PATCH", &format!("{collection}/web"), patch).await;
    wait(60).await;
}

async fn roll_out_by_percent(harness: &Harness) {
    request(harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
    change(harness, STATEFULSET_ROLLOUTS, json!({"spec": {"channel": CHANNEL}})).await;
    change(harness, STATEFULSET_ROLLOUTS, statefulset_rollout("app:v2")).await;
}

async fn release_one_step(harness: &Harness) {
    begin_release(harness, json!({"steps": [{"replicas": 1}, {"replicas": "100%"}]})).await;
}

async fn begin_release(harness: &Harness, canary: Value) {
    let mut set = statefulset("app:v1");
    set["spec"]["updateStrategy"] = json!({"type": "OnDelete"});
    request(harness, "POST", SETS, set).await;
    let rollout = json!({
        "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout",
        "metadata": {"name": "web", "annotations": {resources::slack::CHANNEL: CHANNEL}},
        "spec": {
            "workloadRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"},
            "strategy": {"canary": canary},
        },
    });
    request(harness, "POST", ROLLOUTS, rollout).await;
    wait(10).await;
    change(harness, SETS, statefulset("app:v2")).await;
}

async fn release_in_steps(harness: &Harness) {
    release_one_step(harness).await;
    let approval = json!({"status": {"canaryStatus": {"currentStepState": "StepReady"}}});
    request(harness, "PATCH", &format!("{ROLLOUTS}/web/status"), approval).await;
    wait(60).await;
}

/// Runs `scenario` once for each call to Slack, and kills the operator as soon as that call has taken effect.
fn check_crashes(scenario: &impl AsyncFn(&Harness), expect: &[&str], alerts: usize) {
    let run = async |fatal: usize| {
        let (harness, services) = (Harness::start(1).await, Services::default());
        let sent = Arc::new(Notify::new());
        let (mut calls, notify) = (1.., Arc::clone(&sent));
        services.slack.script(move |_, _| {
            (calls.next() == Some(fatal))
                .then_some(Mishap::NoAnswer)
                .inspect(|_| notify.notify_one())
        });
        let starts = async {
            let first = operator(&harness, "one", &services);
            sent.notified().await;
            first.kill().await;
            let _second = operator(&harness, "two", &services);
            std::future::pending::<()>().await;
        };
        tokio::select! { biased;
            () = starts => {}
            () = scenario(&harness) => {}
        }
        assert_channel(&services, expect);
        let (slack, calls) = (&services.slack, services.slack.calls());
        let replies =
            slack.messages(CHANNEL).iter().flat_map(|it| slack.replies(CHANNEL, it)).count();
        assert_eq!(replies, alerts, "killed at call {fatal}");
        // Before the first answer, the channel's ID is unknown and it cannot be searched.
        let posts = calls.iter().filter(|it| it.arguments["channel"] == CHANNEL).count();
        assert_eq!(posts, expect.len() + usize::from(fatal == 1), "killed at call {fatal}");
        calls.len()
    };
    for fatal in 1..=in_virtual_time(run(0)) {
        in_virtual_time(run(fatal));
    }
}

#[test]
fn a_crash_between_sending_and_recording_neither_loses_nor_doubles_a_message() {
    check_crashes(&roll_out_by_percent, &["v1: done", "v1 to v2: done. Target 100%. 2 of 2"], 0);
    check_crashes(&release_in_steps, &["v1 to v2: done. Target 100%. 2 of 2"], 1);
}

/// Runs `scenario` beside an operator.
fn run(scenario: impl AsyncFnOnce(&Harness, &Services)) {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, Services::default());
        let _operator = operator(&harness, "one", &services);
        scenario(&harness, &services).await;
    });
}

#[test]
fn a_refusal_is_a_condition_until_the_result_gets_through() {
    for collection in [STATEFULSET_ROLLOUTS, ROLLOUTS] {
        run(async |harness, services| {
            services.slack.script(|_, _| Some(Mishap::Error("is_archived")));
            match collection {
                STATEFULSET_ROLLOUTS => roll_out_by_percent(harness).await,
                _ => release_in_steps(harness).await,
            }
            let conditions =
                async || list(harness, collection).await[0]["status"]["conditions"].to_string();
            let said = conditions().await;
            assert!(
                ["SlackFailing", CHANNEL, "unarchive"].iter().all(|it| said.contains(it)),
                "{said}"
            );
            services.slack.script(|_, _| None);
            wait(600).await;
            assert_channel(services, &["v1 to v2: done"]);
            assert!(!conditions().await.contains("SlackFailing"));
        });
    }
}

#[test]
fn the_message_has_the_share_of_the_traffic() {
    run(async |harness, services| {
        let service = json!({"metadata": {"name": "web"},
            "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}});
        request(harness, "POST", "/api/v1/namespaces/default/services", service).await;
        let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
        let paths = json!([{"path": "/", "pathType": "Prefix", "backend": backend}]);
        let ingress =
            json!({"metadata": {"name": "web"}, "spec": {"rules": [{"http": {"paths": paths}}]}});
        let ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
        request(harness, "POST", ingresses, ingress).await;
        let canary = json!({
            "trafficRoutings": [{"service": "web", "ingress": {"name": "web"}}],
            "steps": [{"replicas": 1, "traffic": "20%"}, {"replicas": "100%"}],
        });
        begin_release(harness, canary).await;
        assert_channel(services, &["Traffic to the new Pods: 20%"]);
    });
}

#[test]
fn a_release_that_ends_early_says_how() {
    let ends: [(_, _, &[&str]); 4] = [
        (SETS, statefulset("app:v1"), &["v1 to v2: rolled back"]),
        (SETS, statefulset("app:v3"), &["A newer rollout", "to v3: waiting for approval"]),
        (ROLLOUTS, json!({"spec": {"disabled": true}}), &["was disabled"]),
        (
            ROLLOUTS,
            json!({"metadata": {"annotations": {resources::slack::LEVEL: "none"}}}),
            &["turned off"],
        ),
    ];
    for (collection, patch, expect) in ends {
        run(async |harness, services| {
            release_one_step(harness).await;
            assert_channel(services, &["sluice approve rollout/web -n default"]);
            change(harness, collection, patch).await;
            assert_channel(services, expect);
        });
    }
    run(async |harness, services| {
        release_one_step(harness).await;
        request(harness, "DELETE", &format!("{ROLLOUTS}/web"), json!({})).await;
        wait(60).await;
        assert_channel(services, &["was deleted"]);
    });
}

#[test]
fn an_interrupted_rollback_is_not_reported_as_finished() {
    run(async |harness, services| {
        release_one_step(harness).await;
        // The budget keeps the updated Pod from going back.
        let budget = json!({"metadata": {"name": "web"},
            "spec": {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "web"}}}});
        let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
        request(harness, "POST", budgets, budget).await;
        wait(10).await;
        change(harness, SETS, statefulset("app:v1")).await;
        change(harness, SETS, statefulset("app:v3")).await;
        assert_channel(services, &["v1 to v2: no longer tracked", "to v3: blocked"]);
    });
}

#[test]
fn a_failure_is_announced_but_neither_an_old_rollout_nor_scaling() {
    run(async |harness, services| {
        request(harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
        wait(700).await;
        change(
            harness,
            STATEFULSET_ROLLOUTS,
            json!({"spec": {"channel": CHANNEL, "progressDeadlineSeconds": 30, "onFailure": "RollBack"}}),
        )
        .await;
        change(harness, STATEFULSET_ROLLOUTS, statefulset_rollout("app:v2")).await;
        change(
            harness,
            STATEFULSET_ROLLOUTS,
            json!({"spec": {"statefulset": {"spec": {"replicas": 3}}}}),
        )
        .await;
        change(harness, STATEFULSET_ROLLOUTS, statefulset_rollout("app:broken")).await;
        wait(30).await;
        assert_channel(
            services,
            &["v2: done. Target 100%. 2 of 2", "v2 to broken: failed", "broken to v2: rolled back"],
        );
    });
}

#[test]
fn syncs_of_a_rejected_template_repeat_no_message_and_no_callback() {
    run(async |harness, services| {
        let mut rollout = statefulset_rollout("app:v1");
        rollout["spec"]["channel"] = json!(CHANNEL);
        rollout["spec"]["bapi"] = json!({"bapiUrl": services.url, "stageId": "one"});
        request(harness, "POST", STATEFULSET_ROLLOUTS, rollout).await;
        let policy = json!({"progressDeadlineSeconds": 30, "onFailure": "RollBack"});
        change(harness, STATEFULSET_ROLLOUTS, json!({"spec": policy})).await;
        let path = format!("{STATEFULSET_ROLLOUTS}/web?fieldManager=helm-controller");
        // A merge patch leaves the rollback's defaults in the template.
        let sync = async |replicas: usize, cpu: Value| {
            let mut patch = statefulset_rollout("app:broken");
            patch["spec"]["rolloutIdentity"] = json!(replicas.to_string());
            patch["spec"]["percent"] = json!(10 * replicas);
            let set = &mut patch["spec"]["statefulset"]["spec"];
            set["replicas"] = json!(replicas);
            set["template"]["spec"]["containers"][0]["resources"] = json!({"limits": {"cpu": cpu}});
            request(harness, "PATCH", &path, patch).await;
            wait(90).await;
        };
        sync(2, json!("0.5")).await;
        let called = services.releases.received("one");
        for replicas in [3, 4] {
            sync(replicas, json!("500m")).await;
            let status = super::outside::status(harness).await;
            assert!(
                status["rejected"]["held"] == true && status["phase"] == "RolloutFailed",
                "{status}"
            );
            assert_eq!(status["readyReplicas"], replicas);
        }
        assert_eq!(services.releases.received("one"), called);
        assert_channel(services, &["v1: done", "failed", "held back until"]);
    });
}

#[test]
fn an_outdated_crd_that_prunes_the_receipt_causes_no_endless_writes() {
    run(async |harness, services| {
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/\
                    statefulsetrollouts.bedrock.operator.slack.com";
        let mut crd = request(harness, "GET", path, Value::Null).await;
        let status =
            &mut crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"];
        status["properties"]["slackMessage"]["properties"] = json!({"ts": {"type": "string"}});
        request(harness, "PUT", path, crd).await;
        roll_out_by_percent(harness).await;
        let settled = list(harness, STATEFULSET_ROLLOUTS).await;
        assert_eq!(settled[0]["status"]["slackMessage"]["deliveries"], Value::Null);
        wait(60).await;
        assert_eq!(list(harness, STATEFULSET_ROLLOUTS).await, settled);
        assert_channel(services, &["v1: done", "v2: done"]);
    });
}
