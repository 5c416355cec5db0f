//! Wires up the operator: client, servers, webhook certificate, leader election and controller.

use crate::admission::WebhookMaintainer;
use crate::client::{self, ApiConnection};
use crate::election::Election;
use crate::flags::Flags;
use crate::ready::Readiness;
use crate::registration::{Endpoint, at_port};
use crate::servers::{Servers, listen};
use crate::{Error, identity, probes, stopping};
use axum::Router;
use cluster::Clock;
use controller::{ControllerSettings, Integrations, Wiring};
use process::drain::Drain;
use process::flags::Address;
use process::http_server::HttpServer;
use process::tls::CertResolver;
use prometheus_client::registry::Registry;
use std::future::Future;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

const METRICS: &str = "--metrics-bind-address";
const HEALTH: &str = "--health-probe-bind-address";
const WEBHOOK: &str = "--webhook-bind-address";

/// Runs the operator until `--shutdown-delay` after `shutdown` resolves, then finishes running
/// actions and releases the Lease within `--shutdown-timeout`.
///
/// The operator waits for an unreachable API server, a missing CRD or a missing permission;
/// `/readyz` says which.
///
/// # Errors
/// Problems that waiting cannot fix: a bad flag or kubeconfig, a port in use, a lost Lease, a
/// shutdown timeout.
pub async fn run(flags: Flags, shutdown: impl Future<Output = ()>) -> Result<(), Error> {
    let flags = flags.settled()?;
    let limit = flags.shutdown_timeout;
    for remark in flags.remarks() {
        tracing::warn!("{remark}");
    }
    let stop = CancellationToken::new();
    let drain = flags.drain();
    // The controller runs on during the drain: the webhook answers from its caches.
    let drained = drain.clone().after(shutdown);
    stopping::run_until_shutdown(process(&flags, &drain, &stop), drained, stop.clone(), limit).await
}

async fn process(flags: &Flags, drain: &Drain, stop: &CancellationToken) -> Result<(), Error> {
    let integrations = flags.integrations()?;
    let connection = client::connect(flags.kubeconfig.as_deref()).await?;
    let parts = Parts::new(flags, connection, Clock::system(), integrations);

    let mut servers = Servers::default();
    let metrics = listen(METRICS, flags.metrics_bind_address).await?;
    let health = listen(HEALTH, flags.health_probe_bind_address).await?;
    let webhook = listen(WEBHOOK, flags.webhook_bind_address).await?;
    servers.plain(metrics, process::metrics::router(parts.registry.clone()));
    servers.plain(health, probes::health(parts.readiness.clone()));
    // Handshakes fail until the first certificate is issued.
    let resolver = match webhook {
        Some(listener) => {
            let resolver = CertResolver::default();
            let port = listener.local_addr().map(|at| at.port()).unwrap_or_default();
            let url = flags.webhook_url.as_ref().map(|url| at_port(url, port));
            let router = Router::new().fallback_service(parts.wiring.webhook());
            let server = HttpServer::new(listener, router).with_tls(resolver.server_config());
            servers.spawn(server.with_drain(drain));
            Some((resolver, url))
        }
        None => {
            tracing::warn!(
                "the webhook is off: a change of a workload can reach more Pods than its Rollout's first step \
                 allows; set --webhook-bind-address (and --webhook-url when running outside the cluster)"
            );
            None
        }
    };

    let ended = tokio::select! { biased;
        failed = servers.failed() => Err(failed),
        ended = parts.serve(flags, stop, resolver) => ended,
    };
    servers.stop().await;
    ended
}

/// The state that the operator's components share.
struct Parts {
    connection: ApiConnection,
    /// The namespace of our Lease and Secret.
    namespace: String,
    readiness: Readiness,
    registry: Arc<Registry>,
    wiring: Wiring,
}

impl Parts {
    fn new(
        flags: &Flags,
        connection: ApiConnection,
        clock: Clock,
        integrations: Integrations,
    ) -> Self {
        let own = flags.operator_namespace.clone();
        let namespace = own.unwrap_or_else(|| connection.namespace.clone());
        let wiring = Wiring::new(clock, settings(flags), flags.rules(), integrations);
        let mut registry = Registry::default();
        wiring.metrics.register(&mut registry);
        let readiness = Readiness::default();
        let caches = wiring.triggers.caches.clone();
        readiness.add_check("caches", move || caches.waiting_for());
        Self { connection, namespace, readiness, registry: Arc::new(registry), wiring }
    }

    /// Waits for the cluster, then serves it until `stop`.
    async fn serve(
        &self,
        flags: &Flags,
        stop: &CancellationToken,
        resolver: Option<(CertResolver, Option<String>)>,
    ) -> Result<(), Error> {
        let server = self.readiness.wait_for("API server");
        let resource = self.readiness.wait_for("custom resource");
        let admission =
            resolver.map(|(resolver, url)| (resolver, url, self.readiness.wait_for("admission")));
        let there = async {
            client::wait_for_server(&self.connection, server).await;
            client::wait_for_resource(&self.connection, resource).await;
        };
        tokio::select! { biased;
            () = stop.cancelled() => return Ok(()),
            () = there => {}
        }

        let certified = async {
            match admission {
                Some((resolver, url, handle)) => {
                    self.maintainer(flags, url).maintain(&resolver, handle).await
                }
                None => std::future::pending().await,
            }
        };
        tokio::select! { biased;
            failed = certified => failed,
            ended = self.control(flags, stop) => ended,
        }
    }

    /// Runs the controller under leader election.
    async fn control(&self, flags: &Flags, stop: &CancellationToken) -> Result<(), Error> {
        let ApiConnection { client, .. } = &self.connection;
        let clock = &self.wiring.clock;
        let me = identity::identity(clock.now());
        let election = Election::join(flags, client, clock, &me, &self.namespace);
        let seed = identity::seed(&me);
        let controller = self.wiring.controller(client.clone(), election.leadership(), me, seed);
        let ended = controller.run(stop.cancelled()).await;
        let ended = ended.map_err(|controller::LeaseLost| election.lost());
        election.leave().await?;
        ended
    }

    /// The task that maintains the webhook's certificate and registration.
    fn maintainer(&self, flags: &Flags, url: Option<String>) -> WebhookMaintainer {
        let endpoint = match url {
            Some(url) => Endpoint::Url(url),
            None => Endpoint::Service {
                namespace: self.namespace.clone(),
                name: flags.webhook_service.clone(),
            },
        };
        WebhookMaintainer {
            connection: self.connection.clone(),
            namespace: self.namespace.clone(),
            endpoint,
            only: flags.namespace.clone(),
            owner: flags.webhook_owner.clone(),
            clock: self.wiring.clock.clone(),
        }
    }
}

/// The controller's settings, from the flags.
pub(crate) fn settings(flags: &Flags) -> ControllerSettings {
    let (namespace, gates) = (flags.namespace.clone(), flags.gates());
    let mut settings = ControllerSettings { namespace, gates, ..ControllerSettings::default() };
    settings.scripts_on_threads = true;
    settings.rollout.webhook = flags.webhook_bind_address != Address::Off;
    let interval = flags.reconcile_interval.unwrap_or_default().try_into();
    settings.engine.interval = interval.unwrap_or(jiff::SignedDuration::MAX);
    settings
}

#[cfg(test)]
mod authorizer;
#[cfg(test)]
mod rbac_tests;
