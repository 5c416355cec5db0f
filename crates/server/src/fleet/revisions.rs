//! Reads the stable revisions of rollouts. Plans and rollbacks seldom need one, so no watch keeps them.

use bedrock::{ServiceKind, workload_name};
use futures::future::join_all;
use release::decide::plan::StableTemplates;
use release::live::Site;
use release::model::{LaunchRequest, passes};
use release::record::{ReleaseRecord, TargetRecord};
use serde_json::Value;
use tracing::debug;

use super::{Fleet, PATIENCE};

struct StableRevision {
    cluster: String,
    namespace: String,
    revision: String,
    /// Its collection and name.
    object: String,
}

impl Fleet {
    /// The templates that a launch may have to go back to. The plan reports one that it needs and lacks.
    pub(crate) async fn stable_templates(
        &self,
        request: &LaunchRequest,
        namespace: Option<&str>,
    ) -> StableTemplates {
        let reads = self.stable_revisions(request, namespace).into_iter().map(|it| async move {
            let template = self.template(&it).await?;
            Some(((it.cluster, it.revision), template))
        });
        join_all(reads).await.into_iter().flatten().collect()
    }

    /// The Pod template of a revision of a target's workload, if it can be read.
    pub(crate) async fn template_of(
        &self,
        release: &ReleaseRecord,
        target: &TargetRecord,
        revision: &str,
    ) -> Option<Value> {
        let revision = StableRevision {
            cluster: target.cluster.clone(),
            namespace: target.setup.namespace.clone(),
            revision: revision.to_owned(),
            object: object(release.details.kind, &release.workload(), revision),
        };
        self.template(&revision).await
    }

    fn stable_revisions(
        &self,
        request: &LaunchRequest,
        namespace: Option<&str>,
    ) -> Vec<StableRevision> {
        let (name, caches) = (workload_name(&request.service, &request.stage), self.caches());
        let chosen = caches.keys().filter(|name| passes(&request.clusters, *name));
        let revisions = chosen.filter_map(|cluster| {
            let cache = Site { cluster, namespace }.cache(&caches).filter(|it| it.answers())?;
            let live = cache.find(&name)?;
            let revision = live.stable_revision()?;
            Some(StableRevision {
                cluster: cluster.clone(),
                namespace: cache.namespace.clone(),
                revision: revision.to_owned(),
                object: object(live.kind, &name, revision),
            })
        });
        revisions.collect()
    }

    async fn template(&self, revision: &StableRevision) -> Option<Value> {
        let StableRevision { cluster, namespace, revision, object } = revision;
        // The name comes from a status, and must not lead to another path.
        if !revision.chars().all(|it| it.is_ascii_alphanumeric() || it == '-') {
            return None;
        }
        let session = self.session(cluster, namespace)?;
        let path = format!("/apis/apps/v1/namespaces/{namespace}/{object}");
        match tokio::time::timeout(PATIENCE, session.get(&path, object)).await.ok()? {
            Ok(found) => Some(objects::rollback::template(&found)),
            Err(error) => {
                debug!(cluster, object, %error, "cannot read the stable revision");
                None
            }
        }
    }
}

fn object(kind: ServiceKind, workload: &str, revision: &str) -> String {
    match kind {
        ServiceKind::StatefulSet => format!("controllerrevisions/{revision}"),
        ServiceKind::Deployment => format!("replicasets/{workload}-{revision}"),
    }
}
