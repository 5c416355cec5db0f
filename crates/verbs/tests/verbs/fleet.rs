//! Nodes, groups and leaks: what the views say, and what the verbs write.

use engine::remedy::Remedy;
use engine::world::ObjectName;
use fakeapi::{FakeApi, embedded, web};
use resources::update_rules::{GROUP, UPDATE_BY};
use serde_json::{Value, json};
use verbs::change::offer::offers;
use verbs::change::{RolloutVerb, apply};
use verbs::detail::AnyView;
use verbs::find::find;
use verbs::name::{RolloutName, object};
use verbs::observe::Observation;
use verbs::shown::ShownRollout;
use view::Summary;
use view::wait::{Goal, WaitState};
use view::{Activity, ListedRollout, RolloutAction};

use crate::detail::view_of;

const STRANDED: &str = "1 Pod is down because of Nodes: tester-2 (Node node-0 is unreachable)";
const SINCE: &str = "2026-11-29T11:40:00Z";

fn condition(kind: &str, reason: &str, message: &str) -> Value {
    json!({"type": kind, "status": "True", "reason": reason, "message": message, "lastTransitionTime": SINCE})
}

fn name(text: &str) -> RolloutName {
    object(text).expect("a name")
}

/// `tester` in the group `db`, held for this reason.
fn held(reason: &str, message: &str) -> Value {
    let mut rollout = fakeapi::rollout();
    let blocked = (reason != "WaitingForTurn").then_some("Blocked");
    let kinds = blocked.into_iter().chain(["Progressing"]);
    rollout["metadata"]["annotations"] = json!({GROUP: "db"});
    rollout["status"]["conditions"] = kinds.map(|it| condition(it, reason, message)).collect();
    rollout["status"]["reason"] = message.into();
    rollout["status"]["group"] = json!({"name": "db", "turn": "db-a"});
    rollout
}

fn column<'a>(rows: &'a Value, field: &str) -> Vec<&'a str> {
    rows.as_array().into_iter().flatten().filter_map(|it| it[field].as_str()).collect()
}

