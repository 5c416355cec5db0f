//! Which rollout is meant: by its kind and name, by its name alone, or by the workload that it leads.

use api::batches::{Rollout, WorkloadRef};
use cluster::Front;
use futures::join;
use serde_json::Value;

use crate::facts::{decoded, kind, require_namespace, stored};
use crate::name::{NamedKind, RolloutName};
use crate::{RefusalReason, Session, VerbError, resource};

/// A rollout that is there.
#[derive(Clone, Debug, PartialEq)]
pub struct FoundRollout {
    pub front: Front,
    pub namespace: String,
    pub name: String,
    /// As it was read.
    pub raw: Value,
}

impl FoundRollout {
    fn new(front: Front, namespace: &str, raw: Value) -> Self {
        let name = raw["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        Self { front, namespace: namespace.to_owned(), name, raw }
    }

    /// `rollout shop/web`: what messages call it.
    pub fn title(&self) -> String {
        format!("{} {}/{}", resource::word(self.front), self.namespace, self.name)
    }

    /// `rollout/web`: what an argument calls it.
    pub fn argument(&self) -> String {
        format!("{}/{}", resource::word(self.front), self.name)
    }

    /// Its path.
    pub fn path(&self) -> String {
        format!("{}/{}", resource::collection(self.front, Some(&self.namespace)), self.name)
    }

    /// Its resourceVersion.
    pub fn version(&self) -> &str {
        self.raw["metadata"]["resourceVersion"].as_str().unwrap_or_default()
    }

    /// Reads it again.
    pub async fn again(&self, session: &Session) -> Result<Self, VerbError> {
        let raw = session.get(&self.path(), &self.title()).await?;
        Ok(Self { raw, ..self.clone() })
    }

    /// Refuses a verb. `message` follows the rollout's name, and gives the reason and the remedy.
    pub fn refuse<T>(&self, reason: RefusalReason, message: &str) -> Result<T, VerbError> {
        Err(VerbError::Refused { object: self.title(), reason, message: message.to_owned() })
    }
}

/// Finds it.
pub async fn find(session: &Session, named: &RolloutName) -> Result<FoundRollout, VerbError> {
    let name = &named.name;
    match named.kind {
        Some(NamedKind::StatefulsetRollout) => one(session, Front::StatefulsetRollout, name).await,
        Some(NamedKind::Rollout) => one(session, Front::Rollout, name).await,
        Some(NamedKind::BatchRelease) => release(session, name).await,
        Some(NamedKind::Workload(kind)) => leading(session, kind, name).await,
        None => either(session, name).await,
    }
}

async fn get(session: &Session, front: Front, name: &str) -> Result<FoundRollout, VerbError> {
    let namespace = session.namespace.as_str();
    let path = format!("{}/{name}", resource::collection(front, Some(namespace)));
    let raw = session.get(&path, &format!("{} {namespace}/{name}", resource::word(front))).await?;
    Ok(FoundRollout::new(front, namespace, raw))
}

async fn one(session: &Session, front: Front, name: &str) -> Result<FoundRollout, VerbError> {
    match get(session, front, name).await {
        Err(VerbError::NotFound(words)) => absent(session, &words).await,
        other => other,
    }
}

/// Tells a missing namespace apart.
async fn absent(session: &Session, words: &str) -> Result<FoundRollout, VerbError> {
    require_namespace(session).await?;
    let namespace = &session.namespace;
    Err(VerbError::NotFound(format!("{words}; `sluice list -n {namespace}` shows what is there")))
}

/// A name alone: whichever of the two resources has it.
async fn either(session: &Session, name: &str) -> Result<FoundRollout, VerbError> {
    let (percent, steps) =
        join!(get(session, Front::StatefulsetRollout, name), get(session, Front::Rollout, name));
    let namespace = &session.namespace;
    match (percent, steps) {
        (Ok(_), Ok(_)) => Err(VerbError::BadName(format!(
            "{name} is the name of two in namespace {namespace}: say statefulsetrollout/{name} or \
             rollout/{name}"
        ))),
        (Ok(found), _) | (_, Ok(found)) => Ok(found),
        (Err(VerbError::NotFound(_)), Err(VerbError::NotFound(_))) => {
            let words =
                format!("neither a statefulsetrollout nor a rollout {namespace}/{name} exists");
            absent(session, &words).await
        }
        (Err(VerbError::NotFound(words)), Err(VerbError::NotServed(_)))
        | (Err(VerbError::NotServed(_)), Err(VerbError::NotFound(words))) => {
            absent(session, &words).await
        }
        // What cannot be asked weighs more than what is not there.
        (Err(VerbError::NotFound(_) | VerbError::NotServed(_)), Err(failure))
        | (Err(failure), _) => Err(failure),
    }
}

/// A BatchRelease; where a Rollout wrote it, that is meant.
async fn release(session: &Session, name: &str) -> Result<FoundRollout, VerbError> {
    let found = one(session, Front::BatchRelease, name).await?;
    match writer(&found.raw) {
        Some(rollout) => one(session, Front::Rollout, rollout).await,
        None => Ok(found),
    }
}

/// The Rollout that wrote a BatchRelease, if one did.
pub fn writer(release: &Value) -> Option<&str> {
    let owners = release["metadata"]["ownerReferences"].as_array()?;
    let mut rollouts =
        owners.iter().filter(|owner| owner["controller"] == true && owner["kind"] == "Rollout");
    rollouts.next()?["name"].as_str()
}

/// The rollout that leads a workload.
async fn leading(
    session: &Session,
    kind: cluster::Kind,
    name: &str,
) -> Result<FoundRollout, VerbError> {
    let namespace = session.namespace.as_str();
    let mut leaders = Vec::new();
    for raw in all(session, Front::Rollout, Some(namespace)).await? {
        let rollout: Rollout = decoded(&raw, "rollout")?;
        let reference = &rollout.spec.workload_ref;
        if kind::of(reference) == Some(kind) && reference.name == name {
            leaders.push(FoundRollout::new(Front::Rollout, namespace, raw));
        }
    }
    if kind == cluster::Kind::StatefulSet {
        for raw in all(session, Front::StatefulsetRollout, Some(namespace)).await? {
            let rollout: api::bedrock::StatefulsetRollout = decoded(&raw, "statefulsetrollout")?;
            let own = rollout.metadata.name.as_deref().unwrap_or_default();
            if rollout.spec.statefulset.name().unwrap_or(own) == name {
                leaders.push(FoundRollout::new(Front::StatefulsetRollout, namespace, raw));
            }
        }
    }
    let word = kind::word(kind);
    let names: Vec<String> = leaders.iter().map(FoundRollout::argument).collect();
    match (leaders.pop(), leaders.is_empty()) {
        (Some(found), true) => Ok(found),
        (Some(_), false) => Err(VerbError::BadName(format!(
            "{word} {namespace}/{name} is led by several: say which, {}",
            names.join(" or ")
        ))),
        (None, _) => {
            let title = format!("{word} {namespace}/{name}");
            if stored::find(session, kind, namespace, name).await?.is_none() {
                let other = namesake(session, kind, namespace, name).await?;
                return Err(VerbError::NotFound(format!("{title} does not exist{other}")));
            }
            Err(VerbError::NotFound(format!(
                "{title} is led by no rollout: nothing holds its changes; create a Rollout with this \
                 workloadRef"
            )))
        }
    }
}

/// That there is one of this name of the kind that is called the same in another group.
async fn namesake(
    session: &Session,
    kind: cluster::Kind,
    namespace: &str,
    name: &str,
) -> Result<String, VerbError> {
    let Some(other) = kind::namesake(kind) else { return Ok(String::new()) };
    let found = stored::find(session, other, namespace, name).await?;
    let words = || format!(", but {} {name} does: say {}/{name}", other.word(), kind::word(other));
    Ok(found.map(|_| words()).unwrap_or_default())
}

/// The workload of a Rollout or BatchRelease as it came; `None` where there is none, or where its kind is
/// not one that is shown.
pub async fn workload(
    session: &Session,
    namespace: &str,
    reference: &WorkloadRef,
) -> Result<Option<Value>, VerbError> {
    match kind::of(reference) {
        Some(kind) => stored::find(session, kind, namespace, &reference.name).await,
        None => Ok(None),
    }
}

/// All of a resource; none where the cluster does not serve it.
pub async fn all(
    session: &Session,
    front: Front,
    namespace: Option<&str>,
) -> Result<Vec<Value>, VerbError> {
    let words = format!("{}s", resource::word(front));
    match session.list(&resource::collection(front, namespace), &words).await {
        Err(VerbError::NotServed(_) | VerbError::NotFound(_)) => Ok(Vec::new()),
        other => other,
    }
}
