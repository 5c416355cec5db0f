//! What people see of a rejected revision, and what they can do about it.

use fakeapi::{FakeApi, web};
use objects::template::template_fingerprint;
use resources::rejection::{ANNOTATION, RETRY, Record};
use serde_json::{Value, json};
use verbs::change::offer::offers;
use verbs::change::undo::{UndoOptions, undo};
use verbs::change::{RolloutVerb, apply};
use verbs::history::history;
use verbs::name::object;
use verbs::observe::Observation;
use verbs::shown::ShownRollout;
use view::state::RolloutState;
use view::wait::{Goal, WaitState, percent};
use view::workload::essentials;
use view::{Activity, RolloutAction, Summary};

const TESTER: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts/tester";

fn rejected(revision: &str, held: bool) -> Value {
    json!({"revision": revision, "image": "app:v2", "cause": "it crashed", "since": "2026-01-01T00:00:00Z", "held": held})
}

fn by_percent(held: bool) -> (FakeApi, &'static str) {
    let mut rollout = fakeapi::rollout();
    rollout["status"]["rejected"] = rejected("tester-bbb", held);
    rollout["status"]["phase"] = json!("RolloutFailed");
    rollout["status"]["conditions"] = json!([]);
    (FakeApi::rolling_out().with(TESTER, &rollout), "tester")
}

/// A Rollout that holds v2, and its Deployment with the template of `version`.
fn held_objects(version: &str) -> (Value, Value) {
    let (mut rollout, mut deployment) = (web::healthy("False"), web::deployment(version));
    let mut record = rejected("6f9c", true);
    rollout["status"]["rejected"] = record.clone();
    record["restoredVersion"] = json!("v1");
    for (field, version) in [("template", "v2"), ("restored", "v1")] {
        record[field] = json!(template_fingerprint(&web::deployment(version)["spec"]["template"]));
    }
    deployment["metadata"]["annotations"][ANNOTATION] = json!(record.to_string());
    deployment["metadata"]["generation"] = json!(99);
    (rollout, deployment)
}

fn by_steps(version: &str) -> (FakeApi, &'static str) {
    let (rollout, deployment) = held_objects(version);
    (FakeApi::in_steps_with(&rollout, &deployment), "web")
}

