//! Upgrades in mid-release: today's operator finishes what a released operator left half done.
//!
//! `fixtures/VERSION/CASE.jsonl` holds the objects of one release, one a line, as [`record`] saved them. Never
//! edit them or record them again: clusters out there hold the same.

mod record;
mod routes;
mod zones;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use controller::{ControllerSettings, Integrations};
use scenarios::env::{AUTOSCALERS, Kind, PODS, RELEASED, RELEASES, ROLLOUTS};
use scenarios::kinds::{self, meant};
use scenarios::{Env, Outcome};
use serde_json::{Value, json};
use simulation::{Harness, Operator, in_virtual_time};
use tokio::time::sleep;
use verbs::change::RolloutVerb;
use verbs::name::RolloutName;

/// Released versions, oldest first, each with its folder and the number of fixtures in it.
const VERSIONS: [(&str, &str, usize); 8] = [
    ("0.1.0", "c3b40d5", 16),
    ("0.1.0", "c10266d", 18),
    ("0.6.0", "2d010f6", 34),
    ("0.7.0", "f190eb77", 34),
    ("0.8.0", "0179e928", 34),
    ("0.9.0", "85e4579b", 34),
    ("0.10.0", "5baae918", 34),
    ("0.11.0", "001d182b", 34),
];

/// Pods of each workload, and Nodes of the cluster. Every release was recorded at its 50 % step.
const REPLICAS: usize = 6;
/// No timestamp in a fixture is later than this after the start of a cluster.
const RECORDED_BY: Duration = Duration::from_secs(240);

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/embedded/upgrade/fixtures")
}

async fn cluster(seed: u64) -> (Harness, Env) {
    let harness = Harness::with(seed, |options| {
        options.kruise = true;
        options.nodes = REPLICAS;
    })
    .await;
    let (client, look) = (harness.client(), Duration::from_millis(250));
    let namespace = "default".to_owned();
    let env = Env { client, namespace, look, patience: 1, services: Default::default() };
    routes::define(&env).await;
    zones::label_nodes(&env).await;
    env.services.prometheus.set("errors", |_| Some(1.0));
    (harness, env)
}

/// Starts an operator and its webhook, with the settings for the fixture of this name.
async fn operate(harness: &Harness, env: &Env, identity: &str, fixture: &str) -> Operator {
    let mut settings = ControllerSettings::default();
    settings.gates.min_ready_seconds_strategy = fixture.starts_with(record::MIN_READY_SECONDS);
    let checks = simulation::services::integrations(&env.services).checks;
    let integrations = Integrations { checks, ..Default::default() };
    let operator = harness.operator_integrated(harness.router(), identity, settings, integrations);
    harness.admit_by(operator.admission.clone()).await;
    operator
}

/// UIDs of the Pods that run this image and are not terminating.
fn running(objects: &[Value], image: &str) -> BTreeSet<String> {
    let pods = objects.iter().filter(|pod| {
        pod["spec"]["containers"][0]["image"] == image
            && pod["metadata"]["deletionTimestamp"].is_null()
    });
    pods.map(|pod| pod["metadata"]["uid"].to_string()).collect()
}

async fn waits_at(env: &Env, step: u32) -> Outcome {
    let waits = |it: &Value| {
        it["status"]["currentStepIndex"] == step && it["status"]["currentStepState"] == "StepPaused"
    };
    env.until(RELEASED, "web", env.limit(120), "the step waits", waits).await.map(drop)
}

async fn approve(env: &Env) -> Outcome {
    let is_blue_green = env.get(RELEASED, "web").await?["status"]["blueGreenStatus"].is_object();
    let field = if is_blue_green { "blueGreenStatus" } else { "canaryStatus" };
    let patch = json!({"status": {field: {"currentStepState": "StepReady"}}});
    env.patch_sub(RELEASED, "web", "status", "application/merge-patch+json", &patch).await?;
    Ok(())
}

