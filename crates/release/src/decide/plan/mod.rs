//! Works out what a launch would do, and the records that carry it out.

use std::collections::BTreeSet;

use bedrock::{Bedrock, Objects, RenderInput, ServiceKind, ServiceSpec, StageSpec};
use engine::front::rollout::Phase;
use serde_json::{Value, json};

use super::adopt::{as_found, check_containers, workload_of};
use super::launch::{check_cluster, is_in_the_way};
use super::reasons::ReasonScope;
use super::view::Viewer;
use super::{diff, earlier_version, estimate, listed, pods, total};
use crate::Refusal;
use crate::ids::{sha256_hex, short_hash};
use crate::live::{AnyRollout, ClusterCache, FleetCache, ObjectKind, WorkloadObjects};
use crate::model::{
    LaunchPlan, LaunchRequest, PlannedChange, PlannedRollback, PlannedTarget, ReasonCode,
    ReleaseOutcome, passes,
};
use crate::record::{
    AcceptedRequest, ReleaseDetails, ReleaseRecord, TargetProgress, TargetRecord, TargetSetup,
    VersionRecord,
};

pub struct PlanInput<'a> {
    pub request: &'a LaunchRequest,
    pub version: &'a VersionRecord,
    pub file: &'a Bedrock,
    /// The releases that are the newest in some cluster of the stage.
    pub latest: &'a [ReleaseRecord],
    pub fleet: &'a FleetCache,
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
            ..ReleaseDetails::default()
        },
        targets: Vec::new(),
        event_count: 0,
        new_events: Vec::new(),
    };
    let mut planner = Planner {
        input,
        service,
        stage,
        name: release.workload(),
        release,
        targets: Vec::new(),
        changes: Vec::new(),
        documents: BTreeSet::new(),
    };
    for cluster in stage.clusters.iter().filter(|name| passes(&request.clusters, *name)) {
        planner.add(cluster)?;
    }
    Ok(planner.finish())
}

struct Planner<'a> {
    input: &'a PlanInput<'a>,
    service: &'a ServiceSpec,
    stage: &'a StageSpec,
    name: String,
    release: ReleaseRecord,
    targets: Vec<PlannedTarget>,
    changes: Vec<PlannedChange>,
    documents: BTreeSet<String>,
}

