//! A StatefulsetRollout's actions: their requests, where they stop, and what they report.

use std::collections::VecDeque;
use std::sync::Mutex;

use cluster::act::statefulset_rollout::act;
use cluster::{ActReport, Proceed};
use engine::action::{PodAction, Victim};
use engine::world::{Applied, Outcome, Refusal, Strategy, Uid};
use futures::StreamExt;
use serde_json::json;

use super::fake_cluster::{FakeCluster, budget, pod, set, usual};
use super::fake_server::{Reply, SentRequest, failure};
use crate::failure_of;

fn victims(ordinals: &[u32]) -> Vec<Victim> {
    let victim = |ordinal: &u32| Victim {
        name: format!("web-{ordinal}"),
        uid: Uid(format!("uid-of-{ordinal}")),
        resource_version: format!("{}", 50 + ordinal),
    };
    ordinals.iter().map(victim).collect()
}

fn evict(ordinals: &[u32]) -> PodAction {
    PodAction::Evict { pods: victims(ordinals) }
}

fn accepted() -> Reply {
    Reply::Json(201, json!({"kind": "Status", "status": "Success", "code": 201}))
}

fn no_room() -> Reply {
    let mut body = failure(429, "Cannot evict pod");
    body["details"] = json!({"causes": [{"reason": "DisruptionBudget", "message": "no room"}]});
    Reply::Json(429, body)
}

fn uid(ordinal: u32) -> Uid {
    Uid(format!("uid-of-{ordinal}"))
}

/// Acts while the server answers with these; what was asked and what is reported.
async fn acted(
    action: &PodAction,
    replies: Vec<Reply>,
    stop_at: usize,
) -> (Vec<SentRequest>, ActReport) {
    let mut replies: VecDeque<Reply> = replies.into();
    let fake =
        FakeCluster::start(usual(), move |_| replies.pop_front().unwrap_or(Reply::Silence)).await;
    let seen = fake.look("web").unwrap();
    let asked = Mutex::new(0);
    let proceed = || {
        let mut asked = asked.lock().unwrap();
        *asked += 1;
        if *asked > stop_at { Proceed::Changed } else { Proceed::Yes }
    };
    let report = act(&fake.api_client, &fake.caches, &seen, action, &proceed).await;
    (fake.log.take(), report)
}

async fn all(action: &PodAction, replies: Vec<Reply>) -> (Vec<SentRequest>, ActReport) {
    acted(action, replies, usize::MAX).await
}

#[tokio::test(start_paused = true)]
async fn evictions_keep_their_order_and_stop_at_the_first_budget_refusal() {
    let (asked, report) = all(&evict(&[3, 2, 1]), vec![accepted(), no_room()]).await;
    let lines: Vec<&str> = asked.iter().map(|asked| asked.line.as_str()).collect();
    assert_eq!(
        lines,
        [
            "POST /api/v1/namespaces/exch/pods/web-3/eviction",
            "POST /api/v1/namespaces/exch/pods/web-2/eviction",
        ]
    );
    assert_eq!(report.accepted, [uid(3)].into());
    let refused = [(uid(2), Refusal::Budget("no room".into())), (uid(1), Refusal::NotTried)];
    assert_eq!(report.refused, refused.into());
    assert_eq!((report.requests, failure_of(&report)), (2, None));
}

#[tokio::test(start_paused = true)]
async fn a_pod_that_is_gone_does_not_stop_the_others() {
    let replies = vec![Reply::failure(409, "another uid"), accepted()];
    let (_, report) = all(&evict(&[3, 2]), replies).await;
    assert_eq!(report.accepted, [uid(2)].into());
    assert_eq!(report.refused, [(uid(3), Refusal::Gone)].into());
}

#[tokio::test(start_paused = true)]
async fn a_pause_between_two_evictions_stops_the_second() {
    let (asked, report) = acted(&evict(&[3, 2]), vec![accepted(), accepted()], 1).await;
    assert_eq!(asked.len(), 1);
    assert_eq!(report.stopped, Some(Proceed::Changed));
    assert_eq!(report.accepted, [uid(3)].into());
    assert_eq!(report.refused, [(uid(2), Refusal::NotTried)].into());
}

