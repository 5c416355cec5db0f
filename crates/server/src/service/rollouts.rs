//! Rollouts beside the releases: the audit trail of their buttons, and the Pods of a release.

use std::sync::Arc;

use bedrock::ServiceKind;
use cluster::chain;
use objects::Kind;
use release::decide::ownership::Ownership;
use release::links::LinkSubject;
use release::live::cache_of;
use release::model::{
    AccessRole, AuditEntry, PodQuery, PodReport, RolloutKey, RolloutOutcome, RolloutRequest,
};
use release::{Call, Caller, LogScope};
use view::RolloutAction;

use super::{Releases, ServiceError, not_found};
use crate::Rollouts;
use crate::rollouts::PodAddress;

impl Releases {
    /// The rollouts, knowing which of them belong to releases by now.
    pub async fn rollouts(&self) -> Result<Rollouts, ServiceError> {
        Ok(self.0.rollouts.beside(self.catalog().await?, Arc::clone(&self.0.settings)))
    }

    /// Takes an offer of a rollout, and audits it.
    pub async fn rollout_action(
        &self,
        call: &Call,
        key: &RolloutKey,
        action: RolloutAction,
        request: &RolloutRequest,
    ) -> Result<RolloutOutcome, ServiceError> {
        let entry = AuditEntry {
            note: request.note.clone(),
            ..call.audit_entry(action.name(), self.now())
        };
        let entry = entry.about(key);
        let result = self.try_rollout_action(call, key, action, request, entry.clone()).await;
        self.audited(entry, result).await
    }

    async fn try_rollout_action(
        &self,
        call: &Call,
        key: &RolloutKey,
        action: RolloutAction,
        request: &RolloutRequest,
        entry: AuditEntry,
    ) -> Result<RolloutOutcome, ServiceError> {
        // This reads the database, so nothing is changed while the audit trail is out of reach.
        let rollouts = self.rollouts().await?;
        if call.caller.permissions.may_change_rollouts(&key.namespace).is_ok() {
            let mut tx = self.database().snapshot().await?;
            if let Some((_, answer)) = tx.replay(call, self.now()).await? {
                return Ok(answer);
            }
        }
        let outcome = rollouts.act(&call.caller, key, action, request).await?;
        let RolloutOutcome { before, after, message, .. } = outcome.clone();
        let entry = AuditEntry {
            before: Some(before),
            after: Some(after),
            message: Some(message),
            ..entry
        };
        let record = async {
            let mut tx = self.database().begin().await?;
            tx.audit(&entry).await?;
            self.commit(tx, call, 200, &outcome).await.map(drop)
        };
        // The cluster has the change, so an error would tell the caller something false.
        if let Err(error) = record.await {
            tracing::error!(?entry, error = chain(&error), "cannot write to the audit trail");
        }
        Ok(outcome)
    }

    /// The Events and the last log lines of a Pod of a release's workload.
    pub async fn release_pod(
        &self,
        caller: &Caller,
        id: &str,
        cluster: &str,
        pod: &str,
        query: &PodQuery,
    ) -> Result<PodReport, ServiceError> {
        let catalog = self.catalog().await?;
        let release = self.record(caller, &catalog, id).await?;
        let (service, stage) = (release.service.as_str(), release.stage.as_str());
        caller.permissions.may_read_logs(LogScope::Service { service, stage })?;
        let target = release
            .target(cluster)
            .ok_or_else(|| not_found(format!("cluster {cluster} in this release")))?;
        let is_ours = {
            let (caches, claims) = (self.fleet().caches(), catalog.claims_on(service, stage));
            let ownership =
                Ownership::of(&release, claims, &caches, self.viewer(caller), AccessRole::View);
            // An empty cache would hide that the workload is somebody else's by now.
            cache_of(&caches, target).is_some_and(|it| it.is_listed())
                && ownership.reaches(target.into())
        };
        if !is_ours {
            return Err(not_found(format!("Pod {pod} of this release in {cluster}")));
        }
        let workload = release.workload();
        let workload = LinkSubject {
            cluster,
            namespace: &target.setup.namespace,
            workload: &workload,
            service: Some(service),
            stage: Some(stage),
            version: Some(&release.version),
            pod: None,
        };
        let kind = match release.details.kind {
            ServiceKind::StatefulSet => Kind::StatefulSet,
            ServiceKind::Deployment => Kind::Deployment,
        };
        Ok(self.rollouts().await?.report(PodAddress { kind, workload, pod }, query).await?)
    }
}
