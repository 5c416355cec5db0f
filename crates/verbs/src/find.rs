//! Resolves a name to a rollout: by kind and name, by name alone, or by the workload that it manages.

use futures::join;
use objects::Front;
use resources::progress::{RolloutProgress, StatefulsetRolloutProgress, Stranded};
use resources::rollout::{Rollout, WorkloadRef};
use serde_json::Value;
use view::kind;

use crate::commands::Commands;
use crate::error::{BadName, Missing};
use crate::name::{NamedKind, RolloutName};
use crate::read::{self, decoded, require_namespace};
use crate::{RefusalReason, Session, VerbError, resource};

/// A rollout as it was read from the cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct FoundRollout {
    pub front: Front,
    pub namespace: String,
    pub name: String,
    /// The object as the API server returned it.
    pub raw: Value,
    /// Builds the commands that messages suggest.
    pub commands: Commands,
}

impl FoundRollout {
    fn new(front: Front, session: &Session, raw: Value) -> Self {
        let name = raw["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        Self {
            front,
            namespace: session.namespace.clone(),
            name,
            raw,
            commands: session.commands.clone(),
        }
    }

    /// The name in messages: `rollout shop/web`.
    pub fn title(&self) -> String {
        format!("{} {}/{}", resource::word(self.front), self.namespace, self.name)
    }

    /// The name as a command argument: `rollout/web`.
    pub fn argument(&self) -> String {
        format!("{}/{}", resource::word(self.front), self.name)
    }

    /// The whole command that applies a verb to this rollout. Print it on a line of its own.
    pub fn command(&self, verb: &str) -> String {
        self.commands.sluice(&self.namespace, &[verb, &self.argument()])
    }

    /// The command that waives the checks of its current step, with a placeholder for the note.
    pub(crate) fn skip_command(&self) -> String {
        format!("{} --skip-checks --note REASON", self.command("approve"))
    }

    /// A kubectl command in this rollout's namespace.
    pub(crate) fn kubectl(&self, arguments: &[&str]) -> String {
        self.commands.kubectl(&self.namespace, arguments)
    }

    /// Its path.
    pub fn path(&self) -> String {
        format!("{}/{}", resource::collection(self.front, Some(&self.namespace)), self.name)
    }

    /// Its resourceVersion.
    pub fn version(&self) -> &str {
        self.raw["metadata"]["resourceVersion"].as_str().unwrap_or_default()
    }

    /// The Pods that its status calls down because of Nodes.
    pub(crate) fn stranded(&self) -> Option<Stranded> {
        match self.front {
            Front::StatefulsetRollout => {
                StatefulsetRolloutProgress::read(&self.raw).ok()?.stranded()
            }
            Front::Rollout => RolloutProgress::read(&self.raw).ok()?.stranded(),
            Front::BatchRelease | Front::TrafficRouting => None,
        }
    }

    /// Reads the rollout again.
    pub async fn reload(&self, session: &Session) -> Result<Self, VerbError> {
        let raw = session.get(&self.path(), &self.title()).await?;
        Ok(Self { raw, ..self.clone() })
    }

    /// Refuses a verb. `message` follows the rollout's name, and gives the reason and the remedy.
    pub fn refuse<T>(&self, reason: RefusalReason, message: &str) -> Result<T, VerbError> {
        Err(VerbError::Refused { object: self.title(), reason, message: message.to_owned() })
    }
}

/// Finds the rollout in the session's namespace.
pub async fn find(session: &Session, named: &RolloutName) -> Result<FoundRollout, VerbError> {
    let name = &named.name;
    match named.kind {
        Some(NamedKind::StatefulsetRollout) => one(session, Front::StatefulsetRollout, name).await,
        Some(NamedKind::Rollout) => one(session, Front::Rollout, name).await,
        Some(NamedKind::BatchRelease) => release(session, name).await,
        Some(NamedKind::Workload(kind)) => by_workload(session, kind, name).await,
        None => either(session, name).await,
    }
}

async fn get(session: &Session, front: Front, name: &str) -> Result<FoundRollout, VerbError> {
    let namespace = session.namespace.as_str();
    let path = format!("{}/{name}", resource::collection(front, Some(namespace)));
    let raw = session.get(&path, &format!("{} {namespace}/{name}", resource::word(front))).await?;
    Ok(FoundRollout::new(front, session, raw))
}

async fn one(session: &Session, front: Front, name: &str) -> Result<FoundRollout, VerbError> {
    match get(session, front, name).await {
        Err(VerbError::NotFound(Missing::Object(source))) => {
            absent(session, Missing::Rollout { place: session.search_scope(), source }).await
        }
        other => other,
    }
}

