//! Changes. Each is one transaction with its events, its audit entry and the answer for a repeat.
//! The driver carries it to the clusters afterwards.

use cluster::chain;
use release::decide::advance::advance;
use release::decide::plan::{self, LaunchDraft, PlanInput};
use release::decide::{earlier_version, launch, observe, verb};
use release::model::{
    AuditEntry, AuditOutcome, CallbackRequest, LaunchPlan, LaunchRequest, ReleaseEvent,
    ReleaseVerb, ReleaseView, Through, VerbRequest, VerbResponse, VersionRequest,
};
use release::record::ReleaseRecord;
use release::{Call, Caller, ErrorCode, Evidence, Refusal};
use serde::Serialize;

use super::versions::{ResolvedVersion, known_version, store_version};
use super::{Releases, ServiceError, not_found};
use crate::random::uuid_v7;
use crate::store::{StoreError, Tx};

type Precondition<'a> = &'a (dyn Fn(&ReleaseView) -> bool + Sync);

impl Releases {
    /// What a launch would do.
    pub async fn plan(
        &self,
        caller: &Caller,
        request: &LaunchRequest,
    ) -> Result<LaunchPlan, ServiceError> {
        if !self.viewer(caller).may_view(&request.service, &request.stage) {
            return Err(not_found(format!("service {} in {}", request.service, request.stage)));
        }
        self.fleet().warm_up().await;
        let (draft, ..) =
            self.draft(&mut self.database().snapshot().await?, caller, request).await?;
        Ok(draft.plan)
    }

    /// Launches a release, if its plan is still the one that the request names.
    pub async fn launch(
        &self,
        call: &Call,
        request: &LaunchRequest,
    ) -> Result<ReleaseView, ServiceError> {
        let mut entry = AuditEntry {
            service: Some(request.service.clone()),
            stage: Some(request.stage.clone()),
            cluster: joined(&request.clusters),
            after: request.version.clone(),
            note: request.note.clone(),
            ..call.audit_entry("launch", self.now())
        };
        let result = self.try_launch(call, request, &mut entry).await;
        self.audited(entry, result).await
    }

    async fn try_launch(
        &self,
        call: &Call,
        request: &LaunchRequest,
        entry: &mut AuditEntry,
    ) -> Result<ReleaseView, ServiceError> {
        call.caller.permissions.may_release(&request.service, Some(&request.stage))?;
        self.fleet().warm_up().await;
        let mut tx = self.database().begin().await?;
        if let Some((_, answer)) = tx.replay(call, self.now()).await? {
            return Ok(answer);
        }
        let (draft, version, latest) = self.draft(&mut tx, &call.caller, request).await?;
        entry.before = earlier_version(&draft.release.targets).map(str::to_owned);
        entry.after = Some(version.record.name.clone());
        check_plan(draft.plan, request)?;

        store_version(&mut tx, &call.caller, &version).await?;
        for document in &draft.documents {
            tx.put_document(document).await?;
        }
        let earlier =
            tx.version(&request.service, entry.before.as_deref().unwrap_or_default()).await?;
        let release = launch::start(
            &draft.release,
            uuid_v7(self.now()),
            &version.record.git,
            earlier.as_ref().map(|it| &it.git),
        );
        for old in &latest {
            save(&mut tx, old, &launch::supersede(old, &release)).await?;
        }
        tx.save_release(None, &release).await?;
        entry.release = Some(release.id.clone());
        tx.audit(entry).await?;
        self.commit(tx, call, 201, self.viewer(&call.caller).release(&release)).await
    }

    async fn draft(
        &self,
        tx: &mut Tx,
        caller: &Caller,
        request: &LaunchRequest,
    ) -> Result<(LaunchDraft, ResolvedVersion, Vec<ReleaseRecord>), ServiceError> {
        let version = match request.clone() {
            LaunchRequest {
                bedrock: Some(bedrock), service, version, images, git, title, ..
            } => {
                self.describe_version(
                    tx,
                    caller,
                    &VersionRequest { service, version, bedrock, images, git, title },
                )
                .await?
            }
            _ => known_version(tx, request).await?,
        };
        let latest = tx.latest_releases(&request.service, &request.stage).await?;
        let draft = plan::plan(&PlanInput {
            request,
            version: &version.record,
            file: &version.file,
            latest: &latest,
            fleet: &self.fleet().caches(),
            viewer: self.viewer(caller),
        })?;
        Ok((draft, version, latest))
    }

