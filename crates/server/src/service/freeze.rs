//! Creates, lifts and lists freezes.

use release::decide::advance::advance;
use release::decide::freeze;
use release::decide::view::Viewer;
use release::model::{AuditEntry, FreezeView, LiftRequest, ListQuery, Listing, NewFreeze};
use release::record::Freeze;
use release::{Call, Caller, ErrorCode, Refusal};

use super::{Releases, ServiceError, not_found};
use crate::random::uuid_v7;
use crate::store::{StoreError, Tx};

type Precondition<'a> = &'a (dyn Fn(&FreezeView) -> bool + Sync);

impl Releases {
    /// Newest first: those in force or to come, and with `since` those that were over after it.
    pub async fn freezes(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<FreezeView>, ServiceError> {
        let viewer = self.viewer(caller);
        let show = |it: &Freeze| {
            let is_recent = |lifted| query.since.is_some_and(|since| lifted > since);
            let view = freeze::view(it, viewer)?;
            (it.lifted.as_ref().is_none_or(|lift| is_recent(lift.at)) && is_for(&view, query))
                .then_some(view)
        };
        Ok(self.database().freezes(query, query.since.unwrap_or(viewer.now), show).await?)
    }

    /// Those in force or to come, from memory, the first to start first.
    pub async fn open_freezes(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Vec<FreezeView>, ServiceError> {
        let (catalog, viewer) = (self.catalog().await?, self.viewer(caller));
        let open = catalog.freezes.iter().filter(|it| !it.is_over(viewer.now));
        let views = open.filter_map(|it| freeze::view(it, viewer));
        let mut views: Vec<_> = views.filter(|it| is_for(it, query)).collect();
        views.sort_by_key(|it| it.start);
        Ok(views)
    }

    pub async fn freeze(&self, caller: &Caller, id: &str) -> Result<FreezeView, ServiceError> {
        let found = self.database().snapshot().await?.freeze(id).await?;
        found.and_then(|it| freeze::view(&it, self.viewer(caller))).ok_or_else(|| missing(id))
    }

    /// Refuses unless the caller administers all that a freeze covers, also what its view hides.
    pub async fn may_lift(&self, caller: &Caller, id: &str) -> Result<(), ServiceError> {
        let found = match self.catalog().await?.freezes.iter().find(|it| it.id == id) {
            Some(open) => Some(open.clone()),
            None => self.database().snapshot().await?.freeze(id).await?,
        };
        let found = found.filter(|it| freeze::view(it, self.viewer(caller)).is_some());
        let Freeze { stage, services, .. } = found.ok_or_else(|| missing(id))?;
        Ok(freeze::may_change(caller, &stage, &services)?)
    }

    pub async fn create_freeze(
        &self,
        call: &Call,
        request: &NewFreeze,
    ) -> Result<FreezeView, ServiceError> {
        let entry = AuditEntry {
            service: request.services.iter().flatten().next().cloned(),
            stage: Some(request.stage.clone()),
            note: Some(request.reason.trim().to_owned()),
            ..call.audit_entry("freeze", self.now())
        };
        let result = self.try_create_freeze(call, request, &entry).await;
        self.audited(entry, result).await
    }

    async fn try_create_freeze(
        &self,
        call: &Call,
        request: &NewFreeze,
        entry: &AuditEntry,
    ) -> Result<FreezeView, ServiceError> {
        let _turn = self.0.verb_turns.take(&call.caller).await?;
        let catalog = self.catalog().await?;
        let mut tx = self.database().begin().await?;
        let viewer = self.viewer(&call.caller);
        if let Some((_, answer)) = tx.replay(call, viewer.now).await? {
            return Ok(answer);
        }
        let created = freeze::create(uuid_v7(viewer.now), request, &catalog, viewer)?;
        store(&mut tx, &created, entry, viewer).await?;
        let view = freeze::view(&created, viewer).ok_or_else(|| missing(&created.id))?;
        self.commit(tx, call, 201, view).await
    }

    /// Ends a freeze early, if `precondition` holds inside the transaction. What it has held then
    /// waits for a person.
    pub async fn lift_freeze(
        &self,
        call: &Call,
        id: &str,
        request: &LiftRequest,
        precondition: Precondition<'_>,
    ) -> Result<FreezeView, ServiceError> {
        let mut entry =
            AuditEntry { note: request.note.clone(), ..call.audit_entry("liftFreeze", self.now()) };
        let result = self.try_lift_freeze(call, id, request, precondition, &mut entry).await;
        self.audited(entry, result).await
    }

    async fn try_lift_freeze(
        &self,
        call: &Call,
        id: &str,
        request: &LiftRequest,
        precondition: Precondition<'_>,
        entry: &mut AuditEntry,
    ) -> Result<FreezeView, ServiceError> {
        let _turn = self.0.verb_turns.take(&call.caller).await?;
        let mut tx = self.database().begin().await?;
        let viewer = self.viewer(&call.caller);
        let before = tx.freeze(id).await?.ok_or_else(|| missing(id))?;
        (entry.service, entry.stage) =
            (before.services.first().cloned(), Some(before.stage.clone()));
        let seen = freeze::view(&before, viewer).ok_or_else(|| missing(id))?;
        freeze::may_change(&call.caller, &before.stage, &before.services)?;
        if let Some((_, answer)) = tx.replay(call, viewer.now).await? {
            return Ok(answer);
        }
        if !precondition(&seen) {
            let detail = "The freeze has changed since you read it.";
            let refusal = Refusal::new(ErrorCode::PreconditionFailed, detail);
            return Err(refusal.with_remedy("Read it again.").into());
        }
        let lifted = freeze::lift(&before, request, viewer)?;
        store(&mut tx, &lifted, entry, viewer).await?;
        let view = freeze::view(&lifted, viewer).ok_or_else(|| missing(id))?;
        self.commit(tx, call, 200, view).await
    }
}

/// Saves a new or lifted freeze with its events, its audit entries and its effect on releases.
async fn store(
    tx: &mut Tx,
    changed: &Freeze,
    entry: &AuditEntry,
    viewer: Viewer<'_>,
) -> Result<(), StoreError> {
    tx.save_freeze(changed).await?;
    for event in freeze::events(changed, viewer) {
        let message = Some(format!("{} ({})", event.message, changed.id));
        tx.audit(&AuditEntry { service: event.service.clone(), message, ..entry.clone() }).await?;
        tx.append_event(event).await?;
    }
    // One that can't be read is loaded again and again anyway.
    let releases = tx.active_releases_in(&changed.stage).await?.into_iter().flatten();
    let covered: Vec<_> = releases.filter(|it| changed.covers(&it.service, &it.stage)).collect();
    for before in covered {
        let mut release = before.clone();
        advance(&before, &mut release, viewer.now);
        // Also without a change: the new revision makes every replica load it with this freeze.
        tx.save_release(Some(&before), &release).await?;
    }
    Ok(())
}

fn is_for(freeze: &FreezeView, query: &ListQuery) -> bool {
    let ListQuery { stage, service, .. } = query;
    (stage.is_empty() || stage.contains(&freeze.stage))
        && (service.is_empty()
            || freeze.services.is_empty()
            || freeze.services.iter().any(|it| service.contains(it)))
}

fn missing(id: &str) -> ServiceError {
    not_found(format!("freeze {id}"))
}
