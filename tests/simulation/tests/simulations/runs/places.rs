//! What each place in a release holds back, with hooks and approvals.

use serde_json::{Value, json};
use simulation::in_virtual_time;

use super::outside::SECRET;
use super::stage::{KINDS, Kind, Stage, hook, job};

async fn answering(kind: Kind, checks: Value, path: &str, status: u16) -> Stage {
    let stage = Stage::new(kind, checks, "RollBack", false).await;
    stage.outside.state().answers.insert(path.to_owned(), status);
    stage.release("app:v2").await;
    stage
}

#[test]
fn a_person_approves_before_the_migration_and_the_first_pod() {
    for kind in KINDS {
        in_virtual_time(async {
            let checks = json!([{"name": "go", "approval": true}, job("migrate", "BeforeRelease")]);
            let mut stage = answering(kind, checks, "", 200).await;
            stage.wait(2000).await;
            stage.until("AwaitingApproval").await;
            assert_eq!(
                (stage.log().len(), stage.outside.scene().await.as_str()),
                (0, "0 new, 0 live")
            );
            stage.waive().await;
            stage.until_over(2).await;
            assert_eq!(stage.log(), ["job migrate: 0 new, 0 live"]);

            // The approval was for that release alone.
            stage.release("app:v3").await;
            stage.until("AwaitingApproval").await;
            stage.wait(100).await;
            assert_eq!(stage.log().len(), 1);
        });
    }
}

#[test]
fn a_failed_smoke_test_rolls_back_before_any_traffic() {
    in_virtual_time(async {
        let mut stage =
            answering(Kind::BlueGreen, json!([hook("smoke", "BeforeTraffic")]), "smoke", 500).await;
        stage.until("Breached").await;
        stage.until_over(0).await;
        assert_eq!(stage.log(), ["call smoke: 2 new, 0 live"; 3]);
    });
}

#[test]
fn a_failure_after_the_last_step_still_rolls_back() {
    for kind in KINDS {
        in_virtual_time(async {
            let mut stage =
                answering(kind, json!([hook("last", "AfterRelease")]), "last", 412).await;
            stage.until("Breached").await;
            stage.until_over(0).await;
            assert_eq!(stage.log(), ["call last: 2 new, 2 live"; 3]);
        });
    }
}

#[test]
fn an_unreachable_hook_holds_and_no_rollback_waits_for_it() {
    for (when, pods) in [
        ("BeforeRelease", "0 new, 0 live"),
        ("BeforeTraffic", "2 new, 0 live"),
        ("AfterRelease", "2 new, 2 live"),
    ] {
        in_virtual_time(async {
            let mut stage =
                answering(Kind::BlueGreen, json!([hook("down", when)]), "down", 503).await;
            stage.wait(1500).await;
            stage.until("Unreachable").await;
            assert_eq!(stage.outside.scene().await, pods);
            stage.release("app:v1").await;
            stage.until_over(0).await;
            let calls = stage.log().len();
            stage.wait(300).await;
            assert_eq!(stage.log().len(), calls);
        });
    }
}

#[test]
fn skipping_a_smoke_test_leaves_the_other_checks_of_its_step() {
    in_virtual_time(async {
        let checks = json!([hook("down", "BeforeTraffic"), hook("health", "DuringStep")]);
        let mut stage = answering(Kind::BlueGreen, checks, "down", 502).await;
        stage.outside.state().answers.insert("health".to_owned(), 500);
        stage.wait(100).await;
        stage.until("Unreachable").await;
        stage.waive().await;
        stage.until("BeyondLimit").await;
        stage.until_over(0).await;
    });
}

#[test]
fn only_a_labelled_secret_is_sent_and_it_is_stored_nowhere() {
    const SECRETS: &str = "/api/v1/namespaces/default/secrets";
    in_virtual_time(async {
        let mut check = hook("private", "BeforeRelease");
        check["headers"] = json!([{"name": "Authorization", "valueFrom": {"secretKeyRef": {"name": "smoke", "key": "token"}}}]);
        let mut stage = answering(Kind::StatefulsetRollout, json!([check]), "", 200).await;
        stage
            .send(
                "POST",
                SECRETS,
                json!({"metadata": {"name": "smoke"}, "stringData": {"token": SECRET}}),
            )
            .await;
        stage.wait(100).await;
        assert!(stage.until("NotConfigured").await.contains("sluice.dev/hook-secret=true"));
        assert_eq!(stage.log().len(), 0);
        let label = json!({"metadata": {"labels": {"sluice.dev/hook-secret": "true"}}});
        stage.send("PATCH", &format!("{SECRETS}/smoke"), label).await;
        stage.until_over(2).await;
        let events =
            stage.send("GET", "/apis/events.k8s.io/v1/events", Value::Null).await.to_string();
        assert!(events.contains("private has passed"), "{events}");
        assert!(!format!("{events}{}", stage.rollout().await).contains(SECRET));
    });
}