#[tokio::test(start_paused = true)]
async fn no_request_is_sent_after_the_lease_is_lost() {
    let (asked, report) = acted(&evict(&[3]), vec![], 0).await;
    assert_eq!(asked, []);
    assert_eq!((report.acted_at, report.requests), (None, 0));
}

#[tokio::test(start_paused = true)]
async fn an_eviction_with_an_unknown_result_ends_the_batch() {
    let (asked, report) = all(&evict(&[3, 2]), vec![Reply::failure(503, "down")]).await;
    assert_eq!(asked.len(), 1);
    assert!(report.failed.is_some() && report.accepted.is_empty());
    assert_eq!(report.refused, [(uid(2), Refusal::NotTried)].into());
}

#[tokio::test(start_paused = true)]
async fn a_slow_eviction_holds_up_no_other_and_counts_until_it_is_answered() {
    let began = tokio::time::Instant::now();
    let (asked, mut report) =
        all(&evict(&[3, 2, 1]), vec![Reply::Silence, accepted(), accepted()]).await;
    assert_eq!((asked.len(), began.elapsed().as_millis() / 10), (3, 10));
    let (mut late, mut outcome) = (std::mem::take(&mut report.late), Outcome::default());
    report.add_to(&mut outcome);
    assert_eq!(outcome.accepted, [1, 2, 3].map(uid).into());
    assert_eq!(outcome.unanswered, [uid(3)].into());

    let answer = late.next().await.unwrap();
    assert!(answer.failed.is_some(), "it times out");
    answer.add_to(&mut outcome);
    assert_eq!((outcome.accepted, outcome.unanswered), ([1, 2].map(uid).into(), [].into()));
    assert_eq!(outcome.refused, [].into(), "it may have taken effect");
}

#[tokio::test(start_paused = true)]
async fn the_next_eviction_waits_until_the_budgets_controller_has_confirmed_the_last() {
    let fake = FakeCluster::start(usual(), |_| accepted()).await;
    let seen = fake.look("web").unwrap();
    let (mut charged, mut terminating) = (budget("web"), pod(3, 102));
    charged["status"]["disruptedPods"] = json!({"web-3": "2026-01-01T00:01:00Z"});
    terminating["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:01:00Z");
    let cluster = async {
        for (plural, object, evictions) in [
            ("poddisruptionbudgets", charged, 1),
            ("pods", terminating, 0),
            ("poddisruptionbudgets", budget("web"), 1),
        ] {
            fake.push(plural, "MODIFIED", object).await;
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
            assert_eq!(fake.log.take().len(), evictions, "after {plural}");
        }
    };
    let action = evict(&[3, 2]);
    tokio::join!(act(&fake.api_client, &fake.caches, &seen, &action, &|| Proceed::Yes), cluster);
}

#[tokio::test(start_paused = true)]
async fn a_server_that_answers_nothing_gets_sixteen_evictions() {
    let (asked, report) = all(&evict(&Vec::from_iter(10..40)), Vec::new()).await;
    assert_eq!((asked.len(), report.refused.len()), (16, 14));
}

#[tokio::test(start_paused = true)]
async fn a_pod_that_has_left_since_the_decision_is_not_charged_to_the_budget() {
    let fake = FakeCluster::start(usual(), |_| accepted()).await;
    let seen = fake.look("web").unwrap();
    let (mut replaced, mut terminating) = (pod(3, 101), pod(2, 102));
    replaced["metadata"]["uid"] = json!("another");
    terminating["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:01:00Z");
    fake.push("pods", "MODIFIED", replaced).await;
    fake.push("pods", "MODIFIED", terminating).await;
    act(&fake.api_client, &fake.caches, &seen, &evict(&[3, 2, 1]), &|| Proceed::Yes).await;
    assert_eq!(fake.log.lines(), ["POST /api/v1/namespaces/exch/pods/web-1/eviction"]);
}

