//! Works out what a launch would do, and the records that carry it out.

mod check;
mod obstacle;
mod pod_security;
mod service_name;
mod site;
mod repeat;
mod size;
mod target;
mod way_back;

use std::collections::BTreeSet;

use bedrock::{Bedrock, Objects, RenderInput, ServiceSpec, StageSpec};
use serde_json::{Value, json};

use super::adopt::{check_containers, workload_of};
use super::history::{self, VersionHistory};
use super::launch::{check_cluster, is_in_the_way};
use super::namespace::{Answers, Destination};
use super::ownership::Ownership;
use super::reasons::ReasonScope;
use super::view::Viewer;
use super::{diff, earlier_version, estimate, listed, operator, total};
use crate::Refusal;
use crate::ids::{sha256_hex, short_hash};
use crate::live::{ClusterCache, FleetCache, NamespaceCache, ObjectKind, WorkloadObjects};
use crate::model::{
    LaunchPlan, LaunchRequest, PlanWarning, PlannedRollback, PlannedTarget, ReasonCode, passes,
};
use crate::record::{AcceptedRequest, ReleaseDetails, ReleaseRecord, TargetRecord, VersionRecord};
pub use check::FoundChecks;
use obstacle::evicts;
use repeat::{ClusterAtLaunch, Presence};
use way_back::Origin;
pub use way_back::{KnownImages, StableTemplates};

pub struct PlanInput<'a> {
    pub request: &'a LaunchRequest,
    pub version: &'a VersionRecord,
    pub file: &'a Bedrock,
    /// The releases that are the newest in some cluster of the stage.
    pub latest: &'a [ReleaseRecord],
    pub history: &'a VersionHistory,
    pub images: &'a KnownImages,
    pub ownership: Ownership<'a>,
    pub fleet: &'a FleetCache,
    pub stable: &'a StableTemplates,
    pub answers: &'a Answers,
    pub viewer: Viewer<'a>,
}

/// A plan, and what launching it stores.
pub struct LaunchDraft {
    pub plan: LaunchPlan,
    /// Without an id, and not started.
    pub release: ReleaseRecord,
    pub documents: BTreeSet<String>,
}

pub fn plan(input: &PlanInput<'_>) -> Result<LaunchDraft, Refusal> {
    let PlanInput { request, version, viewer, .. } = input;
    let (service, stage) = input.file.stage(&request.service, &request.stage)?;
    let phases =
        if request.phases.is_empty() { &stage.orchestration.phases } else { &request.phases };
    bedrock::check_phases(phases).map_err(|error| {
        Refusal::invalid("/phases", format!("The phases are invalid: {error}."))
            .with_remedy("Give rising percentages that end in 100.")
    })?;
    super::version::check_cluster_count(&request.clusters)?;
    if let Some(unknown) = request.clusters.iter().find(|name| !stage.clusters.contains(name)) {
        return Err(Refusal::invalid(
            "/clusters",
            format!("{} has no cluster {unknown:?} in {}.", request.service, request.stage),
        )
        .with_remedy(format!("Choose from {}.", listed(&stage.clusters))));
    }
    let caller = viewer.caller;
    let note = super::version::short_text("/note", request.note.as_deref())?;
    let release = ReleaseRecord {
        id: String::new(),
        service: request.service.clone(),
        stage: request.stage.clone(),
        version: version.name.clone(),
        phases: phases.clone(),
        asked: vec![AcceptedRequest {
            verb: None,
            by: caller.name.clone(),
            through: caller.through,
            at: viewer.now,
            phase: phases[0],
            note,
        }],
        details: ReleaseDetails {
            kind: service.kind,
            title: version.title.clone(),
            run: caller.run.clone(),
            channel: service.channel().map(str::to_owned),
            policy: crate::model::ReleasePolicy::of(&stage.orchestration),
            ..ReleaseDetails::default()
        },
        targets: Vec::new(),
        freezes: Vec::new(),
        event_count: 0,
        new_events: Vec::new(),
    };
    let mut planner = Planner {
        input,
        service,
        stage,
        destination: Destination {
            request,
            namespace: service.namespace.as_deref(),
            clusters: &stage.clusters,
            claims: input.ownership.claims,
            settings: viewer.settings,
            fleet: input.fleet,
        },
        name: release.workload(),
        release,
        targets: Vec::new(),
        presence: Vec::new(),
        changes: diff::Changes::default(),
        documents: BTreeSet::new(),
    };
    for cluster in stage.clusters.iter().filter(|name| passes(&request.clusters, *name)) {
        planner.add(cluster)?;
        size::check(&planner.name, &planner.documents)?;
    }
    let repeated = planner.repeated();
    let mut draft = planner.finish();
    if let Some((repeat, release)) = repeated {
        draft.plan = repeat::plan(draft.plan, repeat, release);
    }
    Ok(draft)
}