impl Planner<'_> {
    fn add(&mut self, cluster: &str) -> Result<(), Refusal> {
        let PlanInput { fleet, latest, viewer, .. } = self.input;
        let cache = fleet.get(cluster).ok_or_else(|| {
            let known = if fleet.is_empty() { "none".to_owned() } else { listed(fleet.keys()) };
            Refusal::invalid(
                "/clusters",
                format!("The server has no cluster {cluster:?}; it has {known}."),
            )
            .with_remedy("Add it to the server's settings, or launch without it.")
        })?;
        check_cluster(viewer.settings, &self.release, cluster)?;
        self.check_takeover(cluster, cache)?;
        let live = cache.workload(&self.name, self.release.details.kind);
        let previous = latest
            .iter()
            .find_map(|release| Some((release, release.target(cluster).filter(|it| it.latest)?)));
        let objects = self.render(cache, live)?;
        check_containers(cluster, live, &objects)?;
        let mut target = self.target(cluster, cache, live, previous.map(|(_, target)| target));
        target.objects = self.store(&objects);
        if !target.setup.first_install {
            (target.from_version, target.earlier_objects) =
                self.way_back(cache, live, previous, &objects).unzip();
        }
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
        let reason = match cache.answers() {
            true => self
                .obstacle(cache, live, &objects, &target, at_once)
                .map(|(code, words)| scope.trouble(code, viewer.now, &words, &[])),
            false => Some(scope.silent(cache.last_answer)),
        };
        self.targets.push(PlannedTarget {
            cluster: cluster.to_owned(),
            from: target.from_version.clone(),
            replicas,
            at_once,
            seconds: estimate(&target, replicas, &viewer.settings.timings),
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
        cache: &ClusterCache,
        live: WorkloadObjects<'_>,
        objects: &Objects,
    ) {
        let mut add =
            |kind, found, desired| diff::add(&mut self.changes, cluster, kind, found, desired);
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

    /// Refuses what no write could achieve.
    fn check_takeover(&self, cluster: &str, cache: &ClusterCache) -> Result<(), Refusal> {
        let Some(live) = cache.find(&self.name) else { return Ok(()) };
        if live.kind != self.release.details.kind {
            let detail = format!(
                "{} is a {} in {cluster}, and can't change its kind.",
                self.name,
                ObjectKind::workload(live.kind)
            );
            return Err(Refusal::invalid("/bedrock", detail).with_remedy(
                "Use another service name, or delete the workload and its rollout first.",
            ));
        }
        let steps = match live.rollout {
            Some(AnyRollout::BySteps(it)) if it.phase == Some(Phase::Progressing) => {
                Some(it.steps.len())
            }
            _ => None,
        };
        match steps.filter(|steps| *steps != self.release.phases.len()) {
            Some(steps) => Err(Refusal::invalid(
                "/phases",
                format!("The Rollout in {cluster} is under way, and must keep its {steps} steps."),
            )
            .with_remedy(format!("Launch with {steps} phases, or roll back first."))),
            None => Ok(()),
        }
    }

    fn render(&self, cache: &ClusterCache, live: WorkloadObjects<'_>) -> Result<Objects, Refusal> {
        let VersionRecord { service, name, images, git, .. } = self.input.version;
        let manifest = live.workload.map(|it| it.metadata.manifest()).unwrap_or_default();
        let input = RenderInput {
            service,
            stage: &self.release.stage,
            version: name,
            images,
            branch: git.branch.as_deref(),
            commit: git.commit.as_deref(),
            origin: git.origin.as_deref(),
            phases: &self.release.phases,
            namespace: &cache.namespace,
            dc: cache.dc.as_deref(),
            live_pod_management_policy: manifest["spec"]["podManagementPolicy"].as_str(),
        };
        Ok(bedrock::render(self.input.file, &input)?)
    }

    fn target(
        &self,
        cluster: &str,
        cache: &ClusterCache,
        live: WorkloadObjects<'_>,
        previous: Option<&TargetRecord>,
    ) -> TargetRecord {
        let orchestration = &self.stage.orchestration;
        let known = live.replicas().or(previous.map(|it| it.observed.replicas));
        let replicas = self.stage.replicas.or(known).unwrap_or(1);
        let inherits_rollout = previous.is_some_and(stopped_halfway);
        let never_came_up = inherits_rollout
            && live.ready() == 0
            && previous.is_some_and(|it| it.setup.first_install);
        let first_install = cache.answers() && (live.source().is_none() || never_came_up);
        let ordered = live.workload.is_some_and(|it| {
            it.metadata.manifest()["spec"]["podManagementPolicy"] == "OrderedReady"
        });
        let at_once = match (first_install, live.kind) {
            (true, _) => replicas,
            // The default maxSurge and maxUnavailable.
            (false, ServiceKind::Deployment) => replicas.div_ceil(4) + replicas / 4,
            (false, ServiceKind::StatefulSet) => {
                self.service.allowed_disruptions(replicas).min(if ordered { 1 } else { replicas })
            }
        };
        let replaces = match previous {
            // Our own last write may still be on its way.
            Some(previous)
                if !is_cached(previous, live) && (inherits_rollout || !first_install) =>
            {
                None
            }
            Some(previous) if !cache.is_listed() => {
                previous.observed.receipt.as_ref().map(|it| it.pod_spec.clone())
            }
            _ => Some(live.source().map(|it| it.set.pod_spec.to_string()).unwrap_or_default()),
        };
        TargetRecord {
            cluster: cluster.to_owned(),
            latest: true,
            // The rollout that it inherits is paused until this cluster's turn comes.
            wanted: inherits_rollout.into(),
            setup: TargetSetup {
                namespace: cache.namespace.clone(),
                context: cache.context.clone(),
                goes_first: orchestration.first_clusters.iter().any(|name| name == cluster),
                first_install,
                inherits_rollout,
                replaces,
                at_once,
                eviction_interval: orchestration
                    .min_pod_eviction_interval_seconds
                    .filter(|_| !first_install)
                    .unwrap_or(0),
            },
            observed: TargetProgress {
                replicas,
                ready: live.ready(),
                silent_since: cache.silent_since(),
                startup_seconds: pods::startup_seconds(live)
                    .or(previous.and_then(|it| it.observed.startup_seconds)),
                ..TargetProgress::default()
            },
            ..TargetRecord::default()
        }
    }

    /// The version and document for a rollback: what last succeeded here, or else what runs.
    fn way_back(
        &mut self,
        cache: &ClusterCache,
        live: WorkloadObjects<'_>,
        previous: Option<(&ReleaseRecord, &TargetRecord)>,
        new: &Objects,
    ) -> Option<(String, String)> {
        if let Some((release, target)) = previous {
            let written = target.observed.receipt.as_ref().filter(|receipt| {
                is_cached(target, live)
                    && target.attempt().is_some_and(|it| it.identity == receipt.identity)
            });
            let changed_by_hand = written
                .zip(live.source())
                .is_some_and(|(written, live)| written.pod_spec != *live.set.pod_spec);
            match target.outcome {
                _ if changed_by_hand && !stopped_halfway(target) => {}
                Some(ReleaseOutcome::Succeeded) => {
                    return Some((release.version.clone(), target.objects.clone()));
                }
                _ if !target.is_touched() && target.earlier_objects.is_none() => {}
                _ => return target.from_version.clone().zip(target.earlier_objects.clone()),
            }
        }
        let version = live.version().unwrap_or("unversioned");
        let found = as_found(live, cache.budget(&self.name), new, version)?;
        Some((version.to_owned(), self.store(&found)))
    }

    fn store(&mut self, objects: &Objects) -> String {
        let text = api::canonical::canonical(&json!(objects));
        let hash = sha256_hex(text.as_bytes());
        self.documents.insert(text);
        hash
    }

    /// What would stop the release in a cluster that answers.
    fn obstacle(
        &self,
        cache: &ClusterCache,
        live: WorkloadObjects<'_>,
        objects: &Objects,
        target: &TargetRecord,
        at_once: u32,
    ) -> Option<(ReasonCode, String)> {
        let (name, desired) = (self.name.as_str(), workload_of(objects));
        if cache.lacks_crds {
            return Some((
                ReasonCode::NoOperator,
                format!("Sluice is not installed in {}", target.cluster),
            ));
        }
        let rival = cache.all_rollouts().find(|it| {
            let is_ours =
                it.kind() == ObjectKind::rollout(live.kind) && &*it.common().metadata.name == name;
            &*it.common().manages == name && !is_ours
        });
        if let Some(rival) = rival {
            let (kind, other) = (rival.kind(), &rival.common().metadata.name);
            return Some((
                ReasonCode::OwnedByAnother,
                format!("{kind} {other} already manages {name}"),
            ));
        }
        if let Some(finding) = live
            .workload
            .and_then(|it| api::bedrock::immutable_changes(&it.metadata.manifest(), desired).pop())
        {
            let field = finding.path.rsplit('.').next()?;
            return Some((
                ReasonCode::InvalidManifest,
                format!("The {field} of {name} would change, which Kubernetes doesn't allow"),
            ));
        }
        if !evicts(live, target) || target.observed.replicas == 0 {
            return None;
        }
        let labels = &desired["spec"]["template"]["metadata"]["labels"];
        if let Some(other) =
            cache.all_budgets().find(|it| &*it.metadata.name != name && it.selects(labels))
        {
            let other = &other.metadata.name;
            let words =
                format!("{name} and {other} select the same Pods, so every eviction is refused");
            return Some((ReasonCode::AmbiguousBudget, words));
        }
        if target.setup.at_once == 0 {
            return Some((
                ReasonCode::BudgetNeverAllows,
                format!("The budget {name} wants every Pod healthy, so none can ever move"),
            ));
        }
        let (replicas, ready) = (live.replicas()?, live.ready());
        (at_once == 0).then(|| {
            (
                ReasonCode::BudgetExhausted,
                format!("The budget {name} has no room now: {ready} of {replicas} Pods are ready"),
            )
        })
    }

    fn finish(self) -> LaunchDraft {
        let Self {
            input: PlanInput { viewer, latest, .. },
            mut release,
            targets,
            changes,
            documents,
            ..
        } = self;
        if release.targets.iter().all(|target| target.setup.first_install) {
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
                target.setup.first_install,
                target.setup.goes_first,
                lasting
            ])
        });
        let replaced: Vec<_> =
            changes.iter().filter(|change| !change.path.ends_with("/spec/replicas")).collect();
        let superseded: Vec<_> = in_the_way.iter().map(|old| &old.id).collect();
        let hash =
            short_hash(&json!([release.phases, covered.collect::<Value>(), replaced, superseded]));

        let longest = |first| {
            targets
                .iter()
                .filter(|it| it.goes_first == first)
                .map(|it| it.seconds)
                .max()
                .unwrap_or(0)
        };
        let rollback = earlier_version(&release.targets).map(|version| PlannedRollback {
            to_version: version.to_owned(),
            pods: total(targets.iter().filter(|it| it.from.is_some()).map(|it| it.replicas)),
            seconds: longest(true).max(longest(false)),
        });
        let plan = LaunchPlan {
            hash,
            as_of: viewer.now,
            service: release.service.clone(),
            stage: release.stage.clone(),
            production: viewer.settings.is_production(&release.stage),
            version: release.version.clone(),
            phases: release.phases.clone(),
            seconds: longest(true).saturating_add(longest(false)),
            in_the_way,
            rollback,
            targets,
            changes,
        };
        LaunchDraft { plan, release, documents }
    }
}

/// Whether Pods move by eviction, which is all that a budget limits.
fn evicts(live: WorkloadObjects<'_>, target: &TargetRecord) -> bool {
    live.kind == ServiceKind::StatefulSet && !target.setup.first_install
}

/// Whether the caches have caught up with a target's last attempt, which a callback may have ended.
fn is_cached(target: &TargetRecord, live: WorkloadObjects<'_>) -> bool {
    match target.attempt() {
        Some(attempt) => {
            target.observed.was_cached
                || live.source().is_some_and(|it| it.metadata.has_identity(&attempt.identity))
        }
        None => !target.setup.inherits_rollout,
    }
}

fn stopped_halfway(target: &TargetRecord) -> bool {
    target.is_touched()
        && !matches!(target.outcome, Some(ReleaseOutcome::Succeeded | ReleaseOutcome::RolledBack))
}
