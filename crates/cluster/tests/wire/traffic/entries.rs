//! The writes for several entries of `trafficRoutings`.

use cluster::Proceed;
use cluster::act::rollout::act;
use engine::front::rollout::Action;
use engine::traffic::Routing;
use serde_json::json;

use super::{ROLLOUTS, ROUTE, Stage, pass};

#[tokio::test(start_paused = true)]
async fn one_that_is_refused_does_not_keep_the_next_from_being_restored() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    let before = stage.get(ROUTE).await.unwrap();
    stage.route(&stage.step()).await;
    let observed = stage.look("web");
    let mut entries = vec![observed.world.rollout.traffic.as_ref().unwrap().entries[0].clone(); 2];
    entries[0].service = "locked".to_owned();
    let action = Action::Route(entries, Routing::default());
    assert!(act(&stage.operator, &observed, &action, &|| Proceed::Yes).await.failed.is_some());
    assert_eq!(stage.get(ROUTE).await.unwrap()["spec"], before["spec"]);
}

#[tokio::test(start_paused = true)]
async fn one_whose_service_is_in_another_release_is_not_written() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    stage.route(&stage.step()).await;
    stage.add_rollout("second", "apps/v1", "Deployment").await;
    let both = ["own", "web"].map(|it| json!({"service": it, "gateway": {"httpRouteName": it}}));
    let patch = json!({"spec": {"strategy": {"canary": {"trafficRoutings": both}}}});
    stage.send("PATCH", &format!("{ROLLOUTS}/second"), &patch).await;
    let observed = stage.look("second");
    let action =
        Action::Route(observed.world.rollout.traffic.clone().unwrap().entries, Routing::default());
    act(&stage.operator, &observed, &action, &|| Proceed::Yes).await;
    pass(1).await;
    assert!(stage.network().in_sync);
}
