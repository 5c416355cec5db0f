//! Reads objects; workloads in whichever API version the cluster serves.

use objects::Kind;
use serde::de::DeserializeOwned;
use serde_json::Value;
use view::kind::word;

use crate::error::{Failed, Missing};
use crate::{Session, VerbError};

/// Reads one workload.
pub async fn workload(
    session: &Session,
    kind: Kind,
    namespace: &str,
    name: &str,
) -> Result<Option<Value>, VerbError> {
    let title = format!("{} {namespace}/{name}", word(kind));
    let source = &kind.facts().source;
    for served in source.served {
        let path = format!("{}/{name}", source.collection(served, Some(namespace)));
        match session.find(&path, &title).await {
            Ok(None) | Err(VerbError::NotServed(_)) => {}
            found => return found,
        }
    }
    Ok(None)
}

/// Lists the workloads of a kind; empty if the cluster does not serve it.
pub async fn workloads(
    session: &Session,
    kind: Kind,
    namespace: Option<&str>,
) -> Result<Vec<Value>, VerbError> {
    let words = format!("{}s", word(kind));
    let source = &kind.facts().source;
    for served in source.served {
        match session.list(&source.collection(served, namespace), &words).await {
            Err(VerbError::NotServed(_) | VerbError::NotFound(_))
                if source.definition.is_some() => {}
            listed => return listed,
        }
    }
    Ok(Vec::new())
}

/// Fails if the session's namespace does not exist.
pub async fn require_namespace(session: &Session) -> Result<(), VerbError> {
    let namespace = session.namespace.as_str();
    let path = format!("/api/v1/namespaces/{namespace}");
    match session.get(&path, &format!("namespace {namespace}")).await {
        Err(VerbError::NotFound(_)) => Err(Missing::Namespace(session.search_scope()).into()),
        // Who may not look at namespaces may well look into this one.
        _ => Ok(()),
    }
}

/// An object as the type that is meant, or which object cannot be read and why.
pub fn decoded<T: DeserializeOwned>(object: &Value, kind: &str) -> Result<T, VerbError> {
    T::deserialize(object).map_err(|source| {
        let name = object["metadata"]["name"].as_str().unwrap_or("without a name");
        Failed::Undecodable { object: format!("{kind} {name}"), source }.into()
    })
}
