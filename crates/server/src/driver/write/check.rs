//! Writes and removes a service's RolloutCheck.

use bedrock::{Objects, SERVICE_LABEL};
use release::decide::checks::{CheckWrite, next_write, objection, pruned, way_back};
use release::live::{AnyRollout, LiveMetadata, ObjectKind};
use resources::checks::CHECK_ANNOTATION;
use serde_json::{Value, json};
use verbs::VerbError;

use super::{Job, WriteFailure};
use crate::fleet::check_refusal;

const KIND: ObjectKind = ObjectKind::RolloutCheck;

impl Job<'_> {
    /// Goes before the rollout, so that no Pod moves in a cluster that won't take the check.
    pub(super) async fn write_check(&self, desired: &Objects) -> Result<(), WriteFailure> {
        let written = match (next_write(self.target), &desired.check) {
            (CheckWrite::Remove, _) => return self.remove_check().await,
            (CheckWrite::Nothing, _) | (_, None) => return Ok(()),
            (write, Some(check)) => self.put_check(check, write == CheckWrite::Replace).await,
        };
        written.map_err(|failure| match &failure {
            WriteFailure::Cluster(error) => check_refusal(&self.target.cluster, error)
                .map_or(failure, WriteFailure::ChecksUnavailable),
            _ => failure,
        })
    }

    async fn put_check(&self, check: &Value, replaces: bool) -> Result<(), WriteFailure> {
        let live = self.cluster.get(KIND).await?;
        let replaced = live.as_ref().filter(|_| replaces).map(LiveMetadata::read);
        let (service, cluster) = (&self.release.service, &self.target.cluster);
        if let Some(words) = replaced.and_then(|it| objection(&it, service, cluster)) {
            return Err(WriteFailure::ChecksUnavailable(words));
        }
        if replaces || live.is_none() {
            let stored = self.cluster.try_put(KIND, live.as_ref(), check).await?;
            if let Some(words) = pruned(check, &stored, cluster) {
                return Err(WriteFailure::ChecksUnavailable(words));
            }
            self.cluster.put(KIND, live.as_ref(), check).await?;
        }
        Ok(())
    }

    /// Sees to it that the operator does not check a rollback. `raw` and `live` are the same rollout.
    pub(super) async fn exempt_rollback(
        &self,
        desired: &mut Objects,
        raw: &Value,
        live: AnyRollout<'_>,
    ) -> Result<(), WriteFailure> {
        let Self { service, release, target, .. } = self;
        let template = match way_back::exempt_revision(target, live) {
            Some(revision) => service.fleet().template_of(release, target, revision).await,
            None => None,
        };
        let keeps_name = way_back::stamp(desired, target, live, template.as_ref());
        // A Deployment's template is written before its Rollout, and would be checked meanwhile. But
        // the name may not go first while it holds the version that is taken back.
        let loses_name = !keeps_name && live.common().metadata.names_own_check();
        if loses_name && desired.deployment.is_some() && live.is_idle() {
            self.cluster
                .annotate(ObjectKind::Rollout, raw, &json!({CHECK_ANNOTATION: null}))
                .await?;
        }
        Ok(())
    }

    /// Takes the check from a retired service, unless another has adopted its rollout meanwhile.
    pub(super) async fn retire_check(&self, rollout: Option<&Value>) -> Result<(), WriteFailure> {
        let is_ours =
            |it: &&Value| LiveMetadata::read(it).names_own_check() && self.has_written(it);
        if let Some(rollout) = rollout.filter(is_ours) {
            let kind = ObjectKind::rollout(self.release.details.kind);
            self.cluster.annotate(kind, rollout, &json!({CHECK_ANNOTATION: null})).await?;
        }
        self.remove_check().await
    }

    async fn remove_check(&self) -> Result<(), WriteFailure> {
        let removed = async {
            match self.cluster.get(KIND).await?.filter(|it| self.has_written(it)) {
                Some(check) => self.cluster.delete(KIND, &check).await,
                None => Ok(()),
            }
        };
        match removed.await {
            // A check that no rollout names does nothing, so it is no reason to stop a release.
            Err(WriteFailure::Cluster(error @ VerbError::Forbidden(_))) => {
                tracing::warn!(cluster = self.target.cluster, %error, "an unused RolloutCheck stays");
                Ok(())
            }
            Err(WriteFailure::Cluster(VerbError::NotServed(_) | VerbError::NotFound(_))) => Ok(()),
            other => other,
        }
    }

    fn has_written(&self, object: &Value) -> bool {
        object["metadata"]["labels"][SERVICE_LABEL] == self.release.service.as_str()
    }
}
