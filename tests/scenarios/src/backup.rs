//! Backup and restore as Velero does them: without statuses, UIDs and owner references, Pods first.

use serde_json::{Value, json};

use crate::env::{Env, Failure, Kind, PODS, RELEASED, RELEASES, REPLICASETS, ROLLOUTS, SETS};

const REVISIONS: Kind = Kind("/apis/apps/v1", "controllerrevisions");

/// The objects around a workload, in the order in which they are restored.
pub struct Backup(Vec<(Kind, Value)>);

impl Backup {
    /// Reads the workloads of this kind in the namespace, with what they own and their rollouts.
    pub async fn take(env: &Env, workloads: Kind) -> Result<Self, Failure> {
        let mut kinds = [RELEASES, REVISIONS, RELEASED, ROLLOUTS, workloads];
        kinds.sort_by_key(|kind| kind.1);
        let mut objects = Vec::new();
        // Pods that no controller adopts would only stand beside their successors.
        let pods = workloads.facts().adopts.then_some(PODS);
        for kind in pods.into_iter().chain([REPLICASETS]).chain(kinds) {
            let listed = env.list(kind, "").await?;
            let living = listed.iter().filter(|it| it["metadata"]["deletionTimestamp"].is_null());
            objects.extend(living.map(|object| (kind, saved(object))));
        }
        Ok(Self(objects))
    }

    /// The same with the rollouts as a repository has them: without the operator's annotations.
    pub fn with_rollouts_from_git(mut self) -> Self {
        for (_, rollout) in self.0.iter_mut().filter(|it| [RELEASED, ROLLOUTS].contains(&it.0)) {
            rollout["metadata"] = json!({"name": rollout["metadata"]["name"]});
        }
        self
    }

    /// Takes out the rollouts and their BatchReleases. Without them, no operator acts on the rest.
    pub fn take_rollouts(&mut self) -> Vec<(Kind, Value)> {
        self.0.extract_if(.., |it| [RELEASES, RELEASED, ROLLOUTS].contains(&it.0)).collect()
    }

    /// Restores it into a new namespace, whose name ends with `suffix`.
    pub async fn restore(&self, from: &Env, suffix: &str) -> Result<Env, Failure> {
        let env = Env { namespace: format!("{}-{suffix}", from.namespace), ..from.clone() };
        let namespace = json!({"metadata": {"name": env.namespace}});
        env.send("POST", "/api/v1/namespaces", "application/json", &namespace).await?;
        for (kind, object) in &self.0 {
            match env.create(*kind, object).await {
                // A restored owner may have created it already. Velero then leaves it as it is.
                Err(refused) if refused.code == 409 && [SETS, REVISIONS].contains(kind) => {}
                created => drop(created?),
            }
        }
        Ok(env)
    }
}

/// An object as a backup brings it back.
fn saved(object: &Value) -> Value {
    let mut saved = object.clone();
    if let Some(fields) = saved.as_object_mut() {
        fields.remove("status");
    }
    if let Some(metadata) = saved["metadata"].as_object_mut() {
        metadata.retain(|key, _| ["name", "labels", "annotations", "finalizers"].contains(&&**key));
    }
    saved
}
