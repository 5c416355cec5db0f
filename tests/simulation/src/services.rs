//! Connects an operator and its rollout to the fake services, without sockets.

use std::sync::Arc;
use std::time::Duration;

use consul::Consul;
use controller::{Callbacks, Integrations, SlackSettings};
use fakeservices::Services;
use futures::StreamExt;
use outbound::{Client, Secret};
use simcluster::json::{Value, json};
use slack::Workspace;
use sources::{Prometheus, Provider, Sources};
use tokio::task::JoinHandle;

use crate::Harness;
use crate::pods::{NAME, is_ready, of_statefulset};

/// An operator's clients for `services`.
pub fn integrations(services: &Services) -> Integrations {
    let client = Client::over(services.router());
    let token = Secret::value(fakeservices::slack::TOKEN);
    let workspace = Workspace::new(client.clone(), format!("{}/api", services.url), token);
    let url = || services.url.parse().expect("a URL");
    Integrations {
        consul: Some(Consul::new(client.clone(), url())),
        checks: Sources::of_prometheus(Provider::new(Prometheus::new(client.clone(), url()))),
        slack: Some(SlackSettings { workspace, cluster: "test".to_owned() }),
        callbacks: Some(Callbacks::to_loopback(client, "test")),
        notifications: None,
    }
}

/// Makes a StatefulsetRollout use all of `services`, under its own name.
pub fn connect(rollout: &mut Value, services: &Services) {
    rollout["spec"]["serviceDiscovery"] = json!({"serviceNames": [NAME]});
    rollout["spec"]["channel"] = json!(NAME);
    rollout["spec"]["bapi"] = json!({"bapiUrl": services.url, "stageId": NAME});
}

/// Copies the readiness of the rollout's Pods to Consul, as consul-k8s does, up to 100 ms late.
pub fn spawn_registrar(harness: &Harness, services: &Services) -> JoinHandle<()> {
    let (client, consul) = (Client::over(harness.router()), services.consul.clone());
    let server = Arc::clone(harness.cluster.server());
    tokio::spawn(async move {
        loop {
            let watch = http::Request::get("/api/v1/pods?watch=true").body("").expect("a request");
            let events = client.stream(watch, Duration::from_secs(1)).await.expect("a watch");
            let mut events = events.into_body().ready_chunks(10_000);
            while events.next().await.is_some() {
                tokio::time::sleep(Duration::from_millis(100)).await;
                let pods = of_statefulset(&*server.view());
                let uid = |pod: &Value| pod["metadata"]["uid"].as_str().expect("a UID").to_owned();
                consul.register(NAME, pods.iter().map(|pod| (uid(pod), is_ready(pod))));
            }
        }
    })
}