    /// Applies a verb, or with `validateOnly` says what it would do.
    pub async fn verb(
        &self,
        call: &Call,
        id: &str,
        verb: ReleaseVerb,
        request: &VerbRequest,
    ) -> Result<VerbResponse, ServiceError> {
        self.verb_if(call, id, verb, request, &|_| true).await
    }

    /// [`Releases::verb`] with a condition that is checked inside the transaction.
    pub async fn verb_if(
        &self,
        call: &Call,
        id: &str,
        verb: ReleaseVerb,
        request: &VerbRequest,
        precondition: Precondition<'_>,
    ) -> Result<VerbResponse, ServiceError> {
        let mut entry = AuditEntry {
            release: Some(id.to_owned()),
            cluster: joined(&request.clusters),
            note: request.note.clone(),
            ..call.audit_entry(verb.name(), self.now())
        };
        let result = self.try_verb(call, id, verb, request, precondition, &mut entry).await;
        if request.validate_only { result } else { self.audited(entry, result).await }
    }

    async fn try_verb(
        &self,
        call: &Call,
        id: &str,
        verb: ReleaseVerb,
        request: &VerbRequest,
        precondition: Precondition<'_>,
        entry: &mut AuditEntry,
    ) -> Result<VerbResponse, ServiceError> {
        let mut tx = if request.validate_only {
            self.database().snapshot().await?
        } else {
            self.database().begin().await?
        };
        let (viewer, missing) = (self.viewer(&call.caller), || not_found(format!("release {id}")));
        let before = tx.release(id).await?.ok_or_else(missing)?;
        let standing = |release: &ReleaseRecord| match verb {
            ReleaseVerb::Promote => format!("{}%", release.phase()),
            ReleaseVerb::Rollback => release.version.clone(),
            _ => release.outcome().map_or(release.state().name(), |it| it.name()).to_owned(),
        };
        (entry.service, entry.stage) = (Some(before.service.clone()), Some(before.stage.clone()));
        entry.before = Some(standing(&before));
        if !viewer.may_view(&before.service, &before.stage) {
            return Err(missing());
        }
        call.caller.permissions.may_release(&before.service, Some(&before.stage))?;
        if let Some((_, answer)) = tx.replay(call, viewer.now).await? {
            return Ok(answer);
        }
        let view = viewer.release(&before);
        if !precondition(&view) {
            return Err(Refusal::new(
                ErrorCode::PreconditionFailed,
                "The release has changed since you read it.",
            )
            .with_remedy("Read it again, or send fromPhase instead of If-Match.")
            .into());
        }
        let effect =
            verb::apply(&before, verb, request, &call.caller, viewer.now).map_err(|refusal| {
                match refusal.code {
                    ErrorCode::PhaseChanged | ErrorCode::VersionChanged => {
                        refusal.with_evidence(Evidence::CurrentRelease(Box::new(view.clone())))
                    }
                    _ => refusal,
                }
            })?;
        if request.validate_only {
            return Ok(VerbResponse { release: view, results: effect.results });
        }
        entry.after = effect.to_version.or_else(|| Some(standing(&effect.release)));
        tx.audit(entry).await?;
        save(&mut tx, &before, &effect.release).await?;
        self.commit(
            tx,
            call,
            200,
            VerbResponse { release: viewer.release(&effect.release), results: effect.results },
        )
        .await
    }

    /// The cluster whose operator may report on an attempt.
    pub async fn attempt_cluster(&self, stage_id: &str) -> Result<String, ServiceError> {
        Ok(self.attempt(stage_id).await?.1)
    }

    async fn attempt(&self, id: &str) -> Result<(String, String), ServiceError> {
        self.database().find_attempt(id).await?.ok_or_else(|| not_found(format!("attempt {id}")))
    }

    /// Takes an authenticated operator's report.
    pub async fn callback(
        &self,
        stage_id: &str,
        request: &CallbackRequest,
    ) -> Result<(), ServiceError> {
        let (id, cluster) = self.attempt(stage_id).await?;
        let mut tx = self.database().begin().await?;
        let before = tx.release(&id).await?.ok_or_else(|| not_found(format!("release {id}")))?;
        let (mut release, now) = (before.clone(), self.now());
        observe::callback(&mut release, &cluster, stage_id, request, now);
        advance(&before, &mut release, now);
        for event in &mut release.new_events {
            event.through = Some(Through::Operator);
        }
        save(&mut tx, &before, &release).await?;
        tx.commit().await?;
        self.0.changed.notify_one();
        Ok(())
    }

