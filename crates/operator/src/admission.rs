//! Keeps the webhook's certificate valid and the webhook registered with the API server.

use crate::Error;
use crate::certificates::{Authority, AuthorityStore, ServingCert};
use crate::client::ApiConnection;
use crate::ready::Handle;
use crate::registration::{Endpoint, Registered, Registration};
use crate::registration_watch::RegistrationWatch;
use crate::retry::until_ok;
use cluster::Clock;
use jiff::Timestamp;
use process::tls::CertResolver;
use std::time::Duration;
use tracing::{info, warn};

/// The longest single sleep before a renewal. Timers stop while a machine is suspended, but
/// certificates keep ageing.
const MAX_SLEEP: Duration = Duration::from_secs(3600);

/// Renews the webhook's certificate and maintains its registration.
pub(crate) struct WebhookMaintainer {
    pub(crate) connection: ApiConnection,
    /// The namespace of the certificate authority's Secret.
    pub(crate) namespace: String,
    pub(crate) endpoint: Endpoint,
    /// The one namespace that is served; `None` for all.
    pub(crate) only: Option<String>,
    /// The ClusterRole that owns the webhook configurations.
    pub(crate) owner: Option<String>,
    pub(crate) clock: Clock,
}

impl WebhookMaintainer {
    /// Issues and serves a certificate, then runs forever: renews it when it is due or another
    /// replica has replaced the authority, and restores the registration when it is changed.
    ///
    /// Releases `handle` once the first certificate is served. Renewal starts with a third of the
    /// lifetime left and is retried until it succeeds.
    ///
    /// # Errors
    /// [`Error::Certificate`] and [`Error::WebhookUrl`], which a retry cannot fix.
    pub(crate) async fn maintain(
        &self,
        resolver: &CertResolver,
        handle: Handle,
    ) -> Result<(), Error> {
        let names = self.endpoint.names()?;
        let mut handle = Some(handle);
        let mut registration_watch = RegistrationWatch::new(&self.connection.client);
        loop {
            let (authority, serving) = self.renew(&names, handle.as_ref()).await?;
            let registration =
                Registration::new(&self.endpoint, &authority.bundle_pem, self.only.as_deref());
            let mut registered = self.register(&registration, handle.as_ref()).await;
            resolver.set(serving.identity.clone());
            let until = serving.validity.until;
            info!("webhook: serving a certificate for {}, valid until {until}", names.join(", "));
            let missing: Vec<&str> = missing(&registered).collect();
            if !missing.is_empty() {
                // Not an error: these CRDs are optional.
                warn!("waiting for CRDs to be installed: {}", missing.join(", "));
            }
            if let Some(handle) = handle.take() {
                handle.release();
            }
            let due = serving.validity.renew_at().min(authority.validity.renew_at());
            while let Some(thing) =
                self.until_altered(&mut registration_watch, &registered, due).await
            {
                let store = AuthorityStore::new(self.connection.client.clone(), &self.namespace);
                let shared = store.authority(self.clock.now()).await;
                // Don't register an authority that another replica has replaced.
                if shared.is_ok_and(|it| it.bundle_pem != authority.bundle_pem) {
                    break;
                }
                info!("webhook: {thing} was changed or deleted; restoring it");
                registered = self.register(&registration, None).await;
            }
        }
    }

    /// Waits for a registered object to change and returns its name, or `None` when a renewal is
    /// due.
    async fn until_altered(
        &self,
        registration_watch: &mut RegistrationWatch,
        registered: &Registered,
        due: Timestamp,
    ) -> Option<&'static str> {
        let altered = registration_watch.altered(registered);
        tokio::pin!(altered);
        loop {
            let left = Duration::try_from(due.duration_since(self.clock.now())).unwrap_or_default();
            if left.is_zero() {
                return None;
            }
            tokio::select! {
                biased;
                thing = &mut altered => return Some(thing),
                () = tokio::time::sleep(left.min(MAX_SLEEP)) => {}
            }
        }
    }

    /// Issues a certificate and returns it with the authority that signed it.
    async fn renew(
        &self,
        names: &[String],
        handle: Option<&Handle>,
    ) -> Result<(Authority, ServingCert), Error> {
        let store = AuthorityStore::new(self.connection.client.clone(), &self.namespace);
        let authority = until_ok(handle, "webhook certificate authority", || async {
            store.authority(self.clock.now()).await
        })
        .await;
        let serving = authority.issue(names, self.clock.now())?;
        Ok((authority, serving))
    }

    /// Registers the webhook. The API server must trust the authority before we serve its
    /// certificate.
    async fn register(&self, registration: &Registration, handle: Option<&Handle>) -> Registered {
        let client = &self.connection.client;
        let mut registered = until_ok(handle, "webhook configurations sluice", || async {
            registration.apply(client, self.owner.as_deref()).await
        })
        .await;
        let converted = until_ok(handle, "conversion of custom resources", || async {
            registration.convert(client).await
        })
        .await;
        registered.extend(converted);
        registered
    }
}

