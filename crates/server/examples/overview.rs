//! Benchmark: the overview of 150 services in 4 stages over 200 clusters, with 30 unfinished releases.
//!
//! The clusters are stand-ins that store nothing, so the memory shown is the service's own.

use std::convert::Infallible;
use std::error::Error;
use std::time::Duration;

use axum::body::Body;
use axum::response::IntoResponse;
use axum::{Json, Router};
use bedrock::RenderInput;
use cluster::Clock;
use http::Uri;
use release::model::{LaunchRequest, ListQuery, ReleaseVerb, Through, VerbRequest, VersionRequest};
use release::settings::ClusterSettings;
use release::{Call, Caller, ReleaseSettings};
use serde_json::{Value, json};
use server::{Database, Fleet, Releases};
use tokio::time::Instant;

const SERVICES: usize = 150;
const STAGES: [&str; 4] = ["dev", "staging", "canary", "prod"];
const CLUSTERS_PER_STAGE: usize = 50;
const UNFINISHED: usize = 30;
const READS: usize = 21;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let directory = tempfile::tempdir()?;
    let database = Database::open(&directory.path().join("sluice.db").to_string_lossy()).await?;
    let settings = ReleaseSettings::new("http://127.0.0.1:8088");
    let fleet = Fleet::new(Clock::system(), settings.timings);
    let releases = Releases::new(settings, database, fleet, Clock::system()).await?;
    let call = Call::new(Caller::unrestricted("oncall", Through::Api), "benchmark");
    let all = ListQuery { limit: Some(200), ..ListQuery::default() };
    for stage in STAGES {
        let server = api_server(stage)?;
        for name in clusters(stage) {
            let query = ListQuery { cluster: vec![name.clone()], ..ListQuery::default() };
            releases.fleet().insert(
                ClusterSettings { name, ..Default::default() },
                kube::Client::new(server.clone(), "default"),
            );
            while !releases.clusters(&call.caller, &query).await?.items[0].answers {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
    }
    for number in 0..SERVICES {
        releases.register_version(&call, &version(number, "v1")).await?;
        let (_, next) = releases.register_version(&call, &version(number, "v2")).await?;
        if number < UNFINISHED {
            let mut launch = LaunchRequest {
                service: next.service,
                stage: STAGES[number % STAGES.len()].to_owned(),
                version: Some(next.name),
                ..LaunchRequest::default()
            };
            launch.plan = Some(releases.plan(&call.caller, &launch).await?.hash);
            let id = releases.launch(&call, &launch).await?.id;
            // Paused releases fill "Needs you", which makes the answer as large as it gets.
            releases.verb(&call, &id, ReleaseVerb::Pause, &VerbRequest::default()).await?;
        }
    }

    for (title, query) in [("first page", ListQuery::default()), ("all services", all)] {
        let (mut times, mut bytes) = (Vec::new(), 0);
        for _ in 0..READS {
            let start = Instant::now();
            bytes = serde_json::to_vec(&releases.overview(&call.caller, &query).await?)?.len();
            times.push(start.elapsed());
        }
        times.sort();
        println!(
            "{title}: median {:.0?}, slowest {:.0?}, {bytes} bytes",
            times[READS / 2],
            times[READS - 1]
        );
    }
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    println!("peak memory: {}", peak.unwrap_or("unknown").trim());
    Ok(())
}

fn clusters(stage: &str) -> Vec<String> {
    (0..CLUSTERS_PER_STAGE).map(|number| format!("{stage}-{number:02}")).collect()
}

fn version(number: usize, name: &str) -> VersionRequest {
    let service = format!("service-{number:03}");
    let stage = |stage| (stage, json!({"clusters": clusters(stage), "replicas": 10}));
    let file = json!({"images": {"app": {"dockerfile": "Dockerfile"}}, "services": {&service: {
        "kind": "StatefulSet",
        "containers": [{"image": "app"}],
        "stages": Value::from_iter(STAGES.map(stage)),
    }}});
    VersionRequest {
        images: [("app".to_owned(), format!("registry.example.com/{service}:{name}"))].into(),
        service,
        version: Some(name.to_owned()),
        bedrock: file.to_string(),
        ..VersionRequest::default()
    }
}

/// Lists every service of a stage as rolled out. Its watches stay quiet.
fn api_server(stage: &str) -> Result<Router, Box<dyn Error>> {
    let mut objects = Vec::new();
    for number in 0..SERVICES {
        let VersionRequest { service, bedrock, images, .. } = &version(number, "v1");
        let file = bedrock::parse(bedrock).map_err(|errors| errors[0].clone())?;
        let input = RenderInput {
            service,
            stage,
            cluster: "",
            version: "v1",
            images,
            branch: None,
            commit: None,
            origin: None,
            phases: &[100],
            namespace: "default",
            dc: None,
            live_pod_management_policy: None,
        };
        let bedrock::Objects { mut rollout, budget, .. } = bedrock::render(&file, &input)?;
        rollout["metadata"]["annotations"]["sluice.dev/release-url"] =
            json!(format!("/{number:036}"));
        rollout["status"] =
            json!({"phase": "RolloutDone", "readyReplicas": 10, "updatedReplicas": 10});
        let mut set = rollout["spec"]["statefulset"].clone();
        set["status"] = json!({"readyReplicas": 10});
        objects.extend([
            ("statefulsetrollouts", rollout),
            ("statefulsets", set),
            ("poddisruptionbudgets", budget),
        ]);
    }
    let objects = std::sync::Arc::new(objects);
    Ok(Router::new().fallback(move |uri: Uri| async move {
        if uri.query().is_some_and(|query| query.contains("watch=true")) {
            return Body::from_stream(futures::stream::pending::<Result<String, Infallible>>())
                .into_response();
        }
        let items: Vec<_> = objects
            .iter()
            .filter(|(plural, _)| uri.path().ends_with(plural))
            .map(|(_, object)| object)
            .collect();
        Json(json!({"metadata": {"resourceVersion": "1"}, "items": items})).into_response()
    }))
}
