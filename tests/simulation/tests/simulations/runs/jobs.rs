//! Jobs that fail, cannot start, or lose their result.

use serde_json::json;
use simulation::in_virtual_time;

use super::outside::Program;
use super::stage::{KINDS, Kind, Stage, job};

const MIGRATE: &str = "job migrate: 0 new, 0 live";

/// A release whose migration does this.
async fn migrating(kind: Kind, program: Program, on_failure: &str) -> Stage {
    let stage = Stage::new(kind, json!([job("migrate", "BeforeRelease")]), on_failure, false).await;
    set(&stage, program);
    stage.release("app:v2").await;
    stage
}

fn set(stage: &Stage, program: Program) {
    stage.outside.state().programs.insert("migrate".to_owned(), program);
}

/// Nothing moves by itself, and nothing is rolled back.
async fn expect_held(stage: &mut Stage, reason: &str) {
    stage.until(reason).await;
    stage.wait(700).await;
    stage.until(reason).await;
    assert!(stage.check().await.is_open());
    assert_eq!(stage.outside.scene().await, "0 new, 0 live");
}

async fn expect_second_run_after_retry(stage: &mut Stage) {
    assert_eq!(stage.log(), [MIGRATE]);
    set(stage, Program::Succeeds);
    stage.retry().await;
    stage.until_over(2).await;
    assert_eq!(stage.log(), [MIGRATE; 2]);
}

#[test]
fn a_failure_shows_its_log_and_only_a_retry_runs_the_job_again() {
    for kind in KINDS {
        in_virtual_time(async {
            let mut stage = migrating(kind, Program::Fails, "Hold").await;
            let message = stage.until("JobFailed").await;
            assert!(
                message.contains("exited with 1")
                    && message.contains("kubectl logs -n default job/web-migrate-"),
                "{message}"
            );
            stage.restart().await;
            expect_held(&mut stage, "JobFailed").await;
            expect_second_run_after_retry(&mut stage).await;
        });
    }
}

#[test]
fn a_job_past_its_deadline_rolls_back() {
    for kind in KINDS {
        in_virtual_time(async {
            let mut stage = migrating(kind, Program::Hangs, "RollBack").await;
            assert!(stage.until("JobFailed").await.contains("more than 300 s"));
            stage.until_over(0).await;
        });
    }
}

#[test]
fn a_pod_that_cannot_start_holds_even_past_the_deadline() {
    for kind in KINDS {
        in_virtual_time(async {
            let mut stage = migrating(kind, Program::LacksImage, "RollBack").await;
            expect_held(&mut stage, "CannotStart").await;
            stage.waive().await;
            stage.until_over(2).await;
            assert_eq!(stage.log(), [MIGRATE]);
        });
    }
}

#[test]
fn a_retry_replaces_a_job_that_cannot_start() {
    in_virtual_time(async {
        let mut stage = migrating(Kind::BlueGreen, Program::LacksImage, "Hold").await;
        stage.until("CannotStart").await;
        stage.retry().await;
        stage.wait(30).await;
        let state = stage.outside.state();
        assert_eq!((state.created, state.jobs.len()), (2, 1));
    });
}

#[test]
fn without_the_permission_it_names_the_value_and_then_goes_on_by_itself() {
    in_virtual_time(async {
        let mut stage = Stage::new(
            Kind::BlueGreen,
            json!([job("migrate", "BeforeRelease")]),
            "RollBack",
            false,
        )
        .await;
        stage.outside.state().is_forbidden = true;
        stage.release("app:v2").await;
        assert!(stage.until("NotConfigured").await.contains("checks.jobs"));
        stage.outside.state().is_forbidden = false;
        stage.until_over(2).await;
    });
}

#[test]
fn a_job_that_is_gone_before_its_result_waits_for_a_person() {
    for (kind, restores) in KINDS.into_iter().flat_map(|kind| [(kind, false), (kind, true)]) {
        in_virtual_time(async {
            let mut stage = migrating(kind, Program::Hangs, "RollBack").await;
            stage.wait(30).await;
            if restores {
                stage.lose_status().await;
            }
            stage.outside.state().jobs.clear();
            stage.restart().await;
            expect_held(&mut stage, "OutcomeUnknown").await;
            expect_second_run_after_retry(&mut stage).await;
        });
    }
}

#[test]
fn a_restore_keeps_a_result_but_starts_no_job_that_may_have_run_since() {
    for kind in KINDS {
        in_virtual_time(async {
            let checks = json!([job("migrate", "BeforeRelease"), {"name": "go", "approval": true}, job("seed", "BeforeRelease")]);
            let mut stage = Stage::new(kind, checks, "RollBack", false).await;
            stage.release("app:v2").await;
            stage.until("AwaitingApproval").await;
            stage.wait(10).await;
            stage.lose_status().await;
            stage.restart().await;
            stage.until("AwaitingApproval").await;
            stage.waive().await;
            assert!(stage.until("OutcomeUnknown").await.starts_with("seed "));
            stage.retry().await;
            stage.until_over(2).await;
            assert_eq!(stage.log(), [MIGRATE, "job seed: 0 new, 0 live"]);
        });
    }
}

#[test]
fn a_rollback_leaves_a_running_job_alone_and_the_next_release_waits_for_it() {
    for kind in KINDS {
        in_virtual_time(async {
            let mut stage = migrating(kind, Program::Hangs, "Hold").await;
            stage.wait(30).await;
            stage.release("app:v1").await;
            stage.until_over(0).await;
            assert_eq!(stage.outside.state().jobs.len(), 1);
            stage.release("app:v3").await;
            assert!(stage.until("Pending").await.contains("an earlier attempt"));
            assert_eq!(stage.log(), [MIGRATE]);
            set(&stage, Program::Succeeds);
            stage.until_over(2).await;
            assert_eq!(stage.log(), [MIGRATE; 2]);
        });
    }
}
