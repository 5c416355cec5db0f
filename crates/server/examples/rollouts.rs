//! Benchmark: `GET /v1/rollouts` with 1,000 Rollouts, or the given number, in 10 clusters. Every tenth
//! waits for an approval. The time includes the router, the database's revision and the JSON.
//!
//! The clusters are stand-ins that store nothing, so the memory shown is the service's own.

use std::convert::Infallible;
use std::error::Error;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::response::IntoResponse;
use axum::{Json, Router};
use cluster::Clock;
use http::{Request, Uri};
use release::ReleaseSettings;
use release::model::RolloutList;
use release::settings::ClusterSettings;
use serde_json::{Value, json};
use server::http::Server;
use server::{Database, Fleet, Releases};
use tokio::time::Instant;
use tower::ServiceExt;

const CLUSTERS: usize = 10;
const READS: usize = 21;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let each = std::env::args().nth(1).map_or(Ok(1000), |it| it.parse::<usize>())? / CLUSTERS;
    let directory = tempfile::tempdir()?;
    let database = Database::open(&directory.path().join("sluice.db").to_string_lossy()).await?;
    let settings = ReleaseSettings::new("http://127.0.0.1:8088");
    let fleet = Fleet::new(Clock::system(), settings.timings);
    for number in 0..CLUSTERS {
        let cluster = ClusterSettings { name: format!("cluster-{number}"), ..Default::default() };
        fleet.insert(cluster, kube::Client::new(api_server(each), "default"));
    }
    let router =
        Server::new(Releases::new(settings, database, fleet, Clock::system()).await?).router();
    let get = async |query: &str| -> Result<_, Box<dyn Error>> {
        let request = Request::get(format!("http://127.0.0.1/v1/rollouts?{query}"));
        let response = router.clone().oneshot(request.body(Body::empty())?).await?;
        Ok(to_bytes(response.into_body(), usize::MAX).await?)
    };
    let counts = loop {
        let list: RolloutList = serde_json::from_slice(&get("").await?)?;
        if list.gaps.is_empty() {
            break list.counts;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    println!("{} rollouts, of which {} need somebody", counts.all, counts.needs_you);

    for (title, query) in [("first page", ""), ("200 rows", "limit=200"), ("a search", "q=APP-01")]
    {
        let (mut times, mut bytes) = (Vec::new(), 0);
        for _ in 0..READS {
            let start = Instant::now();
            bytes = get(query).await?.len();
            times.push(start.elapsed());
        }
        times.sort();
        let (median, slowest) = (times[READS / 2], times[READS - 1]);
        println!("{title}: median {median:.1?}, slowest {slowest:.1?}, {bytes} bytes");
    }
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    println!("peak memory: {}", peak.unwrap_or("unknown").trim());
    Ok(())
}

/// Lists Deployments with their Rollouts. Its watches stay quiet.
fn api_server(count: usize) -> Router {
    Router::new().fallback(move |uri: Uri| async move {
        if uri.query().is_some_and(|query| query.contains("watch=true")) {
            return Body::from_stream(futures::stream::pending::<Result<String, Infallible>>())
                .into_response();
        }
        let items: Vec<_> = match uri.path().rsplit('/').next() {
            Some("rollouts") => (0..count).map(rollout).collect(),
            Some("deployments") => (0..count).map(deployment).collect(),
            _ => Vec::new(),
        };
        Json(json!({"metadata": {"resourceVersion": "1"}, "items": items})).into_response()
    })
}

fn metadata(number: usize) -> Value {
    json!({"name": format!("app-{number:03}"), "namespace": "default", "generation": 1})
}

fn deployment(number: usize) -> Value {
    let container = json!({"name": "app", "image": "registry.example.com/app:v2"});
    json!({
        "metadata": metadata(number),
        "spec": {"replicas": 10, "template": {"spec": {"containers": [container]}}},
        "status": {"observedGeneration": 1, "replicas": 10, "readyReplicas": 10, "updatedReplicas": 10},
    })
}

fn rollout(number: usize) -> Value {
    let workload =
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": metadata(number)["name"]});
    let steps = json!([{"replicas": 1, "pause": {}}, {"replicas": "100%"}]);
    let (phase, state) = if number.is_multiple_of(10) {
        ("Progressing", "StepPaused")
    } else {
        ("Healthy", "Completed")
    };
    json!({
        "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": metadata(number),
        "spec": {"workloadRef": workload, "strategy": {"canary": {"steps": steps}}},
        "status": {"observedGeneration": 1, "phase": phase,
            "canaryStatus": {"currentStepIndex": 1, "currentStepState": state}},
    })
}
