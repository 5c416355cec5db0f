//! Records the fixtures of a version, when it is released:
//!
//! `SLUICE_VERSION=… cargo test -p scenarios --test embedded upgrade::record -- --ignored`

use scenarios::env::{BUDGETS, DEPLOYMENTS, SETS};
use tokio::time::Instant;

use super::*;

pub(super) const SEED: u64 = 1;
/// An annotation on the workload with the strategy that it had before the release.
pub(super) const STRATEGY: &str = "scenario.test/strategy";

/// How the names of the fixtures begin that need the gate `MinReadySecondsStrategy`.
pub(super) const MIN_READY_SECONDS: &str = "min-ready-seconds";

const REPLICASETS: Kind = Kind("/apis/apps/v1", "replicasets");
const REVISIONS: Kind = Kind("/apis/apps/v1", "controllerrevisions");

#[derive(Clone, Copy)]
enum Case {
    /// A Rollout of this kind of workload.
    Rollout(Kind),
    /// A Rollout of a Deployment under the MinReadySeconds strategy.
    MinReadySeconds,
    /// A StatefulsetRollout with this `versionLeak`: `Report` moves by eviction, `Prevent` by partition.
    StatefulsetRollout(&'static str),
}

impl Case {
    fn name(self) -> String {
        match self {
            Self::Rollout(kind) => format!("{}.{}", kind.1, kind.group()),
            Self::MinReadySeconds => MIN_READY_SECONDS.to_owned(),
            Self::StatefulsetRollout(leak) => format!("statefulsetrollout-{}", leak.to_lowercase()),
        }
    }
}

fn pod_spec(image: &str) -> Value {
    json!({"containers": [{"name": "main", "image": image, "resources": {}}]})
}

/// A Deployment without a surge, which would add to the step's share under this strategy.
fn min_ready_deployment() -> Value {
    let mut manifest = DEPLOYMENTS.manifest("web", REPLICAS);
    let bounds = json!({"maxSurge": 0, "maxUnavailable": 1});
    manifest["spec"]["strategy"] = json!({"type": "RollingUpdate", "rollingUpdate": bounds});
    manifest["spec"]["minReadySeconds"] = json!(1);
    manifest
}

async fn begin_rollout(env: &Env, kind: Kind, mut manifest: Value) -> Outcome {
    manifest["spec"]["template"]["spec"] = pod_spec("app:v1");
    let created = env.create(kind, &manifest).await?;
    let steps = json!([{"replicas": 1}, {"replicas": "50%"}, {"replicas": "100%"}]);
    let rollout = json!({
        "apiVersion": RELEASED.api_version(), "kind": "Rollout", "metadata": {"name": "web"},
        "spec": {"workloadRef": kind.named("web"), "strategy": {"canary": {"steps": steps}}},
    });
    env.create(RELEASED, &rollout).await?;
    sleep(Duration::from_secs(30)).await;
    let strategy = created["spec"][kind.facts().strategy.0].to_string();
    let change = json!({
        "metadata": {"annotations": {STRATEGY: strategy}},
        "spec": {"template": {"spec": pod_spec("app:v2")}},
    });
    env.patch(kind, "web", &change).await?;
    waits_at(env, 1).await?;
    approve(env).await
}

async fn begin_statefulset_rollout(env: &Env, leak: &str) -> Outcome {
    let mut rollout = json!({
        "apiVersion": ROLLOUTS.api_version(), "kind": "StatefulsetRollout",
        "metadata": {"name": "web"},
        "spec": {
            "percent": 100, "rolloutIdentity": "first", "versionLeak": leak,
            "statefulset": SETS.manifest("web", REPLICAS),
        },
    });
    env.apply(ROLLOUTS, &rollout).await?;
    reaches(env, ROLLOUTS, "RolloutDone").await?;
    rollout["spec"]["percent"] = json!(50);
    rollout["spec"]["statefulset"]["spec"]["template"]["spec"] = pod_spec("app:v2");
    env.apply(ROLLOUTS, &rollout).await?;
    Ok(())
}

/// Saves a release twice: while the Pods of its 50 % step move, and when it waits there.
async fn record(case: Case, folder: &Path) -> Outcome {
    let started = Instant::now();
    let (harness, env) = cluster(SEED).await;
    let operator = harness.operator(harness.router(), "released", settings(&case.name()));
    harness.admit_by(operator.admission.clone()).await;
    let budget = json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"},
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "minAvailable": REPLICAS - 1},
    });
    env.create(BUDGETS, &budget).await?;
    match case {
        Case::Rollout(kind) => begin_rollout(&env, kind, kind.manifest("web", REPLICAS)).await?,
        Case::MinReadySeconds => begin_rollout(&env, DEPLOYMENTS, min_ready_deployment()).await?,
        Case::StatefulsetRollout(leak) => begin_statefulset_rollout(&env, leak).await?,
    }
    let mut patience = env.patience(env.limit(60));
    while running(&env.list(PODS, "").await?, "app:v2").len() < 2 {
        patience.rest(|| "a second Pod is updated".to_owned()).await?;
    }
    save(&env, &folder.join(format!("{}-moving.jsonl", case.name()))).await?;
    sleep(Duration::from_secs(60)).await;
    assert!(started.elapsed() < RECORDED_BY);
    save(&env, &folder.join(format!("{}-waiting.jsonl", case.name()))).await
}

async fn save(env: &Env, file: &Path) -> Outcome {
    let owned = [REPLICASETS, REVISIONS, BUDGETS, PODS];
    let mut lines = String::new();
    for kind in [ROLLOUTS, RELEASED, RELEASES].into_iter().chain(kinds::all()).chain(owned) {
        for item in env.list(kind, "").await? {
            // Items of a list may lack `apiVersion` and `kind`.
            let mut object = env.get(kind, item["metadata"]["name"].as_str().unwrap()).await?;
            if owned.contains(&kind) {
                // Half of the bytes, and nobody applies these objects.
                object["metadata"].as_object_mut().unwrap().remove("managedFields");
            }
            lines += &format!("{object}\n");
        }
    }
    std::fs::write(file, lines).unwrap();
    Ok(())
}

#[test]
#[ignore = "writes fixtures"]
fn fixtures_of_this_version() {
    let version = std::env::var("SLUICE_VERSION").expect("SLUICE_VERSION names the folder");
    let folder = fixtures().join(version);
    std::fs::create_dir(&folder).expect("a version is recorded only once");
    let sets = ["Report", "Prevent"].map(Case::StatefulsetRollout);
    for case in kinds::all().map(Case::Rollout).chain([Case::MinReadySeconds]).chain(sets) {
        in_virtual_time(record(case, &folder)).unwrap();
    }
}
