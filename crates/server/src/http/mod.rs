//! The HTTP server. `routes` lists the operations, for both the router and the OpenAPI document.
//! Every request, including the page's, passes through `middleware`.

mod audit;
mod changes;
mod cookies;
mod dashboard;
mod errors;
mod etag;
mod extract;
mod freezes;
mod guard;
mod metrics;
mod middleware;
mod openapi;
mod query;
mod quota;
mod reads;
mod rollouts;
mod routes;
mod sign_in;
mod stream;
mod text;

use std::sync::Arc;

use axum::Router;
use axum::routing::get;
use http::StatusCode;
use tokio::sync::watch;

pub use dashboard::Dashboard;
pub(crate) use errors::{is_of_api, not_found};
pub(crate) use extract::{RequestId, Segments};
pub(crate) use query::Filters;
pub use text::{printable, summary};

use crate::access::{Access, AccessSettings};
use crate::{Problem, Releases};

/// Who may call the server, and under which names.
#[derive(Clone, Debug, Default)]
pub struct ServerSettings {
    pub access: AccessSettings,
    /// Host names besides loopback and those of the public and callback URLs.
    pub allowed_hosts: Vec<String>,
}

/// The HTTP interface of a release service. Clones share their state.
#[derive(Clone)]
pub struct Server {
    pub releases: Releases,
    access: Arc<Access>,
    hosts: Arc<[String]>,
    metrics: Arc<metrics::HttpMetrics>,
    open_files: usize,
    streams: quota::Quota,
    large_bodies: quota::Quota,
    stopping: watch::Sender<bool>,
}

impl Server {
    /// A server without sign-in, for loopback.
    pub fn new(releases: Releases) -> Self {
        Self {
            access: Arc::new(Access::open(releases.clone())),
            hosts: guard::allowed_hosts(releases.settings(), &[]),
            metrics: Arc::default(),
            open_files: usize::MAX,
            streams: quota::Quota::default(),
            large_bodies: quota::Quota::default(),
            stopping: watch::Sender::new(false),
            releases,
        }
    }

    /// A server that reaches its identity providers through `client`.
    ///
    /// # Errors
    /// The first mistake in the access settings, with its place.
    pub fn with(
        releases: Releases,
        settings: ServerSettings,
        client: &outbound::Client,
    ) -> Result<Self, String> {
        Ok(Self {
            access: Arc::new(Access::new(releases.clone(), settings.access, client)?),
            hosts: guard::allowed_hosts(releases.settings(), &settings.allowed_hosts),
            ..Self::new(releases)
        })
    }

    /// Whether callers have to authenticate.
    pub fn requires_sign_in(&self) -> bool {
        self.access.settings.requires_sign_in()
    }

    /// The label of the identity provider at which people sign in.
    pub fn sign_in_provider(&self) -> Option<&str> {
        self.access.provider().map(|(_, label)| label)
    }

    /// Whom to ask for a role.
    pub(crate) fn contact(&self) -> Option<&str> {
        self.access.settings.contact.as_deref()
    }

    /// Adds the API to the other routes, and puts them all behind the middleware.
    pub(crate) fn api_with(&self, others: Router<Self>) -> Router {
        routes::router()
            .merge(sign_in::router())
            .merge(others)
            .method_not_allowed_fallback(errors::method_not_allowed)
            .layer(axum::middleware::from_fn_with_state(self.clone(), middleware::handle))
            .with_state(self.clone())
    }

    /// `/healthz` and `/readyz`. Readiness depends on the database, but not on any cluster.
    pub fn probes(&self) -> Router {
        let server = self.clone();
        let ready = async move || match server.releases.database().ping().await {
            _ if *server.stopping.borrow() => {
                (StatusCode::SERVICE_UNAVAILABLE, "stopping\n".to_owned())
            }
            Ok(()) => (StatusCode::OK, "ok\n".to_owned()),
            Err(error) => {
                (StatusCode::SERVICE_UNAVAILABLE, format!("{}\n", Problem::from(error).detail))
            }
        };
        Router::new().route("/healthz", get(async || "ok\n")).route("/readyz", get(ready))
    }

    /// Ends the streams and waiting reads, which would hold up a shutdown.
    pub fn stop(&self) {
        self.stopping.send_replace(true);
    }

    async fn stopped(&self) {
        let _ = self.stopping.subscribe().wait_for(|stopping| *stopping).await;
    }
}