struct Planner<'a> {
    input: &'a PlanInput<'a>,
    service: &'a ServiceSpec,
    stage: &'a StageSpec,
    destination: Destination<'a>,
    name: String,
    release: ReleaseRecord,
    targets: Vec<PlannedTarget>,
    /// One for each target.
    presence: Vec<Presence<'a>>,
    changes: diff::Changes,
    documents: BTreeSet<String>,
}

fn no_way_back(cluster: &str, origin: Origin<'_>) -> Option<(ReasonCode, String)> {
    let Origin::Unreadable(revision) = origin else { return None };
    let words = format!(
        "A rollout is half-finished in {cluster}, and the server can't read its stable revision \
         {revision}, so this release could not be rolled back there"
    );
    Some((ReasonCode::StableRevisionUnreadable, words))
}

impl Planner<'_> {
    fn add(&mut self, cluster: &str) -> Result<(), Refusal> {
        let PlanInput { fleet, viewer, .. } = self.input;
        let entry = fleet.get(cluster).ok_or_else(|| {
            let known = if fleet.is_empty() { "none".to_owned() } else { listed(fleet.keys()) };
            Refusal::invalid(
                "/clusters",
                format!("The server has no cluster {cluster:?}; it has {known}."),
            )
            .with_remedy("Add it to the server's settings, or launch without it.")
        })?;
        let site = self.destination.site(cluster);
        check_cluster(viewer.settings, &self.release.service, &self.release.stage, cluster)?;
        self.destination.check(cluster)?;
        self.input.ownership.check_launch(site)?;
        self.check_pod_security(cluster)?;
        // The cluster may have joined the fleet a moment ago.
        let unwatched = NamespaceCache::new(site.namespace_in(entry), viewer.now);
        let cache = site.cache(fleet).unwrap_or(&unwatched);
        let previous = self.previous(cluster, entry, cache)?;
        self.check_takeover(cluster, cache)?;
        let live = cache.workload(&self.name, self.release.details.kind);
        self.check_service_name(cluster, cache, live, previous.map(|(_, it)| it))?;
        let objects = self.render(cluster, entry, cache, live)?;
        check_containers(cluster, live, &objects)?;
        let origin = self.origin(cluster, cache, live, previous);
        let mut target = self.target(cluster, cache, live, previous.map(|(_, it)| it), origin);
        target.objects = self.store(&objects);
        self.note_images(&objects);
        let place = ClusterAtLaunch { cache, live, previous, objects: &objects };
        if !target.setup.first_install {
            self.set_way_back(place, origin, &mut target);
        }
        self.note_presence(place, &mut target);
        let refused_check = self.compare_check(cluster, &objects);
        if cache.is_listed() {
            self.compare(cluster, cache, live, &objects);
        }
        let (replicas, scope) = (target.observed.replicas, ReasonScope::of(&self.release, &target));
        let at_once = match live.replicas().filter(|_| evicts(live, &target)) {
            Some(running) => {
                let down = running.saturating_sub(live.ready());
                let room = self.service.allowed_disruptions(replicas).saturating_sub(down);
                target.setup.at_once.min(room)
            }
            None => target.setup.at_once,
        };
        let timings = &viewer.settings.timings;
        let reason = match cache.answers() {
            true => self
                .obstacle(cache, live, &objects, &target, at_once)
                .into_iter()
                .chain(refused_check)
                .chain(operator::absence(entry, &scope.namespace, timings, viewer.now))
                .chain(no_way_back(cluster, origin))
                .reduce(|(code, first), (_, second)| (code, format!("{first}. {second}")))
                .map(|(code, words)| scope.trouble(code, viewer.now, &words, &[])),
            false => Some(scope.silent(cache.last_answer, entry.fault_of(cache))),
        };
        let moving = if target.setup.already_runs { 0 } else { estimate(&target, replicas) };
        self.targets.push(PlannedTarget {
            cluster: cluster.to_owned(),
            from: target.from_version.clone(),
            replicas,
            at_once,
            seconds: moving.saturating_add(self.check_seconds(&target)),
            already_runs: target.setup.already_runs,
            goes_first: target.setup.goes_first,
            reason,
        });
        self.release.targets.push(target);
        Ok(())
    }

    /// Lists what the launch would change in a cluster.
    fn compare(
        &mut self,
        cluster: &str,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
        objects: &Objects,
    ) {
        let mut add = |kind, found, desired| self.changes.add(cluster, kind, found, desired);
        let budget = cache.budget(&self.name).map(|it| &it.metadata);
        add(ObjectKind::PodDisruptionBudget, budget, &objects.budget);
        let rollout = live.rollout.map(|it| &it.common().metadata);
        add(ObjectKind::rollout(live.kind), rollout, &objects.rollout);
        // A StatefulSet is part of its rollout, and only listed when that takes it over.
        if objects.deployment.is_some() || (live.rollout.is_none() && live.workload.is_some()) {
            let workload = live.workload.map(|it| &it.metadata);
            add(ObjectKind::workload(live.kind), workload, workload_of(objects));
        }
    }

    fn render(
        &self,
        cluster: &str,
        entry: &ClusterCache,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
    ) -> Result<Objects, Refusal> {
        let VersionRecord { service, name, images, git, .. } = self.input.version;
        let manifest = live.workload.map(|it| it.metadata.manifest()).unwrap_or_default();
        let input = RenderInput {
            service,
            stage: &self.release.stage,
            cluster,
            version: name,
            images,
            branch: git.branch.as_deref(),
            commit: git.commit.as_deref(),
            origin: git.origin.as_deref(),
            phases: &self.release.phases,
            namespace: &cache.namespace,
            dc: entry.dc.as_deref(),
            live_pod_management_policy: manifest["spec"]["podManagementPolicy"].as_str(),
        };
        let mut objects = bedrock::render(self.input.file, &input)?;
        service_name::keep_adopted(live, &mut objects);
        Ok(objects)
    }

    fn note_images(&mut self, objects: &Objects) {
        let (pod, images) =
            (&workload_of(objects)["spec"]["template"]["spec"], &mut self.release.details.images);
        let lists = ["containers", "initContainers"].map(|list| pod[list].as_array());
        for image in lists.into_iter().flatten().flatten().filter_map(|it| it["image"].as_str()) {
            if !images.iter().any(|known| known == image) {
                images.push(image.to_owned());
            }
        }
    }

    fn store(&mut self, objects: &Objects) -> String {
        let text = resources::canonical::canonical(&json!(objects));
        let hash = sha256_hex(text.as_bytes());
        self.documents.insert(text);
        hash
    }

    /// What speaks against the version, in the stages that the caller may see.
    fn warnings(&self) -> Vec<PlanWarning> {
        let (viewer, ReleaseRecord { service, stage, version, .. }) =
            (self.input.viewer, &self.release);
        let mut past = self.input.history.stages();
        past.retain(|it| viewer.may_view(service, &it.stage));
        let has =
            |name: &str| self.service.stages.contains_key(name) && viewer.may_view(service, name);
        history::warnings(
            version,
            &past,
            &history::skipped_stages(viewer.settings, stage, &past, has),
        )
    }

    fn finish(self) -> LaunchDraft {
        let (warnings, check_notes) = (self.warnings(), self.check_notes());
        let kept = self.input.ownership.kept_outside(&self.stage.clusters);
        let Self {
            input: PlanInput { viewer, latest, .. },
            service,
            mut release,
            targets,
            changes,
            documents,
            ..
        } = self;
        let changes = changes.into_list();
        if release.targets.iter().all(TargetRecord::has_no_phases) {
            (release.phases, release.asked[0].phase) = (vec![100], 100);
        }
        let in_the_way: Vec<_> = latest
            .iter()
            .filter(|old| is_in_the_way(old, &release))
            .map(|old| viewer.summary(old))
            .collect();
        let covered = release.targets.iter().zip(&targets).map(|(target, planned)| {
            use ReasonCode::{AmbiguousBudget, BudgetNeverAllows, InvalidManifest, OwnedByAnother};
            let code = planned.reason.as_ref().map(|reason| reason.code);
            let lasting = code.filter(|code| {
                matches!(
                    code,
                    BudgetNeverAllows | AmbiguousBudget | OwnedByAnother | InvalidManifest
                )
            });
            json!([
                target.cluster,
                target.objects,
                target.from_version,
                target.has_no_phases(),
                target.setup.goes_first,
                lasting
            ])
        });
        let replaced: Vec<_> =
            changes.iter().filter(|change| !change.path.ends_with("/spec/replicas")).collect();
        let superseded: Vec<_> = in_the_way.iter().map(|old| &old.id).collect();
        // A policy comes last, so that a plan without one has the hash that older replicas give it.
        let policy = release.details.policy.clone();
        let covered: Value = covered.chain(policy.iter().map(|it| json!(it))).collect();
        let hash = short_hash(&json!([release.phases, covered, replaced, superseded]));

        let longest = |first| {
            targets
                .iter()
                .filter(|it| it.goes_first == first)
                .map(|it| it.seconds)
                .max()
                .unwrap_or(0)
        };
        let undone = release.targets.iter().zip(&targets).filter(|(it, _)| !release.spares(it));
        let records = undone.clone().map(|(record, _)| record);
        let rollback = earlier_version(records.clone()).map(|version| PlannedRollback {
            to_version: version.to_owned(),
            pods: total(undone.filter(|(_, it)| it.from.is_some()).map(|(_, it)| it.replicas)),
            seconds: records.map(|it| estimate(it, it.observed.replicas)).max().unwrap_or(0),
        });
        let plan = LaunchPlan {
            hash,
            as_of: viewer.now,
            service: release.service.clone(),
            stage: release.stage.clone(),
            production: viewer.settings.is_production(&release.stage),
            namespace: service.namespace.clone(),
            version: release.version.clone(),
            phases: release.phases.clone(),
            seconds: longest(true).saturating_add(longest(false)),
            policy,
            check_notes,
            in_the_way,
            rollback,
            targets,
            changes,
            kept,
            freezes: Vec::new(),
            repeat: None,
            warnings,
        };
        LaunchDraft { plan, release, documents }
    }
}
