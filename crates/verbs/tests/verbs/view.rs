use fakeapi::FakeApi;
use fakeapi::web::{deployment, rollout};
use serde_json::json;
use verbs::find::find;
use verbs::view::RolloutView;

#[tokio::test(start_paused = true)]
async fn a_workload_scaled_down_to_one_pod_keeps_it_until_the_last_step() {
    for (initial, expected) in [(5, [0, 0, 1]), (1, [1, 1, 1])] {
        let mut workload = deployment("v2");
        workload["spec"]["replicas"] = json!(1);
        let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/batchreleases/web";
        let release = json!({"status": {"initialReplicas": initial}});
        let session = FakeApi::in_steps_with(&rollout(), &workload).with(path, &release).session();
        let found = find(&session, &verbs::name::object("web").unwrap()).await.unwrap();
        let Ok(RolloutView::Steps(view)) = RolloutView::read(&session, &found).await else {
            panic!("not a Rollout")
        };
        assert_eq!(view.steps.iter().filter_map(|step| step.pods).collect::<Vec<_>>(), expected);
        assert_eq!(view.summary.target_replicas, expected[1]);
    }
}
