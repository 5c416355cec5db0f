//! Asks whether the clusters would take a launch's RolloutCheck. Nothing watches that kind, so a server
//! whose services have no checks needs neither its definition nor a permission.

use futures::future::join_all;
use release::decide::checks::pruned;
use release::decide::namespace::NamespaceSet;
use release::decide::plan::FoundChecks;
use release::live::{LiveMetadata, ObjectKind};
use serde_json::{Value, json};
use tokio::time::timeout;
use verbs::{Session, VerbError};

use super::{Fleet, PATIENCE, collection};

impl Fleet {
    pub(crate) async fn try_check(
        &self,
        places: NamespaceSet,
        name: &str,
        spec: &Value,
    ) -> FoundChecks {
        let check = &json!({
            "apiVersion": resources::checks::API_VERSION,
            "kind": resources::checks::KIND,
            "metadata": {"name": name},
            "spec": spec,
        });
        let answers = places.into_iter().map(|(cluster, namespace)| async move {
            let session = self.session(&cluster, &namespace)?.dry_run();
            let answer = match timeout(PATIENCE, try_write(&session, name, check)).await.ok()? {
                Ok((found, stored)) => pruned(check, &stored, &cluster)
                    .map_or_else(|| Ok(found.as_ref().map(LiveMetadata::read)), Err),
                Err(error) => Err(check_refusal(&cluster, &error)?),
            };
            Some((cluster, answer))
        });
        join_all(answers).await.into_iter().flatten().collect()
    }
}

/// Returns the object that is there, and what would be stored.
async fn try_write(
    dry: &Session,
    name: &str,
    check: &Value,
) -> Result<(Option<Value>, Value), VerbError> {
    let kind = ObjectKind::RolloutCheck;
    let all = collection(kind, &dry.namespace);
    let (path, title) = (format!("{all}/{name}"), format!("{kind} {}/{name}", dry.namespace));
    let found = dry.find(&path, &title).await?;
    let stored = match found {
        Some(_) => {
            let replace = json!([{"op": "add", "path": "/spec", "value": check["spec"]}]);
            dry.patch(&path, &replace, &title).await?
        }
        None => dry.create(&all, check, &title).await?,
    };
    Ok((found, stored))
}

/// Words an error that says that a cluster is not set up for checks.
pub(crate) fn check_refusal(cluster: &str, error: &VerbError) -> Option<String> {
    match error {
        VerbError::NotServed(_) => Some(format!("{cluster} has no definition of RolloutCheck")),
        VerbError::Forbidden(_) => {
            Some(format!("The server may not write RolloutChecks in {cluster}: {error}"))
        }
        // The server has validated it, so the cluster has other rules.
        VerbError::Failed(_) => Some(format!(
            "{cluster} refuses the RolloutCheck, so its Sluice may be older than the server: {error}"
        )),
        _ => None,
    }
}