#[tokio::test(start_paused = true)]
async fn opened_pods_are_evicted_only_once_their_controller_has_seen_the_partition() {
    for (observed_generation, evictions) in [(3, 0), (4, 1)] {
        let answer = |_: &_| Reply::ok(json!({"metadata": {"uid": "uid-of-set", "generation": 4}}));
        let fake = FakeCluster::start(usual(), answer).await;
        let seen = fake.look("web").unwrap();
        let mut set = set("web");
        let open = PodAction::Open { partition: 3, percent: None, pods: victims(&[3]) };
        let controller = async {
            tokio::time::sleep(std::time::Duration::from_millis(300)).await;
            assert_eq!(fake.log.take().len(), 1);
            set["metadata"]["resourceVersion"] = json!("102");
            set["status"]["observedGeneration"] = json!(observed_generation);
            fake.push("statefulsets", "MODIFIED", set).await;
        };
        let acting = act(&fake.api_client, &fake.caches, &seen, &open, &|| Proceed::Yes);
        let (report, ()) = tokio::join!(acting, controller);
        assert_eq!((fake.log.take().len(), report.refused.len()), (evictions, 1 - evictions));
    }
}

#[tokio::test(start_paused = true)]
async fn retry_after_from_a_busy_server_is_honoured() {
    let (_, report) = all(&evict(&[3]), vec![Reply::Busy(30)]).await;
    assert_eq!(
        report.refused,
        [(uid(3), Refusal::Overloaded("Too many requests, please try again later.".into()))].into()
    );
    let acted_at = report.acted_at.unwrap();
    assert_eq!(report.hold_until.unwrap().duration_since(acted_at).as_secs(), 30);
}

#[tokio::test(start_paused = true)]
async fn lowering_a_partition_patches_only_the_strategy_of_the_observed_set() {
    let done = Reply::ok(json!({"metadata": {"uid": "uid-of-set", "generation": 4}}));
    let open = PodAction::Open { partition: 3, percent: None, pods: Vec::new() };
    let (mut asked, report) = all(&open, vec![Reply::failure(422, "rejected"), done]).await;
    assert_eq!(
        asked.remove(0).body,
        json!([
            {"op": "test", "path": "/metadata/uid", "value": "uid-of-set"},
            {"op": "test", "path": "/metadata/generation", "value": 3},
            {"op": "add", "path": "/spec/updateStrategy/rollingUpdate/partition", "value": 3},
        ])
    );
    // A rejected JSON patch says nothing of the reason.
    assert_eq!(asked.len(), 1);
    assert_eq!(
        asked[0].line,
        "PATCH /apis/apps/v1/namespaces/exch/statefulsets/web?fieldManager=sluice"
    );
    assert_eq!(asked[0].content, "application/merge-patch+json");
    assert_eq!(
        asked[0].body,
        json!({
            "metadata": {"resourceVersion": "50", "uid": "uid-of-set"},
            "spec": {"updateStrategy": {
                "type": "RollingUpdate", "rollingUpdate": {"partition": 3},
            }},
        })
    );
    assert_eq!(report.accepted, [].into());
}

#[tokio::test(start_paused = true)]
async fn the_desired_set_is_force_applied_to_the_observed_one() {
    let action = PodAction::Apply { strategy: Strategy::RollingUpdate { partition: 4 } };
    let (asked, report) =
        all(&action, vec![Reply::ok(json!({"metadata": {"uid": "uid-of-set", "generation": 9}}))])
            .await;
    assert_eq!(
        asked[0].line,
        "PATCH /apis/apps/v1/namespaces/exch/statefulsets/web?fieldManager=sluice&force=true"
    );
    assert_eq!(asked[0].content, "application/apply-patch+yaml");
    let body = &asked[0].body;
    assert_eq!(
        body["metadata"],
        json!({
            "name": "web", "namespace": "exch", "uid": "uid-of-set",
            "annotations": {"sluice.dev/owned-by": "uid-of-web"},
        })
    );
    assert_eq!(body["spec"]["updateStrategy"]["rollingUpdate"]["partition"], 4);
    assert_eq!(body["spec"]["template"]["spec"]["containers"][0]["image"], "repo/web:v2");
    assert_eq!(body.get("status"), None);
    assert_eq!(report.applied.unwrap().generation, 9);
}

