//! Prepares the cluster for a demo: installs the CRDs and waits for the webhook.

use objects::Front;
use serde_json::Value;
use tokio::time::Instant;
use verbs::{Session, VerbError, resource};

use super::{POLL_INTERVAL, TIMEOUT};
use crate::exit::Failure;

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/// Makes the kinds known that the operator serves.
pub(crate) async fn install(session: &Session) -> Result<(), Failure> {
    for crd in resources::crds() {
        let name = crd.metadata.name.clone().unwrap_or_default();
        let body =
            serde_json::to_value(&crd).map_err(|error| Failure::Failed(error.to_string()))?;
        session.create(DEFINITIONS, &body, &format!("customresourcedefinition {name}")).await?;
    }
    let percent = resource::collection(Front::StatefulsetRollout, None);
    wait_until_served(session, &percent, "statefulsetrollouts").await?;
    wait_until_served(session, &resource::collection(Front::Rollout, None), "rollouts").await
}

/// Makes HTTPRoutes known.
pub(super) async fn install_routes(session: &Session) -> Result<(), Failure> {
    let definition = Value::from(&simcluster::gateway::http_route_definition());
    session.create(DEFINITIONS, &definition, "customresourcedefinition httproutes").await?;
    wait_until_served(session, &super::traffic::routes(&session.namespace), "httproutes").await
}

/// A kind is served a moment after its definition is taken.
async fn wait_until_served(session: &Session, path: &str, kind: &str) -> Result<(), Failure> {
    let began = Instant::now();
    loop {
        match session.list(path, kind).await {
            Ok(_) => return Ok(()),
            Err(VerbError::NotServed(_)) if began.elapsed() < TIMEOUT => {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            Err(failure) => return Err(failure.into()),
        }
    }
}

/// Waits until the operator has registered its webhook.
pub(super) async fn wait_for_webhook(session: &Session) -> Result<(), Failure> {
    let path =
        "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/sluice".to_owned();
    let began = Instant::now();
    loop {
        let found = session.find(&path, "mutatingwebhookconfiguration sluice").await?;
        if found.is_some_and(|found| is_reachable(&found)) {
            return Ok(());
        }
        if began.elapsed() >= TIMEOUT {
            let words = "the operator of the demo has not registered its webhook";
            return Err(Failure::Failed(words.to_owned()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn is_reachable(configuration: &Value) -> bool {
    let hooks = configuration["webhooks"].as_array().map_or(&[][..], Vec::as_slice);
    !hooks.is_empty() && hooks.iter().all(|hook| hook["clientConfig"]["caBundle"].is_string())
}
