//! Kruise's workloads where `v1beta1` differs from `v1alpha1`. Changes are held by the webhook alone.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{
    ADVANCED_DAEMONSETS, CLONESETS, Env, Failure, Kind, Outcome, PODS, RELEASES, same,
};
use crate::kinds::put_over;
use crate::kit::{Steps, Workload, condition};

fn beta(kind: Kind) -> Kind {
    Kind("/apis/apps.kruise.io/v1beta1", kind.1)
}

fn image(image: &str) -> Value {
    json!({"spec": {"template": {"spec": {"containers": [{"name": "main", "image": image}]}}}})
}

/// Creates a workload in `v1beta1`, under a Rollout with a first step of one Pod.
async fn deploy(env: &Env, kind: Kind, spec: &Value) -> Result<Steps, Failure> {
    let mut manifest = kind.manifest("web", 3);
    manifest["apiVersion"] = json!(beta(kind).api_version());
    put_over(&mut manifest["spec"], spec);
    env.create(beta(kind), &manifest).await?;
    let mut workload = Workload::found(env, kind, "web").await?;
    workload.watch().await?;
    Steps::of(workload, &json!([1, "100%"])).await
}

/// Releases a change that is written in one version, while both versions try to lift the hold.
async fn release_cloneset(env: &Env, written: Kind) -> Outcome {
    let rolling = json!({"podUpdatePolicy": "InPlaceIfPossible", "maxUnavailable": 2});
    let spec = json!({"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": rolling}});
    let web = deploy(env, CLONESETS, &spec).await?;
    let (before, uids) = (web.web.read().await?, web.web.uids().await?);
    env.patch(written, "web", &image("app:v2")).await?;
    web.stands(1, "app:v2", 1).await?;
    let held = web.web.read().await?["spec"].clone();
    let open = json!({"partition": 0});
    for (version, strategy) in
        [(beta(CLONESETS), json!({"rollingUpdate": open})), (CLONESETS, open)]
    {
        env.patch(version, "web", &json!({"spec": {"updateStrategy": strategy}})).await?;
        same("the spec of the held CloneSet", &web.web.read().await?["spec"], &held)?;
    }
    web.finishes("app:v2").await?;
    same("Pods are updated in place", web.web.uids().await?, uids)?;
    web.given_back(&before).await
}

pub(crate) async fn a_cloneset_written_in_v1beta1_is_held_and_released(env: Env) -> Outcome {
    release_cloneset(&env, beta(CLONESETS)).await
}

pub(crate) async fn a_cloneset_written_in_v1alpha1_is_held_and_released(env: Env) -> Outcome {
    release_cloneset(&env, CLONESETS).await
}

pub(crate) async fn a_cloneset_under_on_delete_is_released_by_eviction(env: Env) -> Outcome {
    let web = deploy(&env, CLONESETS, &json!({"updateStrategy": {"type": "OnDelete"}})).await?;
    let before = web.web.read().await?;
    env.patch(beta(CLONESETS), "web", &image("app:v2")).await?;
    web.stands(1, "app:v2", 1).await?;
    web.finishes("app:v2").await?;
    web.given_back(&before).await
}

/// Kruise adds `resources: {}` at creation and in its revisions; applying the manifest again removes it.
pub(crate) async fn a_daemonset_without_resources_is_released_only_when_it_changes(
    env: Env,
) -> Outcome {
    let kind = ADVANCED_DAEMONSETS;
    let mut template = kind.manifest("web", 3)["spec"]["template"].take();
    template["spec"]["containers"][0]["resources"] = json!({});
    let web = deploy(&env, kind, &json!({"template": template})).await?;
    let before = web.web.read().await?;
    for version in [kind, beta(kind)] {
        env.patch(version, "web", &image("app:v1")).await?;
        web.given_back(&before).await?;
    }
    env.stays(Duration::from_secs(3), "no release begins", || async {
        Ok(web.read().await?["status"]["phase"] == "Healthy")
    })
    .await?;
    env.patch(beta(kind), "web", &image("app:v2")).await?;
    web.stands(1, "app:v2", 1).await?;
    web.finishes("app:v2").await?;
    web.given_back(&before).await
}

/// Kruise creates no Pod that the partition does not allow, neither for an evicted one nor for a lost one.
pub(crate) async fn partitioned_scaling_leaves_no_node_without_its_daemon(env: Env) -> Outcome {
    let kind = ADVANCED_DAEMONSETS;
    let web = deploy(&env, kind, &json!({"scaleStrategy": {"partitionedScaling": true}})).await?;
    let pods = web.web.pods().await?;
    env.make_ready(&pods[0].name, false).await?;
    web.web.until("a Pod is down", 60, |it| it["status"]["numberUnavailable"] == 1).await?;
    env.patch(beta(kind), "web", &image("app:v2")).await?;
    web.stands(1, "app:v2", 1).await?;
    web.web.all_ready(pods.len()).await?;

    env.delete(PODS, &pods[1].name).await?;
    web.stands(1, "app:v2", 2).await?;
    web.web.all_ready(pods.len()).await?;
    let surplus = |it: &Value| condition(it, "Surplus").is_some();
    env.until(RELEASES, "web", env.limit(60), "the surplus is reported", surplus).await?;
    web.finishes("app:v2").await
}

/// The older spelling of partitioned scaling, with a partition of the user's own.
pub(crate) async fn nodes_left_empty_on_purpose_are_filled_step_by_step(env: Env) -> Outcome {
    let mut web = deploy(&env, ADVANCED_DAEMONSETS, &json!({})).await?;
    let pods = web.web.pods().await?;
    let own = json!({
        "metadata": {"annotations": {"daemonset.kruise.io/progressive-create-pod": "true"}},
        "spec": {"updateStrategy": {"rollingUpdate": {"partition": pods.len() - 1}}},
    });
    web.web.change(&own).await?;
    let observed = |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"];
    web.web.until("Kruise has seen the partition", 60, observed).await?;
    for pod in &pods[1..] {
        env.delete(PODS, &pod.name).await?;
    }
    web.web.until("one Pod is left", 60, |it| it["status"]["currentNumberScheduled"] == 1).await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 1).await?;
    web.finishes("app:v2").await
}

pub(crate) async fn partitioned_scaling_gives_a_superseded_pod_a_successor(env: Env) -> Outcome {
    let spec = json!({"scaleStrategy": {"partitionedScaling": true}});
    let mut web = deploy(&env, ADVANCED_DAEMONSETS, &spec).await?;
    let nodes = web.web.pods().await?.len();
    web.slip("app:v2").await?;
    let first = web.stands(1, "app:v2", 1).await?;
    web.slip("app:v3").await?;
    let revision = |it: &Value| it["status"]["canaryStatus"]["canaryRevision"].clone();
    web.until("the release starts again", |it| revision(it) != revision(&first)).await?;
    web.stands(1, "app:v3", 1).await?;
    web.web.all_ready(nodes).await?;
    web.web.runs("app:v1", nodes - 1).await
}