#[tokio::test(start_paused = true)]
async fn a_strategy_patch_keeps_the_applied_hash_unless_another_client_edited_the_set() {
    /// `image` is what the set runs; the rollout asks for `repo/web:v2`.
    async fn check(image: &str, applied_at: Option<i64>, expect: Option<i64>) {
        let mut objects = usual();
        objects[1].1["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
        let mut done = Some(Reply::ok(json!({"metadata": {"uid": "uid-of-set", "generation": 4}})));
        let fake =
            FakeCluster::start(objects, move |_| done.take().unwrap_or(Reply::Silence)).await;
        let mut seen = fake.look("web").unwrap();
        let applied =
            |generation| Applied { uid: "uid-of-set".into(), hash: "h".into(), generation };
        seen.world.status.applied = applied_at.map(applied);
        let action = PodAction::SetStrategy { strategy: Strategy::OnDelete };
        let report = act(&fake.api_client, &fake.caches, &seen, &action, &|| Proceed::Yes).await;
        assert_eq!(
            fake.log.take()[0].body["spec"],
            json!({"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}})
        );
        assert_eq!(report.applied, expect.map(applied), "{image} {applied_at:?}");
    }
    check("repo/web:v2", None, None).await;
    check("repo/web:v2", Some(2), Some(4)).await;
    check("repo/web:v1", Some(3), Some(4)).await;
    check("repo/web:v1", Some(2), None).await;
}

#[tokio::test(start_paused = true)]
async fn a_refused_write_says_whether_the_rollout_has_to_change() {
    async fn check(reply: Reply, invalid: bool, words: &str) {
        let action = PodAction::Apply { strategy: Strategy::OnDelete };
        let (_, report) = all(&action, vec![reply]).await;
        let refused = report.apply_refused.unwrap();
        assert_eq!(refused.invalid, invalid);
        assert!(refused.message.contains(words), "{}", refused.message);
    }
    let immutable = "StatefulSet.apps \"web\" is invalid: spec: Forbidden: updates to statefulset";
    check(Reply::failure(422, immutable), true, immutable).await;
    let undeclared = "failed to create typed patch object: .spec.x: field not declared in schema";
    check(Reply::failure(500, undeclared), true, undeclared).await;
    let twice = "failed to create typed patch object (shop/web; apps/v1, Kind=StatefulSet): \
                 .spec.template.spec.containers[name=\"c\"].env: duplicate entries for key [name=\"A\"]";
    check(Reply::failure(500, twice), true, twice).await;
    let forbidden = "statefulsets.apps \"web\" is forbidden: User \"x\" cannot patch resource";
    check(Reply::failure(403, forbidden), false, "`sluice install`").await;
    check(Reply::failure(404, "namespaces \"exch\" not found"), false, "namespaces").await;
}

#[tokio::test(start_paused = true)]
async fn a_server_error_is_reported_with_its_message_and_not_as_a_refusal() {
    let action = PodAction::Apply { strategy: Strategy::OnDelete };
    let words = "failed calling webhook \"x.example\": connection refused";
    let (_, report) = all(&action, vec![Reply::failure(500, words)]).await;
    assert_eq!(report.apply_failed.unwrap().message, words);
    assert_eq!(report.apply_refused, None);
    let (_, report) = all(&action, vec![Reply::failure(409, "has been modified")]).await;
    assert_eq!(report.apply_failed, None, "somebody was faster, which passes");
}

#[tokio::test(start_paused = true)]
async fn an_immutable_change_is_named_when_the_server_does_not() {
    let live = json!({"metadata": {"name": "web"}, "spec": {"serviceName": "other"}});
    let refusal = Reply::failure(422, "updates to statefulset spec for other fields are forbidden");
    let mut objects = usual();
    objects[0].1["spec"]["statefulset"]["spec"]["serviceName"] = json!("web");
    let mut replies: VecDeque<Reply> = [refusal, Reply::ok(live)].into();
    let fake =
        FakeCluster::start(objects, move |_| replies.pop_front().unwrap_or(Reply::Silence)).await;
    let seen = fake.look("web").unwrap();
    let action = PodAction::Apply { strategy: Strategy::OnDelete };
    let report = act(&fake.api_client, &fake.caches, &seen, &action, &|| Proceed::Yes).await;
    let message = report.apply_refused.unwrap().message;
    assert!(message.contains("spec.statefulset.spec.serviceName differs"), "{message}");
}

#[tokio::test(start_paused = true)]
async fn replicas_dropped_from_the_spec_change_owner_before_the_apply() {
    /// What is asked of the server when the manager of `replicas` is this one.
    async fn check(manager: &str, expect: &[&str]) {
        let live = json!({
            "metadata": {"name": "web", "uid": "uid-of-set", "resourceVersion": "40",
                "managedFields": [{"manager": manager, "operation": "Apply",
                    "fieldsV1": {"f:spec": {"f:replicas": {}}}}]},
            "spec": {"replicas": 7},
        });
        let mut objects = usual();
        let asked = objects[0].1["spec"]["statefulset"]["spec"].as_object_mut().unwrap();
        asked.remove("replicas");
        let fake = FakeCluster::start(objects, move |asked| match asked.line.starts_with("GET ") {
            true => Reply::ok(live.clone()),
            false => Reply::ok(json!({"metadata": {"uid": "uid-of-set", "generation": 9}})),
        })
        .await;
        let seen = fake.look("web").unwrap();
        let action = PodAction::Apply { strategy: Strategy::OnDelete };
        let report = act(&fake.api_client, &fake.caches, &seen, &action, &|| Proceed::Yes).await;
        assert_eq!(report.applied.unwrap().generation, 9);
        let asked = fake.log.take();
        let path = "/apis/apps/v1/namespaces/exch/statefulsets/web";
        let lines: Vec<String> = asked.iter().map(|asked| asked.line.replace(path, "")).collect();
        assert_eq!(lines, expect);
        for handed in asked.iter().filter(|asked| asked.line.contains("sluice-replicas")) {
            assert_eq!(handed.body["spec"], json!({"replicas": 7}));
            assert_eq!(handed.body["metadata"]["resourceVersion"], "40");
        }
    }
    let apply = "PATCH ?fieldManager=sluice&force=true";
    let hand_over = "PATCH ?fieldManager=sluice-replicas&force=true";
    check("sluice", &["GET ", hand_over, apply]).await;
    check("autoscaler", &["GET ", apply]).await;
}

#[tokio::test(start_paused = true)]
async fn a_write_with_an_unknown_result_is_not_a_refusal() {
    for reply in [Reply::failure(409, "uid mismatch"), Reply::failure(500, "etcd"), Reply::Silence]
    {
        let action = PodAction::Apply { strategy: Strategy::OnDelete };
        let (_, report) = all(&action, vec![reply]).await;
        assert_eq!((report.apply_refused, report.applied), (None, None));
        assert!(report.failed.is_some());
    }
}

#[test]
fn a_report_replaces_refusals_and_adds_to_what_was_accepted() {
    let applied = Applied { uid: "uid-of-set".into(), hash: "h".into(), generation: 1 };
    let mut outcome = Outcome {
        accepted: [uid(1)].into(),
        refused: [(uid(2), Refusal::Overloaded("busy".into()))].into(),
        applied: Some(applied.clone()),
        ..Outcome::default()
    };
    let nothing = ActReport { stopped: Some(Proceed::NotLeading), ..ActReport::default() };
    let before = outcome.clone();
    nothing.add_to(&mut outcome);
    assert_eq!(outcome, before);
    let report = ActReport { accepted: [uid(2)].into(), requests: 1, ..ActReport::default() };
    report.add_to(&mut outcome);
    assert_eq!(outcome.accepted, [uid(1), uid(2)].into());
    assert_eq!(outcome.refused, [].into());
    assert_eq!(outcome.applied, Some(applied));
}

#[tokio::test(start_paused = true)]
async fn a_set_that_was_replaced_under_its_name_is_a_conflict_and_no_invalid_spec() {
    let mut answer = super::fake_server::failure(422, "metadata.uid: field is immutable");
    answer["details"]["causes"] = json!([{"reason": "FieldValueInvalid", "field": "metadata.uid"}]);
    let action = PodAction::Apply { strategy: Strategy::OnDelete };
    let (_, report) = all(&action, vec![Reply::Json(422, answer)]).await;
    assert_eq!((report.apply_refused, report.apply_failed), (None, None));
    assert!(report.failed.is_some(), "it is tried again");
}
