//! Plans and launches.

use bedrock::workload_name;
use release::decide::ownership::Ownership;
use release::decide::plan::{self, LaunchDraft, PlanInput};
use release::decide::{changes, earlier_version, freeze, launch};
use release::model::{
    AccessRole, AuditEntry, LaunchPlan, LaunchRequest, Moment, PlannedRepeat, ReleaseView,
};
use release::record::{Freeze, ReleaseRecord};
use release::{Call, Caller, Claim, ErrorCode, Evidence, Refusal};

use super::change::{joined, overrides, save};
use super::turns::Turn;
use super::versions::{ResolvedVersion, store_version};
use super::{Releases, ServiceError, not_found};
use crate::random::uuid_v7;
use crate::store::{StoreError, Tx};

/// How often a launch is planned again because other requests came in between.
const PLAN_RETRIES: u8 = 3;

/// What a plan takes from the store.
struct StoredInputs {
    latest: Vec<ReleaseRecord>,
    claims: Vec<Claim>,
    freezes: Vec<Freeze>,
}

impl StoredInputs {
    async fn read(tx: &mut Tx, request: &LaunchRequest, now: Moment) -> Result<Self, StoreError> {
        let LaunchRequest { service, stage, .. } = request;
        let mut freezes = tx.open_freezes(now).await?;
        freezes.retain(|it| it.covers(service, stage));
        Ok(Self {
            freezes,
            latest: tx.latest_releases(service, stage).await?,
            claims: tx.claims_on(&workload_name(service, stage)).await?,
        })
    }

    fn is_still(&self, now: &Self) -> bool {
        launch::same_course(&self.latest, &now.latest)
            && self.claims == now.claims
            && self.freezes == now.freezes
    }
}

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
        let turn = self.0.file_turns.take(caller).await?;
        let (draft, ..) = self.draft(&turn, caller, request, AccessRole::View).await?;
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
        let turn = self.0.file_turns.take(&call.caller).await?;
        let repeated = self.database().snapshot().await?.replay(call, self.now()).await?;
        if let Some((_, answer)) = repeated {
            return Ok(answer);
        }
        // A plan can take seconds, so it is made before the write lock, and checked under it.
        let mut retries = 0..PLAN_RETRIES;
        let (mut tx, draft, version, latest) = loop {
            let (draft, planned, planned_on) =
                self.draft(&turn, &call.caller, request, AccessRole::Release).await?;
            let mut tx = self.database().begin().await?;
            if let Some((_, answer)) = tx.replay(call, self.now()).await? {
                return Ok(answer);
            }
            let version = self.describe_version(&mut tx, planned.record, planned.file).await?;
            let inputs = StoredInputs::read(&mut tx, request, self.now()).await?;
            if version.is_new == planned.is_new && planned_on.is_still(&inputs) {
                break (tx, draft, version, inputs.latest);
            }
            if retries.next().is_none() {
                return Err(plan_changed(draft.plan).into());
            }
        };
        // A repeat changes nothing, so nothing that refuses a new release applies to it.
        if let Some(repeat) = draft.plan.repeat.as_ref().filter(|_| request.plan.is_some()) {
            return self.answer_repeat(tx, call, repeat).await;
        }
        entry.before = earlier_version(&draft.release.targets).map(str::to_owned);
        entry.after = Some(version.record.name.clone());
        let planned = draft.plan.changes.clone();
        check_plan(draft.plan, request)?;
        freeze::check_launch(&draft.release, request, &latest)?;

        store_version(&mut tx, &call.caller, &version).await?;
        for document in &draft.documents {
            tx.put_document(document).await?;
        }
        let earlier =
            tx.version(&request.service, entry.before.as_deref().unwrap_or_default()).await?;
        let mut release = launch::start(
            &draft.release,
            uuid_v7(self.now()),
            &version.record.git,
            earlier.as_ref().map(|it| &it.git),
        );
        let kept =
            changes::keep(&planned, &Vec::from_iter(earlier.iter().chain([&version.record])));
        release.details.changes =
            Some(tx.put_document(&serde_json::json!(kept).to_string()).await?);
        for old in &latest {
            save(&mut tx, old, &launch::supersede(old, &release)).await?;
        }
        tx.save_release(None, &release).await?;
        for claim in Claim::of(&release) {
            tx.save_claim(&claim).await?;
        }
        entry.release = Some(release.id.clone());
        entry.message = overrides(&release);
        tx.audit(entry).await?;
        let claims = tx.claims_on(&release.workload()).await?;
        let view = self.viewer(&call.caller).release(&release, &claims, &self.fleet().caches());
        self.commit(tx, call, 201, view).await
    }

    async fn answer_repeat(
        &self,
        mut tx: Tx,
        call: &Call,
        PlannedRepeat { kind, release: id, .. }: &PlannedRepeat,
    ) -> Result<ReleaseView, ServiceError> {
        let release = tx.release(id).await?.ok_or_else(|| not_found(format!("release {id}")))?;
        let claims = tx.claims_on(&release.workload()).await?;
        let release = self.as_seen(&call.caller, &release, &claims);
        let view = self.viewer(&call.caller).release(&release, &claims, &self.fleet().caches());
        self.commit(tx, call, 200, ReleaseView { repeat: Some(*kind), ..view }).await
    }

    async fn draft(
        &self,
        turn: &Turn,
        caller: &Caller,
        request: &LaunchRequest,
        role: AccessRole,
    ) -> Result<(LaunchDraft, ResolvedVersion, StoredInputs), ServiceError> {
        let (record, file) = self.version_to_launch(turn, caller, request).await?;
        let mut tx = self.database().snapshot().await?;
        let version = self.describe_version(&mut tx, record, file).await?;
        let inputs = StoredInputs::read(&mut tx, request, self.now()).await?;
        let history = tx.history(&request.service, &version.record.name).await?;
        let images = tx.known_images(&request.service).await?;
        drop(tx);
        let (stable, answers) = self.ask_clusters(request, &version.file, &inputs.claims).await;
        self.fleet().read_leases_for(request, &version.file).await;
        let (service, caller, request) = (self.clone(), caller.clone(), request.clone());
        let work = move || {
            // A copy, because the watches wait for the caches' lock on the threads that serve.
            let fleet = service.fleet().caches().clone();
            let viewer = service.viewer(&caller);
            let mut draft = plan::plan(&PlanInput {
                request: &request,
                version: &version.record,
                file: &version.file,
                latest: &inputs.latest,
                history: &history,
                images: &images,
                ownership: Ownership {
                    service: &request.service,
                    stage: &request.stage,
                    claims: &inputs.claims,
                    fleet: &fleet,
                    viewer,
                    role,
                },
                fleet: &fleet,
                stable: &stable,
                answers: &answers,
                viewer,
            })?;
            if draft.plan.repeat.is_none() {
                freeze::hold_launch(&mut draft, &inputs.freezes, &request, &inputs.latest, viewer);
            }
            Ok((draft, version, inputs))
        };
        self.0.workers.run(turn, work).await
    }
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
        return Err(plan_changed(plan));
    }
    Ok(())
}

fn plan_changed(plan: LaunchPlan) -> Refusal {
    Refusal::new(ErrorCode::PlanChanged, "The launch would no longer do what its plan said.")
        .with_remedy("Check the new plan, and launch that.")
        .with_evidence(Evidence::NewPlan(Box::new(plan)))
}
