//! The rules for TrafficRoutings, and an operator without them.

use super::*;

const ROUTINGS: &str = "/apis/rollouts.kruise.io/v1alpha1/namespaces/shop/trafficroutings";

impl Stage {
    /// Without entries, so that it needs no rule for Services.
    pub(super) async fn drop_stale_finalizer(&self) {
        self.create_routing(&json!([])).await;
        let is_free = |it: &Value| it["metadata"]["finalizers"][0].is_null();
        self.until_it(&format!("{ROUTINGS}/lane"), is_free).await;
    }

    async fn create_routing(&self, entries: &Value) {
        let routing = json!({
            "apiVersion": "rollouts.kruise.io/v1alpha1", "kind": "TrafficRouting",
            "metadata": {"name": "lane", "finalizers": ["progressing.rollouts.kruise.io/gone"]},
            "spec": {"objectRef": entries, "strategy": {"weight": 5}},
        });
        self.send("POST", ROUTINGS, &routing).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_rollout_names_what_its_traffic_routing_lacks_and_others_go_on() {
    for (lacks, words) in [
        ("the rule", "may not list and watch trafficroutings"),
        ("the CRD", "its CRD is missing"),
        ("the rules for routing", "trafficRouting.enabled=true"),
    ] {
        let mut stage = Stage::set(HOME, None).await;
        match lacks {
            "the rule" => stage.authorizer = stage.authorizer.without("trafficroutings"),
            "the CRD" => {
                let path = format!("{DEFINITIONS}/trafficroutings.rollouts.kruise.io");
                stage.send("DELETE", &path, &json!({})).await;
            }
            _ => stage.create_routing(&json!([{"service": "a", "ingress": {"name": "a"}}])).await,
        }
        let life = stage.begin();
        let strategy = json!({"canary": {"steps": [{"replicas": 1}], "trafficRoutingRef": "lane"}});
        let member = stage.begin_in_style("member", strategy).await;
        stage.until_it(&member, |it| it["status"]["conditions"].to_string().contains(words)).await;
        stage.send("POST", ROLLOUTS, &rollout()).await;
        stage.until("RolloutDone").await;
        stage.delete_rollout(&member).await;
        life.ends().await;
    }
}
