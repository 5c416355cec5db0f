//! The demo's release page: the server of `sluice server` on loopback, with a release under way.

use std::future::pending;

use cluster::Clock;
use process::http_server::HttpServer;
use release::model::{LaunchRequest, Through, VersionRequest};
use release::settings::ClusterSettings;
use release::{Call, Caller, ReleaseSettings};
use serde_json::json;
use server::http::Server;
use server::{Database, Fleet, Releases, ServiceError};
use tokio::net::TcpListener;
use verbs::Session;

use super::POLL_INTERVAL;
use super::setup::wait_for_webhook;
use crate::exit::Failure;
use crate::out::Out;

const BEDROCK: &str = include_str!("bedrock.yaml");
const CLUSTERS: [&str; 3] = ["lab", "us-1", "eu-1"];
const SERVICES: [&str; 2] = ["search-index", "web"];
const VERSIONS: [(&str, &str); 4] = [
    ("v1", "The first version"),
    ("v2", "Faster merges"),
    ("v3-broken", "Its image can't be pulled"),
    ("v4", "A smaller cache"),
];

pub(crate) struct DemoPage {
    listener: TcpListener,
    pub(crate) url: String,
}

impl DemoPage {
    /// Takes a free port and prints the address. A browser that comes early waits for its answer.
    pub(crate) async fn open(out: &mut Out) -> Result<Self, Failure> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        out.line(&format!("release page at {url}"))?;
        Ok(Self { listener, url })
    }

    /// Serves the page, if there is one, for as long as `story` runs.
    pub(crate) async fn beside<T>(
        page: Option<Self>,
        session: &Session,
        story: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let Some(page) = page else { return Ok(story.await) };
        tokio::select! { biased;
            ended = story => Ok(ended),
            Err(failure) = page.serve(session) => Err(failure),
        }
    }

    async fn serve(self, session: &Session) -> Result<(), Failure> {
        let (settings, clock) = (ReleaseSettings::new(&self.url), Clock::system());
        let fleet = Fleet::new(clock.clone(), settings.timings);
        wait_for_webhook(session).await?;
        for name in CLUSTERS {
            let namespace =
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
            session.create("/api/v1/namespaces", &namespace, &format!("namespace {name}")).await?;
            let cluster = ClusterSettings {
                name: name.to_owned(),
                namespace: Some(name.to_owned()),
                context: Some(crate::embedded::CONTEXT.to_owned()),
                // The three are one cluster, and the demo's own rollout is to be listed once.
                watch_namespaces: Vec::from_iter(
                    (name == CLUSTERS[0]).then(|| session.namespace.clone()),
                ),
                ..ClusterSettings::default()
            };
            fleet.insert(cluster, session.client().clone());
        }
        let database = Database::open(":memory:").await.map_err(|error| failed(&error))?;
        let releases = Releases::new(settings, database, fleet, clock)
            .await
            .map_err(|error| failed(&error))?;
        let server = Server::new(releases.clone());
        tokio::select! { biased;
            () = HttpServer::new(self.listener, server.router()).serve(pending()) => Ok(()),
            () = releases.clone().run(pending()) => Ok(()),
            Err(error) = populate(&releases) => Err(failed(&error)),
        }
    }
}

fn failed(error: &dyn std::error::Error) -> Failure {
    Failure::Failed(format!("the release page of the demo: {}", cluster::chain(error)))
}

/// Installs v1 everywhere, then launches one v2, which waits at its first phase in prod.
async fn populate(releases: &Releases) -> Result<(), ServiceError> {
    let call = Call::new(Caller::unrestricted("demo", Through::Ci), "demo");
    let mut installing = Vec::new();
    for service in SERVICES {
        for (name, title) in VERSIONS {
            let version = VersionRequest {
                service: service.to_owned(),
                version: Some(name.to_owned()),
                bedrock: BEDROCK.to_owned(),
                images: [("app".to_owned(), format!("registry.example.com/{service}:{name}"))]
                    .into(),
                git: None,
                title: Some(title.to_owned()),
            };
            releases.register_version(&call, &version).await?;
        }
        for stage in ["dev", "prod"] {
            installing.push(launch(releases, &call, service, stage, "v1").await?);
        }
    }
    for id in installing {
        while releases.release(&call.caller, &id).await?.outcome.is_none() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    for stage in ["dev", "prod"] {
        // A conflict means that the visitor has launched something already.
        if let Err(error) = launch(releases, &call, SERVICES[0], stage, "v2").await
            && error.code().status() != 409
        {
            return Err(error);
        }
    }
    Ok(())
}

async fn launch(
    releases: &Releases,
    call: &Call,
    service: &str,
    stage: &str,
    version: &str,
) -> Result<String, ServiceError> {
    let mut request = LaunchRequest {
        service: service.to_owned(),
        stage: stage.to_owned(),
        version: Some(version.to_owned()),
        ..LaunchRequest::default()
    };
    request.plan = Some(releases.plan(&call.caller, &request).await?.hash);
    Ok(releases.launch(call, &request).await?.id)
}
