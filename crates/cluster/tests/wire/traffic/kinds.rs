//! Kinds that only the cluster knows.

use super::*;

const POLICY: &str = "/apis/mesh.example/v1/namespaces/default/policies/web";

impl Stage {
    /// The Rollout `web` routes through a Policy, whose plural cannot be guessed.
    async fn with_policy() -> Self {
        let stage = Self::routed("apps/v1", "Deployment").await;
        let named = json!({"apiVersion": "mesh.example/v1", "kind": "Policy", "name": "web"});
        let canary = json!({"trafficRoutings": [{"service": "web", "customNetworkRefs": [named]}]});
        let change = json!({"spec": {"strategy": {"canary": canary}}});
        stage.send("PATCH", &format!("{ROLLOUTS}/web"), &change).await;
        stage
    }

    async fn define_policies(&self, scope: &str) {
        let mut crd = json!(simcluster::gateway::http_route_definition());
        crd["metadata"] = json!({"name": "policies.mesh.example"});
        (crd["spec"]["group"], crd["spec"]["scope"]) = (json!("mesh.example"), json!(scope));
        crd["spec"]["names"] = json!({"kind": "Policy", "plural": "policies"});
        self.send("POST", DEFINITIONS, &crd).await;
        pass(45).await;
    }

    #[track_caller]
    fn assert_problem(&self, reason: Reason, text: &str) {
        let problem = self.network().problem.unwrap();
        assert!(problem.reason == reason && problem.message.contains(text), "{problem:?}");
        assert!(self.was_woken());
    }
}

#[tokio::test(start_paused = true)]
async fn a_kind_is_followed_as_its_crd_comes_goes_and_changes_its_scope() {
    let stage = Stage::with_policy().await;
    let missing = "does not serve that kind in mesh.example/v1; install its CRD";
    stage.assert_problem(Reason::TrafficTargetNotFound, missing);
    stage.define_policies("Namespaced").await;
    stage.assert_problem(Reason::TrafficTargetNotFound, "Policy web does not exist");
    let policy =
        json!({"apiVersion": "mesh.example/v1", "kind": "Policy", "metadata": {"name": "web"}});
    stage.send("APPLY", POLICY, &policy).await;
    assert!(stage.was_woken());
    assert_ne!(stage.network().problem.map(|it| it.reason), Some(Reason::TrafficTargetNotFound));
    stage.send("DELETE", &format!("{DEFINITIONS}/policies.mesh.example"), &json!({})).await;
    pass(45).await;
    stage.assert_problem(Reason::TrafficTargetNotFound, missing);
    stage.define_policies("Cluster").await;
    stage.assert_problem(Reason::CannotRoute, "it is cluster-scoped");
}

#[tokio::test(start_paused = true)]
async fn a_watch_ends_with_the_last_rollout_that_needs_its_kind() {
    let stage = Stage::with_policy().await;
    stage.define_policies("Namespaced").await;
    stage.add_rollout("api", "apps/v1", "Deployment").await;
    // Each watch is renewed within this time.
    let watched = async || {
        stage.asked.lock().unwrap().clear();
        pass(300).await;
        let asked = stage.asked.lock().unwrap().concat();
        ["/services", "/mesh.example/"].map(|it| asked.contains(it))
    };
    assert_eq!(watched().await, [true, true]);
    for (name, left) in [("web", [true, false]), ("api", [false, false])] {
        stage.send("DELETE", &format!("{ROLLOUTS}/{name}"), &json!({})).await;
        assert_eq!(watched().await, left);
    }
}

#[tokio::test(start_paused = true)]
async fn a_protected_kind_in_the_status_is_refused_too() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    let named = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
    let traffic = json!({"service": "web", "references": [named]});
    let status =
        json!({"currentStepIndex": 1, "currentStepState": "StepPaused", "traffic": traffic});
    stage.send("PATCH", &format!("{ROLLOUTS}/web/status"), &json!({"status": status})).await;
    stage.assert_problem(Reason::CannotRoute, "Deployment of apps/v1 is not a route");
}
