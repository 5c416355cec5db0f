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
/// The same for those that go zone by zone.
pub(super) const ZONES: &str = "zones";
/// The same for those with a canary Deployment.
pub(super) const CANARY: &str = "canary-deployment";

const CHECKS: Kind = Kind("/apis/sluice.dev/v1alpha1", "rolloutchecks");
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
    /// This kind of rollout with a check, which watches while Pods move and then fails.
    Check(Kind),
    /// This kind of rollout of a StatefulSet, zone by zone.
    Zones(Kind),
    /// A Deployment in batches, behind this kind of route.
    Routed(Kind),
    /// A canary Deployment behind an Ingress.
    Canary,
    /// A blue-green Deployment with an autoscaler, behind an HTTPRoute.
    BlueGreen,
}

impl Case {
    fn name(self) -> String {
        match self {
            Self::Rollout(kind) => format!("{}.{}", kind.1, kind.group()),
            Self::MinReadySeconds => MIN_READY_SECONDS.to_owned(),
            Self::StatefulsetRollout(leak) => format!("statefulsetrollout-{}", leak.to_lowercase()),
            Self::Check(kind) => format!("check-{}", kind.1),
            Self::Zones(kind) => format!("{ZONES}-{}", kind.1),
            Self::Routed(kind) => format!("routed-{}", kind.1),
            Self::Canary => CANARY.to_owned(),
            Self::BlueGreen => "blue-green".to_owned(),
        }
    }

    fn route(self) -> Option<Kind> {
        match self {
            Self::Routed(kind) => Some(kind),
            Self::Canary => Some(routes::INGRESSES),
            Self::BlueGreen => Some(routes::HTTP_ROUTES),
            _ => None,
        }
    }

    fn metadata(self) -> Value {
        let annotations = match self {
            Self::Check(_) => json!({"sluice.dev/check": "web"}),
            Self::Zones(_) => json!({"sluice.dev/update-by": zones::LABEL}),
            _ => return json!({"name": "web"}),
        };
        json!({"name": "web", "annotations": annotations})
    }

    fn strategy(self) -> Value {
        let mut style =
            json!({"steps": [{"replicas": 1}, {"replicas": "50%"}, {"replicas": "100%"}]});
        if let Some(route) = self.route() {
            style["trafficRoutings"] = json!([routes::routing(route)]);
            style["steps"][0]["traffic"] = json!("5%");
            style["steps"][1]["traffic"] = json!(format!("{}%", routes::SHARE));
        }
        match self {
            Self::BlueGreen => return json!({"blueGreen": style}),
            Self::Canary => style["enableExtraWorkloadForCanary"] = json!(true),
            _ => {}
        }
        json!({"canary": style})
    }

    fn workload(self) -> (Kind, Value) {
        match self {
            Self::Rollout(kind) => (kind, kind.manifest("web", REPLICAS)),
            // Blue-green would restore a default strategy even if it lost the saved one.
            Self::MinReadySeconds | Self::BlueGreen => (DEPLOYMENTS, min_ready_deployment()),
            Self::Zones(_) => {
                let mut set = SETS.manifest("web", REPLICAS);
                set["spec"]["updateStrategy"] = json!({"type": "OnDelete"});
                (SETS, set)
            }
            _ => (DEPLOYMENTS, DEPLOYMENTS.manifest("web", REPLICAS)),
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

fn check() -> Value {
    let errors = json!({"name": "errors", "query": "sum(errors)", "max": 5});
    json!({
        "apiVersion": CHECKS.api_version(), "kind": "RolloutCheck", "metadata": {"name": "web"},
        "spec": {"durationSeconds": 30, "warmUpSeconds": 0, "checks": [errors]},
    })
}

fn autoscaler() -> Value {
    json!({
        "apiVersion": AUTOSCALERS.api_version(), "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "web"},
        "spec": {"scaleTargetRef": DEPLOYMENTS.named("web"), "maxReplicas": REPLICAS},
    })
}

async fn begin_rollout(env: &Env, case: Case) -> Outcome {
    let (kind, mut manifest) = case.workload();
    manifest["spec"]["template"]["spec"] = pod_spec("app:v1");
    let created = env.create(kind, &manifest).await?;
    let rollout = json!({
        "apiVersion": RELEASED.api_version(), "kind": "Rollout", "metadata": case.metadata(),
        "spec": {"workloadRef": kind.named("web"), "strategy": case.strategy()},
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

async fn begin_statefulset_rollout(env: &Env, case: Case, leak: &str) -> Outcome {
    let mut rollout = json!({
        "apiVersion": ROLLOUTS.api_version(), "kind": "StatefulsetRollout",
        "metadata": case.metadata(),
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

async fn until_updated(env: &Env, pods: usize) -> Outcome {
    let mut patience = env.patience(env.limit(90));
    while running(&env.list(PODS, "").await?, "app:v2").len() < pods {
        patience.rest(|| format!("{pods} Pods are updated")).await?;
    }
    Ok(())
}

/// Saves a release twice: while the Pods of its 50 % step move, and when it waits there.
async fn record(case: Case, folder: &Path) -> Outcome {
    let started = Instant::now();
    let (harness, env) = cluster(SEED).await;
    let _operator = operate(&harness, &env, "released", &case.name()).await;
    let budget = json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"},
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "minAvailable": REPLICAS - 1},
    });
    env.create(BUDGETS, &budget).await?;
    if let Some(route) = case.route() {
        routes::create(&env, route).await?;
    }
    match case {
        Case::Check(_) => drop(env.create(CHECKS, &check()).await?),
        Case::BlueGreen => drop(env.create(AUTOSCALERS, &autoscaler()).await?),
        _ => {}
    }
    match case {
        Case::StatefulsetRollout(leak) => begin_statefulset_rollout(&env, case, leak).await?,
        Case::Check(ROLLOUTS) | Case::Zones(ROLLOUTS) => {
            begin_statefulset_rollout(&env, case, "Report").await?;
        }
        _ => begin_rollout(&env, case).await?,
    }
    until_updated(&env, 2).await?;
    save(&env, &folder.join(format!("{}-moving.jsonl", case.name()))).await?;
    if let Case::Check(kind) = case {
        until_updated(&env, REPLICAS / 2).await?;
        env.services.prometheus.set("errors", |_| Some(9.0));
        let failed = |it: &Value| it["status"]["check"]["verdict"] == "Failed";
        env.until(kind, "web", env.limit(60), "the check fails", failed).await?;
    }
    sleep(Duration::from_secs(60)).await;
    assert!(started.elapsed() < RECORDED_BY);
    save(&env, &folder.join(format!("{}-waiting.jsonl", case.name()))).await
}

async fn save(env: &Env, file: &Path) -> Outcome {
    let owned = [REPLICASETS, REVISIONS, BUDGETS, PODS];
    let mut lines = String::new();
    // The rollout is the first line.
    let first = [ROLLOUTS, RELEASED, RELEASES, CHECKS, AUTOSCALERS];
    for kind in first.into_iter().chain(routes::KINDS).chain(kinds::all()).chain(owned) {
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
    let cases = kinds::all()
        .map(Case::Rollout)
        .chain([Case::MinReadySeconds, Case::Canary, Case::BlueGreen])
        .chain(["Report", "Prevent"].map(Case::StatefulsetRollout))
        .chain([ROLLOUTS, RELEASED].map(Case::Check))
        .chain([ROLLOUTS, RELEASED].map(Case::Zones))
        .chain([routes::HTTP_ROUTES, routes::INGRESSES].map(Case::Routed));
    for case in cases {
        in_virtual_time(record(case, &folder)).unwrap();
    }
}
