//! The events of a release at `--notify-url`.

use serde_json::json;
use simulation::in_virtual_time;

use super::stage::{KINDS, Kind, Stage};

/// Those of the release of v2, without repeats.
fn events(stage: &Stage) -> Vec<String> {
    let mut all = stage.outside.state().notifications.clone();
    all.dedup_by(|a, b| a["id"] == b["id"]);
    let of_release = all
        .iter()
        .filter(|it| it["toVersion"] == "v2" && it["cluster"] == "test" && it["name"] == "web");
    of_release
        .map(|it| it["event"].as_str().unwrap().to_owned())
        .filter(|it| it != "Running")
        .collect()
}

/// A release that waits for an approval, and gets it.
async fn release(kind: Kind, prepare: impl FnOnce(&Stage)) -> Stage {
    let mut stage = Stage::new(kind, json!([{"name": "go", "approval": true}]), "Hold", true).await;
    prepare(&stage);
    stage.release("app:v2").await;
    stage.until("AwaitingApproval").await;
    stage.wait(60).await;
    stage.waive().await;
    stage.until_over(2).await;
    stage.wait(60).await;
    stage
}

#[test]
fn a_receiver_that_is_down_delays_no_release_and_gets_everything_from_the_next_leader() {
    for kind in KINDS {
        in_virtual_time(async {
            let down = |stage: &Stage| {
                stage.outside.state().answers.insert("notify".to_owned(), 500);
            };
            let mut stage = release(kind, down).await;
            assert_eq!(events(&stage), [""; 0]);
            assert!(
                stage.rollout().await["status"]["notifications"]["problem"]
                    .to_string()
                    .contains("500")
            );
            stage.kill().await;
            stage.outside.state().answers.clear();
            stage.restart().await;
            stage.wait(60).await;
            assert_eq!(events(&stage), ["AwaitingApproval", "Done"]);

            let all = stage.outside.state().notifications.clone();
            let waits = all.iter().find(|it| it["event"] == "AwaitingApproval").unwrap();
            assert!(waits["message"].to_string().contains("sluice approve"), "{waits}");
            assert_eq!(waits["checks"][0]["detail"], "waits for an approval before the first Pod.");

            let sent = stage.outside.state().notifications.len();
            let queue = stage.rollout().await["status"]["notifications"].take();
            assert!(queue["pending"].is_null() && queue["problem"].is_null(), "{queue}");
            stage.restart().await;
            stage.wait(100).await;
            assert_eq!(stage.outside.state().notifications.len(), sent);
        });
    }
}

#[test]
#[ignore = "slow"]
fn no_event_is_lost_wherever_the_operator_dies() {
    for kind in KINDS {
        for point in 0.. {
            let has_died = in_virtual_time(async {
                let stage =
                    release(kind, |stage| stage.outside.state().points_left = Some(point)).await;
                let mut events = events(&stage);
                events.dedup();
                assert_eq!(events, ["AwaitingApproval", "Done"], "{kind:?}, dying at {point}");
                stage.outside.state().points_left.is_none()
            });
            if !has_died {
                break;
            }
        }
    }
}
