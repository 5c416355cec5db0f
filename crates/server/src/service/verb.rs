//! Verbs on a release.

use release::decide::ownership::Ownership;
use release::decide::verb;
use release::model::{AccessRole, AuditEntry, ReleaseVerb, ReleaseView, VerbRequest, VerbResponse};
use release::record::ReleaseRecord;
use release::{Call, ErrorCode, Evidence, Refusal};

use super::change::{joined, overrides, save_verb};
use super::{Releases, ServiceError, not_found};

type Precondition<'a> = &'a (dyn Fn(&ReleaseView) -> bool + Sync);

impl Releases {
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
        let _turn = self.0.verb_turns.take(&call.caller).await?;
        let mut tx = if request.validate_only {
            self.database().snapshot().await?
        } else {
            self.database().begin().await?
        };
        let (viewer, missing) = (self.viewer(&call.caller), || not_found(format!("release {id}")));
        let before = tx.release(id).await?.ok_or_else(missing)?;
        let audited_state = |release: &ReleaseRecord| match verb {
            ReleaseVerb::Promote => format!("{}%", release.phase()),
            ReleaseVerb::Rollback => release.version.clone(),
            _ => release.outcome().map_or(release.state().name(), |it| it.name()).to_owned(),
        };
        (entry.service, entry.stage) = (Some(before.service.clone()), Some(before.stage.clone()));
        entry.before = Some(audited_state(&before));
        if !viewer.may_view(&before.service, &before.stage) {
            return Err(missing());
        }
        call.caller.permissions.may_release(&before.service, Some(&before.stage))?;
        if let Some((_, answer)) = tx.replay(call, viewer.now).await? {
            return Ok(answer);
        }
        let claims = tx.claims_on(&before.workload()).await?;
        let seen = self.as_seen(&call.caller, &before, &claims);
        let view = viewer.release(&seen, &claims, &self.fleet().caches());
        if !precondition(&view) {
            return Err(Refusal::new(
                ErrorCode::PreconditionFailed,
                "The release has changed since you read it.",
            )
            .with_remedy("Read it again, or send fromPhase instead of If-Match.")
            .into());
        }
        let effect =
            verb::apply(&seen, verb, request, &call.caller, viewer.now).map_err(|refusal| {
                match refusal.code {
                    ErrorCode::PhaseChanged
                    | ErrorCode::VersionChanged
                    | ErrorCode::WorkloadChanged => {
                        refusal.with_evidence(Evidence::CurrentRelease(Box::new(view.clone())))
                    }
                    _ => refusal,
                }
            })?;
        Ownership::of(&before, &claims, &self.fleet().caches(), viewer, AccessRole::Release)
            .check_verb(verb, &effect.results)?;
        if request.validate_only {
            return Ok(VerbResponse { release: view, results: effect.results });
        }
        entry.after = effect.to_version.or_else(|| Some(audited_state(&effect.release)));
        entry.message = overrides(&effect.release);
        tx.audit(entry).await?;
        save_verb(&mut tx, &before, &effect.release).await?;
        let release = viewer.release(&effect.release, &claims, &self.fleet().caches());
        self.commit(tx, call, 200, VerbResponse { release, results: effect.results }).await
    }
}