#[tokio::test(start_paused = true)]
async fn a_block_by_nodes_leads_to_them_and_to_the_limit_before_any_rollback() {
    let set = ObjectName {
        kind: "StatefulSet".into(),
        namespace: "default".into(),
        name: "tester".into(),
        container: None,
    };
    for (remedy, expected) in [
        (Remedy::FixNodesOrRaiseLimit, "sluice.dev/max-unavailable=2"),
        (Remedy::FixNodesOrWidenBudget, r#"{"spec":{"maxUnavailable":2}}"#),
        (Remedy::FixNodesOrRaiseMaxUnavailable, r#"{"rollingUpdate":{"maxUnavailable":2}}"#),
    ] {
        let rollout =
            held("NodeUnavailable", &format!("batch 2 of 3; {STRANDED}; {}", remedy.text(&set)));
        let view = view_of(FakeApi::rolling_out(), &rollout).await;
        let [nodes, room, abort] = column(&view["next"], "command")[..] else { panic!("{view}") };
        assert_eq!(nodes, "kubectl get nodes");
        assert_eq!(view["strandedReplicas"], 1);
        assert!(room.contains(expected) && abort.contains(" abort "), "{view}");
        assert!(view["cause"].is_null() && view["warnings"].is_null(), "{view}");
    }
}

#[tokio::test(start_paused = true)]
async fn holds_from_outside_lead_to_their_source_and_only_blocks_are_stuck() {
    for (reason, message, first, since) in [
        ("WaitingForTurn", "in group db it is the turn of db-a", "sluice get db-a ", None),
        (
            "GroupMemberDown",
            "until all Pods of db-b in group db are available",
            "sluice get db-b ",
            Some(SINCE),
        ),
        ("EvictionRefused", "failed calling webhook", "kubectl get validatingwebhook", Some(SINCE)),
    ] {
        let rollout = held(reason, message);
        let view = view_of(FakeApi::rolling_out(), &rollout).await;
        let next = column(&view["next"], "command");
        assert!(next[0].starts_with(first), "{next:?}");
        assert_eq!(next[1].contains("sluice.dev/group-"), message.contains("group"), "{next:?}");
        assert_eq!(view["group"], json!({"name": "db", "turn": "db-a"}));
        let listed = ListedRollout::from(Summary::of_statefulset_rollout(
            &serde_json::from_value(rollout).unwrap(),
        ));
        assert_eq!(listed.activity == Activity::Stuck, since.is_some());
        assert_eq!(listed.since.map(|it| it.to_string()).as_deref(), since);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wait_does_without_stranded_pods_and_without_no_others() {
    let ready = "BatchRelease is at state Ready, rollout-id web-v2, step 2";
    for (lacking, expected) in [(1, true), (2, false)] {
        let pods = json!({"canaryReplicas": 3 - lacking, "canaryReadyReplicas": 3 - lacking, "message": ready});
        let mut ended = web::deployment_done();
        for count in ["updatedReplicas", "readyReplicas"] {
            ended["status"][count] = json!(5 - lacking);
        }
        for (mut rollout, workload, goal) in [
            (web::healthy("True"), ended, Goal::Done),
            (web::rollout_at(&json!({}), &pods), web::deployment("v2"), Goal::Paused),
        ] {
            let conditions = rollout["status"]["conditions"].as_array_mut().unwrap();
            conditions.push(condition("PodsStranded", "NodeUnavailable", STRANDED));
            let session = FakeApi::in_steps_with(&rollout, &workload).session();
            let found = find(&session, &name("web")).await.unwrap();
            let seen = Observation::at(&session, &found, &[goal]).await.unwrap();
            let says_so = matches!(&seen.verdict, WaitState::Reached(it) if it.ends_with("1 down because of Nodes"));
            assert_eq!(says_so, expected, "{:?}", seen.verdict);
            assert_eq!(seen.summary.warnings[0].message, STRANDED);
            if expected {
                let approved = apply(&session, &name("web"), RolloutVerb::ApproveUnlessIdle).await;
                assert_eq!(approved.unwrap().warnings[0].message, STRANDED);
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn lost_nodes_are_rolled_back_or_accepted_for_one_revision() {
    let mut rollout = web::rollout();
    rollout["status"]["conditions"] = json!([condition("Blocked", "NodesLost", "lost")]);
    let api = FakeApi::in_steps();
    let view = view_of(api.clone(), &rollout).await;
    let expected = ["abort", "retry"].map(|it| format!("sluice {it} rollout/web -n default"));
    assert_eq!(column(&view["next"], "command"), expected);
    apply(&api.session(), &name("web"), RolloutVerb::Retry { seed: 1 }).await.unwrap();
    assert_eq!(
        api.patches(),
        [json!({"metadata": {"annotations": {"sluice.dev/accept-lost-nodes": "6f9c"}}})]
    );
}

#[tokio::test(start_paused = true)]
async fn an_abort_and_a_retry_after_a_rollback_pass_the_turn_on() {
    let mut failed = web::healthy("False");
    failed["status"]["conditions"] = json!([condition("Stalled", "RolledBack", "")]);
    for (mut rollout, verb) in
        [(web::rollout(), RolloutVerb::Abort), (failed, RolloutVerb::Retry { seed: 1 })]
    {
        rollout["status"]["group"] = json!({"name": "db", "turn": "web"});
        let listed = ListedRollout::from(Summary::of_rollout(
            &serde_json::from_value(rollout.clone()).unwrap(),
            None,
            None,
        ));
        assert_eq!(listed.activity == Activity::Stuck, verb != RolloutVerb::Abort);
        let api = FakeApi::in_steps_with(&rollout, &web::deployment("v2"));
        let done = apply(&api.session(), &name("web"), verb).await.unwrap();
        assert!(done.message.contains("with a pending change"), "{done:?}");
        assert_eq!(api.patches()[0]["spec"]["changeID"].is_string(), done.action == "retry");
    }
}

#[tokio::test(start_paused = true)]
async fn a_version_that_has_leaked_to_all_pods_can_still_be_approved_or_aborted() {
    let mut rollout = fakeapi::rollout();
    rollout["status"] = json!({
        "phase": "RolloutDone", "observedGeneration": 3, "rolloutIdentity": "two",
        "replicas": 4, "targetReplicas": 2, "updatedReplicas": 4, "readyReplicas": 4,
        "updateRevision": "tester-bbb", "history": {"finished": ["tester-aaa"]},
        "conditions": [condition("Progressing", "Completed", "")],
    });
    let api = FakeApi::rolling_out().with("/api/v1/namespaces/default/pods", &json!({"items": []}));
    let view = view_of(api.clone(), &rollout).await;
    assert!(column(&view["next"], "command")[0].ends_with("--percent 100"), "{view}");
    let seen = ShownRollout::read(&api.session(), &name("tester")).await.unwrap();
    assert_eq!(seen.summary().activity(), Activity::Approval);
    assert_eq!(seen.facts.stable().unwrap().version, "v1");
    let actions: Vec<_> = offers(&seen).iter().map(|it| it.action).collect();
    assert_eq!(actions, [RolloutAction::Approve, RolloutAction::Rollback]);
}

#[tokio::test(start_paused = true)]
async fn update_by_warns_of_leaks_and_of_a_single_domain_outside_a_group() {
    for (second, annotations, policy, expected) in [
        ("a", json!({UPDATE_BY: "rack"}), "Report", &["LeaksNotPrevented", "OneDomain"][..]),
        ("b", json!({UPDATE_BY: "rack"}), "Pause", &["LeaksNotPrevented"]),
        ("a", json!({UPDATE_BY: "rack", GROUP: "db"}), "Ignore", &[]),
    ] {
        let node = |rack| json!({"metadata": {"labels": {"rack": rack}}});
        let api = FakeApi::rolling_out()
            .with("/api/v1/nodes/node-0", &node("a"))
            .with("/api/v1/nodes/node-1", &node(second));
        let mut rollout = fakeapi::rollout();
        (rollout["metadata"]["annotations"], rollout["spec"]["versionLeak"]) =
            (annotations, policy.into());
        assert_eq!(column(&view_of(api, &rollout).await["warnings"], "reason"), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_that_selects_other_nodes_is_warned_of() {
    let session = embedded::embedded().await;
    embedded::workload(&session, "DaemonSet").await;
    let pods = session.list("/api/v1/namespaces/default/pods", "pods").await.unwrap();
    let stable = &pods[0]["metadata"]["labels"]["controller-revision-hash"];
    embedded::rollout(&session, "DaemonSet", &json!({}), &json!({"stableRevision": stable})).await;
    for (accepted, expected) in [("other", "the release fails"), ("6f9c", "which sluice.dev/")] {
        let change = json!({
            "metadata": {"annotations": {"sluice.dev/accept-lost-nodes": accepted}},
            "spec": {"template": {"spec": {"nodeSelector": {"pool": "none"}}}},
        });
        session
            .merge(&format!("{}/web", embedded::path("DaemonSet")), &change, "web")
            .await
            .unwrap();
        let found = find(&session, &name("web")).await.unwrap();
        let view = json!(AnyView::read(&session, &found).await.unwrap());
        let said = column(&view["warnings"], "message").concat();
        assert!(said.contains("loses 3 of its 3 Nodes") && said.contains(expected), "{said}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_that_ended_without_a_stranded_pod_is_undone_and_not_aborted() {
    let mut rollout = fakeapi::rollout();
    rollout["spec"]["percent"] = 100.into();
    rollout["status"]["phase"] = "RolloutDone".into();
    rollout["status"]["history"] =
        json!({"finished": ["tester-bbb", "tester-aaa"], "attempted": "tester-bbb"});
    rollout["status"]["conditions"] =
        json!([condition("PodsStranded", "NodeUnavailable", STRANDED)]);
    let (api, path) = (FakeApi::rolling_out(), "/api/v1/namespaces/default/pods");
    let mut pods = api.session().list(path, "pods").await.unwrap();
    pods.retain(|it| it["metadata"]["name"] == "tester-2");
    pods[0]["metadata"]["labels"]["controller-revision-hash"] = "tester-aaa".into();
    view_of(api.clone().with(path, &json!({"items": pods})), &rollout).await;
    let refusal = apply(&api.session(), &name("tester"), RolloutVerb::Abort).await.unwrap_err();
    assert!(refusal.to_string().contains("sluice undo"), "{refusal}");
}
