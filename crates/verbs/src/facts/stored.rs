//! Reads workloads in whichever API version the cluster serves.

use cluster::Kind;
use serde_json::Value;

use super::kind::word;
use crate::{Session, VerbError};

/// Reads one workload.
pub async fn find(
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
pub async fn list(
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
