//! Retires a service.

use release::Call;
use release::decide::checks;
use release::decide::retire::{RetireInput, retire};
use release::model::{AccessRole, AuditEntry, RetireRequest, Retirement};

use super::change::save;
use super::{Releases, ServiceError};

impl Releases {
    /// Takes a service off the overview and frees its workloads, or with `validateOnly` says what
    /// that would do.
    pub async fn retire(
        &self,
        call: &Call,
        service: &str,
        request: &RetireRequest,
    ) -> Result<Retirement, ServiceError> {
        let mut entry = AuditEntry {
            service: Some(service.to_owned()),
            stage: request.stage.clone(),
            note: request.note.clone(),
            ..call.audit_entry("retire", self.now())
        };
        let result = self.try_retire(call, service, request, &mut entry).await;
        if request.validate_only { result } else { self.audited(entry, result).await }
    }

    async fn try_retire(
        &self,
        call: &Call,
        service: &str,
        request: &RetireRequest,
        entry: &mut AuditEntry,
    ) -> Result<Retirement, ServiceError> {
        call.caller.permissions.require_unlimited(AccessRole::Admin)?;
        let mut tx = if request.validate_only {
            self.database().snapshot().await?
        } else {
            self.database().begin().await?
        };
        if let Some((_, answer)) = tx.replay(call, self.now()).await? {
            return Ok(answer);
        }
        let (stages, claims) = (tx.service_stages(service).await?, tx.claims_of(service).await?);
        let releases = tx.active_releases_of(service).await?;
        let effect = retire(RetireInput {
            service,
            request,
            stages,
            claims,
            releases: &releases,
            fleet: &self.fleet().caches(),
            viewer: self.viewer(&call.caller),
        })?;
        if request.validate_only {
            return Ok(effect.retirement);
        }
        tx.save_service(service, &effect.stages).await?;
        for claim in &effect.claims {
            tx.save_claim(claim).await?;
        }
        for stage in &effect.retirement.stages {
            for release in tx.latest_releases(service, stage).await? {
                save(&mut tx, &release, &checks::retire(&release)).await?;
            }
        }
        tx.append_event(effect.event).await?;
        entry.before = Some(effect.retirement.stages.join(", "));
        tx.audit(entry).await?;
        self.commit(tx, call, 200, effect.retirement).await
    }
}