/// Tells a missing namespace apart.
async fn absent(session: &Session, missing: Missing) -> Result<FoundRollout, VerbError> {
    require_namespace(session).await?;
    Err(missing.into())
}

/// Looks a bare name up in both resources.
async fn either(session: &Session, name: &str) -> Result<FoundRollout, VerbError> {
    let (statefulset_rollout, rollout) =
        join!(get(session, Front::StatefulsetRollout, name), get(session, Front::Rollout, name));
    match (statefulset_rollout, rollout) {
        (Ok(_), Ok(_)) => {
            Err(BadName::Ambiguous { namespace: session.namespace.clone(), name: name.to_owned() }
                .into())
        }
        (Ok(found), _) | (_, Ok(found)) => Ok(found),
        (Err(VerbError::NotFound(_)), Err(VerbError::NotFound(_))) => {
            absent(
                session,
                Missing::AnyRollout { place: session.search_scope(), name: name.to_owned() },
            )
            .await
        }
        (Err(VerbError::NotFound(Missing::Object(source))), Err(VerbError::NotServed(_)))
        | (Err(VerbError::NotServed(_)), Err(VerbError::NotFound(Missing::Object(source)))) => {
            absent(session, Missing::Rollout { place: session.search_scope(), source }).await
        }
        // What cannot be asked weighs more than what is not there.
        (Err(VerbError::NotFound(_) | VerbError::NotServed(_)), Err(failure))
        | (Err(failure), _) => Err(failure),
    }
}

/// Finds a BatchRelease, or the Rollout that owns it.
async fn release(session: &Session, name: &str) -> Result<FoundRollout, VerbError> {
    let found = one(session, Front::BatchRelease, name).await?;
    match owning_rollout(&found.raw) {
        Some(rollout) => one(session, Front::Rollout, rollout).await,
        None => Ok(found),
    }
}

/// The name of the Rollout that owns a BatchRelease.
pub fn owning_rollout(release: &Value) -> Option<&str> {
    let owners = release["metadata"]["ownerReferences"].as_array()?;
    let mut rollouts =
        owners.iter().filter(|owner| owner["controller"] == true && owner["kind"] == "Rollout");
    rollouts.next()?["name"].as_str()
}

/// The rollout that manages a workload.
async fn by_workload(
    session: &Session,
    kind: objects::Kind,
    name: &str,
) -> Result<FoundRollout, VerbError> {
    let namespace = session.namespace.as_str();
    let mut rollouts = Vec::new();
    for raw in all(session, Front::Rollout, Some(namespace)).await? {
        let rollout: Rollout = decoded(&raw, "rollout")?;
        let reference = &rollout.spec.workload_ref;
        if kind::of(reference) == Some(kind) && reference.name == name {
            rollouts.push(FoundRollout::new(Front::Rollout, session, raw));
        }
    }
    if kind == objects::Kind::StatefulSet {
        for raw in all(session, Front::StatefulsetRollout, Some(namespace)).await? {
            let rollout: resources::statefulset_rollout::StatefulsetRollout =
                decoded(&raw, "statefulsetrollout")?;
            let own = rollout.metadata.name.as_deref().unwrap_or_default();
            if rollout.spec.statefulset.name().unwrap_or(own) == name {
                rollouts.push(FoundRollout::new(Front::StatefulsetRollout, session, raw));
            }
        }
    }
    let workload = format!("{} {namespace}/{name}", kind::word(kind));
    if rollouts.len() > 1 {
        let rollouts = rollouts.iter().map(FoundRollout::argument).collect();
        return Err(BadName::SeveralRollouts { workload, rollouts }.into());
    }
    if let Some(found) = rollouts.pop() {
        return Ok(found);
    }
    if read::workload(session, kind, namespace, name).await?.is_some() {
        return Err(Missing::RolloutOfWorkload { workload }.into());
    }
    let namesake = match kind::namesake(kind) {
        Some(other) => read::workload(session, other, namespace, name).await?.map(|_| other),
        None => None,
    };
    let (namespace, name) = (namespace.to_owned(), name.to_owned());
    Err(Missing::Workload { kind, namespace, name, namesake }.into())
}

/// Reads the referenced workload; `None` if it is missing or of an unsupported kind.
pub async fn workload(
    session: &Session,
    namespace: &str,
    reference: &WorkloadRef,
) -> Result<Option<Value>, VerbError> {
    match kind::of(reference) {
        Some(kind) => read::workload(session, kind, namespace, &reference.name).await,
        None => Ok(None),
    }
}

/// Lists a resource; empty if the cluster does not serve it.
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