async fn reaches(env: &Env, kind: Kind, phase: &str) -> Outcome {
    let reached = |it: &Value| {
        it["status"]["phase"] == phase
            && it["status"]["observedGeneration"] == it["metadata"]["generation"]
    };
    env.until(kind, "web", env.limit(300), phase, reached).await.map(drop)
}

/// The metric has recovered and the user has asked for more Pods, yet only a retry moves them.
async fn retry_failed_check(harness: &Harness, env: &Env, kind: Kind, stored: &Value) -> Outcome {
    sleep(Duration::from_secs(120)).await;
    assert_eq!(env.get(kind, "web").await?["status"]["check"], *stored);
    let updated = running(&env.list(PODS, "").await?, "app:v2");
    assert_eq!(updated.len(), REPLICAS / 2, "Pods moved past a failed check");
    let session =
        verbs::Session::new(harness.client(), "default", "embedded", harness.clock.clone());
    let name = RolloutName { kind: None, name: "web".to_owned() };
    verbs::change::apply(&session, &name, RolloutVerb::Retry { seed: 1 }).await.unwrap();
    Ok(())
}

/// Waits for the end, and checks that the workload is handed back as its owner wrote it.
async fn finish_rollout(env: &Env, rollout: &Value) -> Outcome {
    if rollout["spec"]["strategy"]["blueGreen"].is_object() {
        let target = async || {
            env.get(AUTOSCALERS, "web").await.unwrap()["spec"]["scaleTargetRef"]["name"].take()
        };
        waits_at(env, 3).await?;
        assert_eq!(target().await, "web-DisableByRollout");
        approve(env).await?;
        reaches(env, RELEASED, "Healthy").await?;
        assert_eq!(target().await, "web");
    }
    reaches(env, RELEASED, "Healthy").await?;
    let named = |kind: &Kind| kind.named("web") == rollout["spec"]["workloadRef"];
    let kind = kinds::all().find(named).unwrap();
    let workload = env.get(kind, "web").await?;
    let annotations = &workload["metadata"]["annotations"];
    let own: Value = serde_json::from_str(annotations[record::STRATEGY].as_str().unwrap()).unwrap();
    assert_eq!(meant(&workload["spec"][kind.facts().strategy.0]), meant(&own));
    assert_ne!(workload["spec"]["paused"], true);
    assert!(workload["spec"]["minReadySeconds"].as_u64() <= Some(1), "minReadySeconds is raised");
    assert!(workload["spec"]["progressDeadlineSeconds"].as_u64() <= Some(600), "no deadline");
    assert_eq!(env.list(kind, "").await?.len(), 1, "the canary is left");
    for name in annotations.as_object().unwrap().keys() {
        let ours = name.contains("rollouts.kruise.io/") || name.contains("sluice.dev/");
        assert!(!ours, "{name} is left");
    }
    assert!(env.list(RELEASES, "").await?.is_empty(), "the BatchRelease is left");
    Ok(())
}

async fn take_up(fixture: &str, objects: &[Value]) -> Outcome {
    // Not the seed of the recording, which would hand out its UIDs again.
    let (harness, env) = cluster(record::SEED + 1).await;
    sleep(RECORDED_BY).await;
    harness.cluster.server().restore(objects.iter().cloned().map(Into::into).collect()).unwrap();
    let _operator = operate(&harness, &env, "upgraded", fixture).await;
    let finished = finish(&harness, &env, fixture, objects);
    if fixture.starts_with(record::ZONES) {
        tokio::try_join!(finished, zones::go_in_order(&env)).map(drop)
    } else {
        finished.await
    }
}

