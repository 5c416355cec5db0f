//! All fakes behind one router, with request counts and outages.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use tokio::sync::watch;

use crate::slack::FakeSlack;
use crate::{FakeConsul, FakePrometheus, FakeReleases};

/// One of the fakes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Service {
    /// [`FakeConsul`].
    Consul,
    /// [`FakePrometheus`].
    Prometheus,
    /// [`FakeReleases`].
    Releases,
    /// [`FakeSlack`].
    Slack,
}

impl Service {
    /// Every fake.
    pub const ALL: &[Self] = &[Self::Consul, Self::Prometheus, Self::Releases, Self::Slack];
}

/// How a service fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// Requests get a 503 and have no effect. Blocking queries are cut off.
    Away,
    /// Requests take effect, but the response comes a minute later.
    Slow,
    /// Requests take effect, but the response is a 200 with an HTML page.
    Nonsense,
}

/// The fakes. Clones share their state.
#[derive(Clone)]
pub struct Services {
    /// Where the operator reaches the router.
    pub url: String,
    /// Consul.
    pub consul: FakeConsul,
    /// Prometheus.
    pub prometheus: FakePrometheus,
    /// The release API.
    pub releases: FakeReleases,
    /// Slack.
    pub slack: FakeSlack,
    outages: watch::Sender<BTreeMap<Service, Option<Outage>>>,
    requests: Arc<Mutex<BTreeMap<Service, u64>>>,
}

impl Default for Services {
    fn default() -> Self {
        Self {
            url: "http://127.0.0.1".to_owned(),
            consul: FakeConsul::default(),
            prometheus: FakePrometheus::default(),
            releases: FakeReleases::default(),
            slack: FakeSlack::default(),
            outages: watch::Sender::default(),
            requests: Arc::default(),
        }
    }
}

impl Services {
    /// The routes of all fakes.
    pub fn router(&self) -> Router {
        Service::ALL.iter().fold(Router::new(), |all, service| {
            let router = match service {
                Service::Consul => self.consul.router(),
                Service::Prometheus => self.prometheus.router(),
                Service::Releases => self.releases.router(),
                Service::Slack => self.slack.router(),
            };
            all.merge(router.route_layer(from_fn_with_state((self.clone(), *service), intercept)))
        })
    }

    /// Starts or ends an outage. It affects all clients, so scenarios on a shared operator cannot use it.
    pub fn set_outage(&self, service: Service, outage: Option<Outage>) {
        self.outages.send_modify(|all| *all.entry(service).or_default() = outage);
    }

    /// How many requests each service has received since the last call.
    pub fn take_requests(&self) -> BTreeMap<Service, u64> {
        std::mem::take(&mut self.requests.lock().expect("no holder panics"))
    }
}

async fn intercept(
    State((services, service)): State<(Services, Service)>,
    request: Request,
    next: Next,
) -> Response {
    *services.requests.lock().expect("no holder panics").entry(service).or_default() += 1;
    let mut outages = services.outages.subscribe();
    let response = tokio::select! {
        biased;
        _ = outages.wait_for(|all| all.get(&service) == Some(&Some(Outage::Away))) => {
            return (StatusCode::SERVICE_UNAVAILABLE, "no healthy upstream").into_response();
        }
        response = next.run(request) => response,
    };
    let outage = outages.borrow().get(&service).copied().flatten();
    match outage {
        Some(Outage::Nonsense) => return "<html>It works!</html>".into_response(),
        Some(Outage::Slow) => tokio::time::sleep(Duration::from_secs(60)).await,
        _ => {}
    }
    response
}