#[tokio::test(start_paused = true)]
async fn abort_and_undo_record_the_rejection_with_the_template() {
    for (api, name) in [(FakeApi::rolling_out(), "tester"), (FakeApi::in_steps(), "web")] {
        let (session, name) = (api.session(), object(name).unwrap());
        apply(&session, &name, RolloutVerb::Abort).await.unwrap();
        undo(&session, &name, UndoOptions::default()).await.unwrap();
        assert_eq!(api.patches().len(), 2);
        for patch in api.patches() {
            let record = Record::parse(patch[2]["value"][ANNOTATION].as_str().unwrap()).unwrap();
            assert!(["tester-bbb", "6f9c"].contains(&&*record.rejected.revision), "{record:?}");
            assert!(record.rejected.image.ends_with(":v2"), "{record:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_rollback_says_what_the_next_sync_does() {
    let owner = json!({"manager": "argocd-controller", "fieldsV1": {"f:spec": {"f:template": {}}}});
    let api = |rollout: Value, mut deployment: Value| {
        deployment["metadata"]["managedFields"] = json!([owner]);
        FakeApi::in_steps_with(&rollout, &deployment).session()
    };
    let (session, name) = (api(web::rollout(), web::deployment("v2")), object("web").unwrap());
    let said = apply(&session, &name, RolloutVerb::Abort).await.unwrap().message;
    assert!(said.contains("argocd-controller applies this version again, it is held"), "{said}");
    let session = api(web::healthy("True"), web::deployment_done());
    let undone = undo(&session, &name, UndoOptions::default()).await.unwrap();
    assert!(undone.warning.unwrap().contains("it is released again"));
}

#[tokio::test(start_paused = true)]
async fn no_other_verb_passes_over_the_hold() {
    for (api, name) in [by_percent(true), by_steps("v2"), by_steps("v1")] {
        let (session, name) = (api.session(), object(name).unwrap());
        let mut said = vec![apply(&session, &name, RolloutVerb::Abort).await.unwrap().message];
        for verb in [
            RolloutVerb::Approve { step: None },
            RolloutVerb::ApproveUnlessIdle,
            RolloutVerb::SetPercent(percent("100").unwrap()),
            RolloutVerb::Restart,
        ] {
            said.push(apply(&session, &name, verb).await.unwrap_err().to_string());
        }
        assert!(said.last().unwrap().contains("cannot restart its Pods"), "{said:?}");
        for to_revision in [None, Some(2)] {
            let options = UndoOptions { to_revision, dry_run: false };
            said.push(undo(&session, &name, options).await.unwrap_err().to_string());
        }
        for text in said {
            assert!(
                ["holds back revision", "(app:v2)", "it crashed", "sluice retry"]
                    .iter()
                    .all(|it| text.contains(it)),
                "{text}"
            );
        }
        assert_eq!(api.patches().len(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_retry_says_who_releases_the_revision() {
    for ((api, name), says) in [
        (by_percent(true), "releases it again"),
        (by_percent(false), "the next sync"),
        (by_steps("v2"), "releases it again"),
        (by_steps("v1"), "the next sync"),
    ] {
        let (session, name) = (api.session(), object(name).unwrap());
        let said = apply(&session, &name, RolloutVerb::Retry { seed: 1 }).await.unwrap().message;
        assert!(said.contains(says), "{said}");
        assert_eq!(api.patches()[0]["metadata"]["annotations"][ANNOTATION], RETRY);
    }
}

#[tokio::test(start_paused = true)]
async fn every_view_shows_the_hold_and_offers_only_a_retry() {
    for (api, name) in [by_percent(true), by_steps("v2")] {
        let session = api.session();
        let mut seen = ShownRollout::read(&session, &object(name).unwrap()).await.unwrap();
        assert_eq!(seen.summary().activity(), Activity::Stuck);
        assert_eq!(
            Vec::from_iter(offers(&seen).iter().map(|it| it.action)),
            [RolloutAction::Retry]
        );
        let verdict = Observation::at(&session, &seen.found, &[Goal::Done]).await.unwrap().verdict;
        assert!(
            matches!(&verdict, WaitState::Failed(why) if why.contains("it crashed")),
            "{verdict:?}"
        );
        let revisions = history(&session, &seen.found).await.unwrap().revisions;
        assert_eq!(
            Vec::from_iter(revisions.iter().filter(|it| it.rejected).map(|it| it.revision)),
            [2]
        );
        let view = seen.view(&session).await;
        assert!(!format!("{view:?}").contains("comes back updated"), "{view:?}");
        let verbs = view
            .diagnosis()
            .next
            .iter()
            .filter_map(|it| it.command.strip_prefix("sluice ")?.split(' ').next());
        assert_eq!(Vec::from_iter(verbs), ["retry"]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wait_after_a_retry_does_not_fail_on_the_old_status() {
    let (rollout, mut deployment) = held_objects("v2");
    deployment["metadata"]["annotations"][ANNOTATION] = json!(RETRY);
    let session = FakeApi::in_steps_with(&rollout, &deployment).session();
    let seen = ShownRollout::read(&session, &object("web").unwrap()).await.unwrap();
    let verdict = Observation::at(&session, &seen.found, &[Goal::Done]).await.unwrap().verdict;
    assert!(matches!(verdict, WaitState::Waiting(_)), "{verdict:?}");
}

#[test]
fn a_list_shows_what_runs_while_a_revision_is_held() {
    let mut rollout = fakeapi::rollout();
    rollout["status"] = json!({
        "phase": "RolloutFailed", "observedGeneration": 3, "rolloutIdentity": "two",
        "replicas": 3, "targetReplicas": 3, "updatedReplicas": 3, "readyReplicas": 3,
        "buildMetadata": {"version": "v1"}, "rejected": rejected("tester-bbb", true),
        "conditions": [{"type": "Progressing", "status": "False", "reason": "RevisionRejected"}],
    });
    let mut all = vec![Summary::of_statefulset_rollout(&serde_json::from_value(rollout).unwrap())];
    for (stored, updated) in [("v2", 0), ("v1", 5)] {
        let (rollout, mut deployment) = held_objects(stored);
        deployment["status"]["observedGeneration"] = json!(99);
        deployment["status"]["updatedReplicas"] = json!(updated);
        let rollout = serde_json::from_value(rollout).unwrap();
        // The server's list keeps only the essentials.
        for workload in [essentials(&deployment), deployment] {
            all.push(Summary::of_rollout(&rollout, Some(&workload), None));
        }
    }
    for it in all {
        assert_eq!((&*it.version, it.updated_replicas, it.target_replicas), ("v1", 0, 0), "{it:?}");
        assert_eq!((it.activity(), it.state), (Activity::Stuck, RolloutState::Rejected));
    }
}