/// Checks that the release stays at its step, and then takes it to its end.
async fn finish(harness: &Harness, env: &Env, fixture: &str, objects: &[Value]) -> Outcome {
    let rollout = &objects[0];
    let kind = if rollout["kind"] == "Rollout" { RELEASED } else { ROLLOUTS };
    let strategy = &rollout["spec"]["strategy"];
    let keeps_old = strategy["blueGreen"].is_object()
        || strategy["canary"]["enableExtraWorkloadForCanary"] == true;
    let is_routed = objects.iter().any(|object| object["kind"] == "Service");
    let check = &rollout["status"]["check"];
    let has_failed = check["verdict"] == "Failed";

    if is_routed && fixture.contains("-waiting") {
        routes::stay(env, objects).await?;
    }
    sleep(Duration::from_secs(120)).await;
    let pods = env.list(PODS, "").await?;
    let (old, new) = (running(&pods, "app:v1"), running(&pods, "app:v2"));
    let kept = if keeps_old { REPLICAS } else { REPLICAS / 2 };
    assert_eq!((old.len(), new.len()), (kept, REPLICAS / 2), "old and new Pods");
    assert!(old.is_subset(&running(objects, "app:v1")), "an old Pod was replaced");
    assert!(new.is_superset(&running(objects, "app:v2")), "an updated Pod was replaced");
    if is_routed {
        routes::are_split(env).await?;
    }

    if kind == RELEASED {
        if !has_failed {
            waits_at(env, 2).await?;
        }
        approve(env).await?;
    } else {
        if !has_failed {
            reaches(env, ROLLOUTS, "RolloutDone").await?;
        }
        env.patch(ROLLOUTS, "web", &json!({"spec": {"percent": 100}})).await?;
    }
    if has_failed {
        retry_failed_check(harness, env, kind, check).await?;
    }
    if kind == RELEASED {
        finish_rollout(env, rollout).await?;
    } else {
        reaches(env, ROLLOUTS, "RolloutDone").await?;
    }
    sleep(Duration::from_secs(30)).await;
    let pods = env.list(PODS, "").await?;
    let all = running(&pods, "app:v2");
    assert_eq!((pods.len(), all.len()), (REPLICAS, REPLICAS), "all Pods, and updated ones");
    if fixture.starts_with(record::CANARY) {
        assert!(all.is_disjoint(&new), "a Pod of the canary is left");
    } else {
        assert!(all.is_superset(&new), "a Pod moved twice");
    }
    if is_routed {
        routes::are_restored(env).await?;
    }
    Ok(())
}

#[test]
fn released_versions_have_fixtures() {
    for (version, folder, count) in VERSIONS {
        let found = fixtures().join(folder).read_dir().map_or(0, Iterator::count);
        assert_eq!(found, count, "fixtures of {version}");
    }
    // The workspace may be one version ahead, since that one is recorded when it is released.
    let [.., (last, ..)] = VERSIONS;
    let numbers: Vec<u32> = last.split('.').map(|number| number.parse().unwrap()).collect();
    let [major, minor, patch] = numbers[..] else { panic!("{last} is no version") };
    let next = [(major, minor, patch + 1), (major, minor + 1, 0), (major + 1, 0, 0)]
        .map(|(major, minor, patch)| format!("{major}.{minor}.{patch}"));
    let current = env!("CARGO_PKG_VERSION");
    assert!(
        current == last || next.iter().any(|version| version == current),
        "record the versions between {last} and {current}, and add them to VERSIONS"
    );
}

#[test]
fn releases_of_the_last_operator_are_taken_up_and_finished() {
    take_up_all(&VERSIONS[VERSIONS.len() - 1..]);
}

#[test]
#[ignore = "slow"]
fn releases_of_earlier_operators_are_taken_up_and_finished() {
    take_up_all(&VERSIONS[..VERSIONS.len() - 1]);
}

fn take_up_all(versions: &[(&str, &str, usize)]) {
    let list = |folder: PathBuf| folder.read_dir().unwrap().map(|entry| entry.unwrap().path());
    let folders = versions.iter().map(|(_, folder, _)| fixtures().join(folder));
    let files: BTreeSet<PathBuf> = folders.flat_map(list).collect();
    assert!(!files.is_empty());
    for file in files {
        println!("{}", file.display());
        let text = std::fs::read_to_string(&file).unwrap();
        let objects: Vec<Value> =
            text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let name = file.file_name().unwrap().to_string_lossy();
        in_virtual_time(take_up(&name, &objects)).unwrap();
    }
}
