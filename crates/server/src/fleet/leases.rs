//! Reads the operators' Leases.
//!
//! They are polled and not watched: only an answer shows that a Lease is still the same, and `get`
//! on one name is all the permission that it takes.

use std::collections::BTreeSet;
use std::time::Duration;

use bedrock::Bedrock;
use cluster::lease::elector;
use futures::future::join_all;
use http::{Request, StatusCode, header};
use kube::Client;
use kube::client::Body;
use release::live::{LeaseAnswer, NamespaceCache};
use release::model::{LaunchRequest, Moment, passes};
use tracing::debug;

use super::{Fleet, POISONED};

/// How long a read may take.
const PATIENCE: Duration = Duration::from_secs(3);

impl Fleet {
    /// Reads the Leases that may be those of the operators for these clusters and namespaces, unless
    /// they were read lately.
    pub(crate) async fn read_leases(&self, served: &BTreeSet<(&str, &str)>) {
        let reads = self.due_leases(served).into_iter().map(|(cluster, place)| async move {
            let Some(client) = self.client(&cluster) else { return };
            let answer = match tokio::time::timeout(PATIENCE, read(&client, &place)).await {
                Ok(Ok(answer)) => answer,
                Ok(Err(_)) | Err(_) => LeaseAnswer::Failed,
            };
            if !matches!(answer, LeaseAnswer::Found(..)) {
                debug!(cluster, namespace = place, "cannot read an operator's Lease");
            }
            let (timings, now) = (&self.shared.timings, self.shared.clock.now().into());
            if let Some(cache) = self.shared.caches.write().expect(POISONED).get_mut(&cluster) {
                cache.leases.note(&place, &answer, timings, now);
            }
        });
        join_all(reads).await;
    }

    /// Reads the Leases that the plan of a launch goes by.
    pub(crate) async fn read_leases_for(&self, request: &LaunchRequest, file: &Bedrock) {
        let Ok((service, stage)) = file.stage(&request.service, &request.stage) else { return };
        let chosen = stage.clusters.iter().filter(|it| passes(&request.clusters, *it));
        let served = Vec::from_iter(chosen.filter_map(|cluster| {
            let own = self.caches().get(cluster)?.own.namespace.clone();
            Some((cluster.as_str(), service.namespace.clone().unwrap_or(own)))
        }));
        self.read_leases(&served.iter().map(|(name, it)| (*name, it.as_str())).collect()).await;
    }

    fn due_leases(&self, served: &BTreeSet<(&str, &str)>) -> BTreeSet<(String, String)> {
        let (caches, now) = (self.caches(), Moment::from(self.shared.clock.now()));
        let mut due = BTreeSet::new();
        for (cluster, namespace) in served {
            let Some(cache) = caches.get(*cluster) else { continue };
            // So a file can't send the server to a namespace that its settings don't allow.
            if !cache.namespace(namespace).is_some_and(NamespaceCache::answers) {
                continue;
            }
            let places = cache.leases.due(namespace, &self.shared.timings, now);
            due.extend(places.into_iter().map(|it| ((*cluster).to_owned(), it.to_owned())));
        }
        due
    }
}

async fn read(client: &Client, namespace: &str) -> Result<LeaseAnswer, kube::Error> {
    let path =
        format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{}", elector::NAME);
    let request = Request::get(path).body(Body::empty()).map_err(kube::Error::HttpError)?;
    let (head, body) = client.send(request).await?.into_parts();
    let body = body.collect_bytes().await?;
    Ok(match head.status {
        StatusCode::OK => {
            let date = head.headers.get(header::DATE).and_then(|it| it.to_str().ok());
            let lease = serde_json::from_slice(&body).map_err(kube::Error::SerdeError)?;
            LeaseAnswer::Found(lease, date.and_then(Moment::from_http_date))
        }
        StatusCode::FORBIDDEN | StatusCode::NOT_FOUND => LeaseAnswer::Unavailable,
        _ => LeaseAnswer::Failed,
    })
}
