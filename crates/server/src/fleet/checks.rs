//! Asks whether the clusters would take a launch's RolloutCheck. Nothing watches that kind, so a server
//! whose services have no checks needs neither its definition nor a permission.

use futures::future::join_all;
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
        let answers = places.into_iter().map(|(cluster, namespace)| async move {
            let session = self.session(&cluster, &namespace)?.dry_run();
            let answer = match timeout(PATIENCE, try_write(&session, name, spec)).await.ok()? {
                Ok(found) => Ok(found.as_ref().map(LiveMetadata::read)),
                Err(error) => Err(check_refusal(&cluster, &error)?),
            };
            Some((cluster, answer))
        });
        join_all(answers).await.into_iter().flatten().collect()
    }
}

/// Returns the object that is there.
async fn try_write(dry: &Session, name: &str, spec: &Value) -> Result<Option<Value>, VerbError> {
    let kind = ObjectKind::RolloutCheck;
    let all = collection(kind, &dry.namespace);
    let (path, title) = (format!("{all}/{name}"), format!("{kind} {}/{name}", dry.namespace));
    let found = dry.find(&path, &title).await?;
    let check = json!({
        "apiVersion": api::checks::API_VERSION,
        "kind": api::checks::KIND,
        "metadata": {"name": name},
        "spec": spec,
    });
    match found {
        Some(_) => dry.merge(&path, &check, &title).await?,
        None => dry.create(&all, &check, &title).await?,
    };
    Ok(found)
}

/// Words an error that says that a cluster is not set up for checks.
pub(crate) fn check_refusal(cluster: &str, error: &VerbError) -> Option<String> {
    match error {
        VerbError::NotServed(_) => Some(format!("{cluster} has no definition of RolloutCheck")),
        VerbError::Forbidden(_) => {
            Some(format!("The server may not write RolloutChecks in {cluster}: {error}"))
        }
        _ => None,
    }
}