    /// Records a refused or failed request. If that fails too, the log has it.
    pub(crate) async fn audit_refusal(
        &self,
        mut entry: AuditEntry,
        code: ErrorCode,
        message: String,
    ) {
        entry.outcome =
            if code.status() >= 500 { AuditOutcome::Failed } else { AuditOutcome::Refused };
        entry.message = Some(message);
        if code == ErrorCode::StoreUnavailable {
            return tracing::error!(?entry, "cannot write to the audit trail");
        }
        let write = async {
            let mut tx = self.database().begin().await?;
            tx.audit(&entry).await?;
            tx.commit().await
        };
        if let Err(error) = write.await {
            tracing::error!(?entry, error = chain(&error), "cannot write to the audit trail");
        }
    }

    pub(super) async fn audited<T>(
        &self,
        entry: AuditEntry,
        result: Result<T, ServiceError>,
    ) -> Result<T, ServiceError> {
        if let Err(error) = &result {
            let message = match error {
                ServiceError::Refused(refusal) => refusal.detail.clone(),
                ServiceError::Store(error) => chain(error),
            };
            self.audit_refusal(entry, error.code(), message).await;
        }
        result
    }

    pub(super) async fn commit<T: Serialize>(
        &self,
        mut tx: Tx,
        call: &Call,
        status: u16,
        answer: T,
    ) -> Result<T, ServiceError> {
        tx.remember(call, self.now(), status, &answer).await?;
        tx.commit().await?;
        self.0.changed.notify_one();
        Ok(answer)
    }
}

/// Saves a changed release, and audits its end or failure.
pub(crate) async fn save(
    tx: &mut Tx,
    before: &ReleaseRecord,
    release: &ReleaseRecord,
) -> Result<(), StoreError> {
    if before == release {
        return Ok(());
    }
    tx.save_release(Some(before), release).await?;
    for event in &release.new_events {
        let (verb, outcome) = match event.kind.as_str() {
            ReleaseEvent::RELEASE_FINISHED => ("finish", AuditOutcome::Done),
            ReleaseEvent::TARGET_FAILED => ("fail", AuditOutcome::Failed),
            _ => continue,
        };
        let system = Call::new(
            Caller::unrestricted("sluice", event.through.unwrap_or(Through::System)),
            uuid_v7(event.time),
        );
        let ReleaseEvent { service, stage, cluster, release: id, message, .. } = event.clone();
        let message = Some(format!("{}: {message}", release.version));
        tx.audit(&AuditEntry {
            service,
            stage,
            cluster,
            release: id,
            message,
            outcome,
            ..system.audit_entry(verb, event.time)
        })
        .await?;
    }
    Ok(())
}

fn check_plan(plan: LaunchPlan, request: &LaunchRequest) -> Result<(), Refusal> {
    let Some(hash) = &request.plan else {
        return Err(Refusal::invalid("/plan", "A launch needs the hash of its plan.")
            .with_remedy("Send the same request with validateOnly first."));
    };
    if let Some(other) = plan.in_the_way.first().filter(|_| !request.supersede) {
        let ReleaseView { service, version, stage, state, launched, .. } = other;
        let detail = format!(
            "{service} {version}, launched by {}, is still {state} in {stage}.",
            launched.by
        );
        return Err(Refusal::new(ErrorCode::ReleaseInTheWay, detail)
            .with_remedy("Finish it, roll it back, or supersede it.")
            .with_evidence(Evidence::InTheWay(plan.in_the_way)));
    }
    if *hash != plan.hash {
        let detail = "The launch would no longer do what its plan said.";
        return Err(Refusal::new(ErrorCode::PlanChanged, detail)
            .with_remedy("Check the new plan, and launch that.")
            .with_evidence(Evidence::NewPlan(Box::new(plan))));
    }
    Ok(())
}

fn joined(clusters: &[String]) -> Option<String> {
    (!clusters.is_empty()).then(|| clusters.join(", "))
}