/// The CRDs that are not installed.
fn missing(registered: &Registered) -> impl Iterator<Item = &'static str> {
    registered.iter().filter(|(_, version)| version.is_none()).map(|(name, _)| *name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ready::Readiness;
    use axum::extract::Request;
    use axum::middleware::{Next, from_fn};
    use kube::Client;
    use serde_json::{Value, json};
    use simcluster::cluster::{Options, SimCluster};
    use std::sync::{Arc, Mutex};

    const HOOKS: &str = "/apis/admissionregistration.k8s.io/v1";
    const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    const SECRET: &str = "/api/v1/namespaces/default/secrets/sluice-webhook-authority";

    /// A cluster with our CRDs that records the operator's requests, except lists and watches.
    struct Stage {
        maintainer: WebhookMaintainer,
        user: Client,
        asked: Arc<Mutex<Vec<String>>>,
    }

    impl Stage {
        async fn set() -> Self {
            let clock = Clock::starting_at("2026-01-01T00:00:00Z".parse().unwrap());
            let time = clock.clone();
            let cluster = SimCluster::new(Options::new(1, Arc::new(move || time.now())));
            tokio::spawn(cluster.drive());
            let asked = Arc::<Mutex<Vec<String>>>::default();
            let heard = asked.clone();
            let listens = from_fn(move |request: Request, next: Next| {
                let words = format!("{} {}", request.method(), request.uri().path());
                if !request.uri().query().is_some_and(|it| it.contains("fieldSelector")) {
                    heard.lock().unwrap().push(words);
                }
                next.run(request)
            });
            let client = Client::new(cluster.router().layer(listens), "default");
            let connection = ApiConnection {
                client,
                address: "https://192.0.2.1".to_owned(),
                namespace: "default".to_owned(),
            };
            let maintainer = WebhookMaintainer {
                connection,
                namespace: "default".to_owned(),
                endpoint: Endpoint::Url("https://192.0.2.7:9443".to_owned()),
                only: None,
                owner: None,
                clock,
            };
            let stage = Self { maintainer, user: Client::new(cluster.router(), "default"), asked };
            for crd in resources::crds() {
                stage.send("POST", DEFINITIONS, &json!(crd)).await;
            }
            stage
        }

        async fn send(&self, method: &str, path: &str, body: &Value) -> Value {
            let content = match method {
                "PATCH" => "application/merge-patch+json",
                _ => "application/json",
            };
            let bytes = if body.is_null() { Vec::new() } else { body.to_string().into_bytes() };
            let request = http::Request::builder().method(method).uri(path);
            let request = request.header(http::header::CONTENT_TYPE, content).body(bytes).unwrap();
            let answer = self.user.request::<Value>(request).await;
            answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
        }

        fn asked(&self) -> Vec<String> {
            std::mem::take(&mut *self.asked.lock().unwrap())
        }
    }

    /// The requests of one registration.
    fn registered() -> Vec<String> {
        vec![
            format!("PATCH {HOOKS}/validatingwebhookconfigurations/sluice"),
            format!("PATCH {HOOKS}/mutatingwebhookconfigurations/sluice"),
            format!("PATCH {DEFINITIONS}/rollouts.rollouts.kruise.io"),
            format!("PATCH {DEFINITIONS}/batchreleases.rollouts.kruise.io"),
        ]
    }

    #[tokio::test(start_paused = true)]
    async fn a_deleted_or_edited_registration_is_restored_at_once_without_polling() {
        let stage = Stage::set().await;
        let readiness = Readiness::default();
        let resolver = CertResolver::default();
        let mut keeping =
            std::pin::pin!(stage.maintainer.maintain(&resolver, readiness.wait_for("admission")));
        let mut passes = async |seconds| {
            let time = Duration::from_secs(seconds);
            tokio::time::timeout(time, &mut keeping).await.unwrap_err();
        };
        passes(5).await;
        assert!(readiness.waiting().is_empty());
        let secrets = "POST /api/v1/namespaces/default/secrets".to_owned();
        let looked = format!("GET {SECRET}");
        let first: Vec<String> =
            [looked.clone(), secrets.clone()].into_iter().chain(registered()).collect();
        assert_eq!(stage.asked(), first);
        passes(3600).await;
        assert_eq!(stage.asked(), Vec::<String>::new(), "what stands is let be");

        let again: Vec<String> = [looked.clone()].into_iter().chain(registered()).collect();
        let certificate = resolver.chain();
        let mutating = format!("{HOOKS}/mutatingwebhookconfigurations/sluice");
        let before = stage.send("GET", &mutating, &Value::Null).await;
        stage.send("DELETE", &mutating, &json!({})).await;
        passes(1).await;
        assert_eq!(stage.asked(), again);
        let after = stage.send("GET", &mutating, &Value::Null).await;
        assert_eq!(after["webhooks"], before["webhooks"], "taken away");
        // Another tool overwrites the configuration soon after.
        stage.send("PATCH", &mutating, &json!({"webhooks": null})).await;
        passes(3).await;
        assert_eq!(stage.asked(), again);
        let after = stage.send("GET", &mutating, &Value::Null).await;
        assert_eq!(after["webhooks"], before["webhooks"], "altered");
        // Reinstalling a CRD drops its conversion settings.
        let definition = format!("{DEFINITIONS}/rollouts.rollouts.kruise.io");
        let none = json!({"spec": {"conversion": {"strategy": "None", "webhook": null}}});
        stage.send("PATCH", &definition, &none).await;
        passes(10).await;
        let after = stage.send("GET", &definition, &Value::Null).await;
        assert_eq!(after["spec"]["conversion"]["strategy"], "Webhook");
        assert_eq!(resolver.chain(), certificate, "it is told again, and not made again");
        stage.asked();
        passes(3600).await;
        assert_eq!(stage.asked(), Vec::<String>::new(), "what is mended is let be");

        // Another replica finds no Secret, creates a new authority and registers it.
        stage.send("DELETE", SECRET, &json!({})).await;
        stage.send("PATCH", &mutating, &json!({"webhooks": null})).await;
        passes(10).await;
        assert_ne!(resolver.chain(), certificate, "by the authority that all share");
    }

    #[tokio::test(start_paused = true)]
    async fn a_certificate_is_renewed_in_time() {
        let stage = Stage::set().await;
        let resolver = CertResolver::default();
        let handle = Readiness::default().wait_for("admission");
        let mut keeping = std::pin::pin!(stage.maintainer.maintain(&resolver, handle));
        tokio::time::timeout(Duration::from_secs(5), &mut keeping).await.unwrap_err();
        let (first, second) = (resolver.chain(), Duration::from_secs(1));
        tokio::time::advance(Duration::from_secs(21 * 24 * 3600)).await;
        tokio::time::timeout(60 * second, &mut keeping).await.unwrap_err();
        assert_ne!(resolver.chain(), first);
    }

    #[tokio::test(start_paused = true)]
    async fn a_registration_that_keeps_being_reverted_is_restored_with_backoff() {
        let stage = Stage::set().await;
        let resolver = CertResolver::default();
        let handle = Readiness::default().wait_for("admission");
        let mut keeping = std::pin::pin!(stage.maintainer.maintain(&resolver, handle));
        let mutating = format!("{HOOKS}/mutatingwebhookconfigurations/sluice");
        tokio::time::timeout(Duration::from_secs(5), &mut keeping).await.unwrap_err();
        stage.asked();
        for _ in 0..600 {
            stage.send("PATCH", &mutating, &json!({"webhooks": null})).await;
            tokio::time::timeout(Duration::from_secs(1), &mut keeping).await.unwrap_err();
        }
        let times = stage.asked().iter().filter(|it| it.ends_with(&mutating)).count();
        assert!(times < 15, "{times} times in ten minutes");
    }
}
