//! How a workload is doing when no release moves it: down, edited, or left with two versions.
//!
//! Nothing of this is stored. It follows from the caches, each time somebody looks.

use std::collections::BTreeSet;

use super::overview::Catalog;
use super::ownership::Ownership;
use super::reasons::ReasonScope;
use super::view::Viewer;
use super::{pods, status};
use crate::Claim;
use crate::figure::grouped;
use crate::live::{AnyRollout, FleetCache, NamespaceCache, Site, WorkloadObjects, cache_of};
use crate::model::{
    AccessRole, Moment, PresentState, ReasonCode, ReleaseState, ReleaseView, StateReason,
};
use crate::record::{ClusterReport, ReleaseRecord, TargetRecord};
use crate::settings::ReleaseTimings;

/// A workload in one cluster.
#[derive(Clone, Copy)]
pub(super) struct Workload<'a> {
    pub fleet: &'a FleetCache,
    pub cluster: &'a str,
    pub cache: &'a NamespaceCache,
    pub name: &'a str,
    pub live: WorkloadObjects<'a>,
    /// The release that last ended here, if it is at hand. One that was cancelled always is.
    pub last: Option<(&'a ReleaseRecord, &'a TargetRecord)>,
    pub timings: &'a ReleaseTimings,
    pub now: Moment,
}

impl Workload<'_> {
    fn scope(self) -> ReasonScope {
        let target = self.last.map(|(_, it)| it).filter(|it| !it.rolling_back);
        ReasonScope {
            service: None,
            cluster: self.cluster.to_owned(),
            context: self.fleet[self.cluster].context.clone(),
            namespace: self.cache.namespace.clone(),
            name: self.name.to_owned(),
            kind: self.live.kind,
            back_to: target.and_then(|it| it.from_version.clone()),
        }
    }

    /// The most urgent thing to say; `None` if all is well.
    pub(super) fn present(self) -> Option<PresentState> {
        let cache = self.cache;
        if cache.silent || !cache.is_listed() {
            let fault = self.fleet[self.cluster].fault_of(cache);
            let reason = self.scope().silent(cache.last_answer, fault);
            return Some(PresentState { state: ReleaseState::Silent, reason, needs_you: false });
        }
        let calm = |reason| PresentState { state: ReleaseState::Done, reason, needs_you: false };
        self.outage()
            .or_else(|| self.cancellation())
            .or_else(|| self.unattended_rollout())
            .or_else(|| self.edit().or_else(|| self.degradation()).map(calm))
    }

    fn readiness(self) -> String {
        format!(
            "{} of {} ready",
            grouped(self.live.ready()),
            grouped(self.live.replicas().unwrap_or(0))
        )
    }

    /// Many Pods are broken, or none is ready. Those that are just starting don't count.
    pub(super) fn outage(self) -> Option<PresentState> {
        let Self { name, live, timings, now, .. } = self;
        let workload = live.workload?;
        let since = workload.readiness.short_for(timings.needs_you_after, now)?;
        let (scope, set) = (self.scope(), &workload.set);
        let (broken, cause) = pods::broken(&scope, live, now);
        let is_unexplained = self.cache.pods.is_none() || set.ready == 0;
        let (label, fact) = match set.is_short() {
            true if cause.is_some() || is_unexplained => ("down", "is down"),
            false if set.is_many(broken) => ("Pods keep failing", "keeps failing"),
            _ => return None,
        };
        let (readiness, why) = (self.readiness(), cause.as_ref().map_or("", |it| &it.message));
        let message = format!("{name} {fact}, with {readiness}. {why}");
        let mut reason = scope.trouble(ReasonCode::ServiceDown, since, &message, &[]);
        reason.label = format!("{label}, {readiness}");
        reason.command = cause.and_then(|it| it.command).or(reason.command);
        Some(PresentState { state: ReleaseState::Failed, reason, needs_you: true })
    }

    fn cancellation(self) -> Option<PresentState> {
        let (release, target) = self.last?;
        let (version, beside) = left_running(release, target, self.live)?;
        let label = match (target.rolling_back, target.percent()) {
            (true, _) => "rollback cancelled".to_owned(),
            (false, 0) => "cancelled".to_owned(),
            (false, percent) => format!("cancelled at {percent}%"),
        };
        let (name, since) = (self.name, target.finished?);
        let Some(beside) = beside else {
            let message = format!("{name} runs {version}, {label}.");
            let reason = StateReason::new(ReasonCode::Cancelled, label, since, message);
            return Some(PresentState { state: ReleaseState::Done, reason, needs_you: false });
        };
        let message = format!("{name} runs {beside} and {version}, {label}");
        let scope = ReasonScope { back_to: target.from_version.clone(), ..self.scope() };
        let reason = scope.trouble(ReasonCode::TwoVersions, since, &message, &[]);
        let reason = StateReason { label, command: None, ..reason };
        Some(PresentState { state: ReleaseState::Paused, reason, needs_you: true })
    }

    /// A rollout that somebody has started by hand, or that the database knows nothing of.
    fn unattended_rollout(self) -> Option<PresentState> {
        use ReleaseState::{Blocked, Failed, Paused, Running, Waiting};
        let Self { name, live, timings, now, .. } = self;
        let rollout = live.rollout.filter(|it| !it.is_idle()).map(AnyRollout::common)?;
        let goal = rollout.percent.map_or_else(|| "its step".to_owned(), |it| format!("{it}%"));
        let plain = |state: ReleaseState, code, label: String| {
            let message = format!("{name} is {state} outside any unfinished release.");
            (state, StateReason::new(code, label, rollout.metadata.changed.unwrap_or(now), message))
        };
        let (state, mut reason) = match status::report(&self.scope(), live, rollout.percent, now) {
            ClusterReport::Failed(reason) => (Failed, reason),
            ClusterReport::Blocked(reason) => (Blocked, reason),
            ClusterReport::PodsInTrouble(reason) => (Running, reason),
            ClusterReport::Paused => plain(Paused, ReasonCode::Paused, format!("paused at {goal}")),
            ClusterReport::Reached => {
                plain(Waiting, ReasonCode::PhaseReached, format!("{goal} reached"))
            }
            ClusterReport::Moving => {
                plain(Running, ReasonCode::Moving, format!("moving to {goal}"))
            }
        };
        if let Some(edit) = self.edit() {
            reason.label = format!("{}, {}", edit.label, reason.label);
        }
        let needs_you =
            state.given(&reason) <= Blocked && now.since(reason.since) >= timings.needs_you_after;
        Some(PresentState { state, reason, needs_you })
    }

    fn edit(self) -> Option<StateReason> {
        let source = self.live.source().filter(|it| it.is_edited())?;
        let (name, image) = (self.name, &source.set.image);
        let message = format!("Somebody has edited the Pod template of {name}. It has {image}");
        let since = source.metadata.changed.unwrap_or(self.now);
        Some(self.scope().trouble(ReasonCode::Edited, since, &message, &[]))
    }

    fn degradation(self) -> Option<StateReason> {
        let readiness = self.live.workload?.readiness;
        let since = readiness.unready_for(self.timings.notice_after(), self.now)?;
        let label = self.readiness();
        let stranded = self.live.rollout.and_then(|it| it.common().stranded.as_ref());
        let why = stranded.map(|it| format!(". {}", it.message)).unwrap_or_default();
        let message = format!("{} has {label}{why}", self.name);
        Some(StateReason {
            label,
            ..self.scope().trouble(ReasonCode::Degraded, since, &message, &[])
        })
    }
}

/// The version that runs where a cancellation has stopped a rollout, and a second one beside it.
pub(super) fn left_running<'a>(
    release: &'a ReleaseRecord,
    target: &'a TargetRecord,
    live: WorkloadObjects<'a>,
) -> Option<(&'a str, Option<&'a str>)> {
    let is_left = target.is_abandoned() && target.observed.foreign.is_none();
    let source = live.source().filter(|it| is_left && !it.is_edited())?;
    live.rollout.filter(|it| !it.is_idle())?;
    let version = live.version()?;
    let earlier = target.from_version.as_deref();
    let other = earlier.map(|it| if it == version { release.version.as_str() } else { it });
    Some(match source.set.updated {
        0 => (other.unwrap_or(version), None),
        updated => (version, other.filter(|_| Some(updated) < live.replicas())),
    })
}

impl Viewer<'_> {
    /// Adds how the clusters are doing where the release has ended and is still the latest.
    pub fn with_present(
        self,
        mut view: ReleaseView,
        release: &ReleaseRecord,
        claims: &[Claim],
        fleet: &FleetCache,
    ) -> ReleaseView {
        let ownership = Ownership::of(release, claims, fleet, self, AccessRole::View);
        let (name, timings, now) = (release.workload(), &self.settings.timings, self.now);
        for (index, target) in release.targets.iter().enumerate() {
            // The caches may lag behind the callback that ended it.
            let has_settled = |end| now.since(end) >= timings.notice_after() / 3;
            let is_shown = (target.finished.is_some_and(has_settled) || target.is_abandoned())
                && target.is_current()
                && target.is_touched()
                && !ownership.is_retired(&target.cluster)
                && ownership.reaches(target.into());
            let Some(cache) = cache_of(fleet, target).filter(|_| is_shown) else { continue };
            let (cluster, live) = (&target.cluster, cache.workload(&name, release.details.kind));
            let last = Some((release, target));
            let workload =
                Workload { fleet, cluster, cache, name: &name, live, last, timings, now };
            // The target's own reason has these.
            let present = workload.present().filter(|it| match it.reason.code {
                ReasonCode::Edited => target.replacement().is_none(),
                code => code != ReasonCode::Cancelled,
            });
            if let Some(shown) = view.targets.get_mut(index) {
                if cache.is_listed() {
                    shown.ready_replicas = live.ready();
                }
                if let Some(source) = live.source().filter(|_| target.observed.foreign.is_none()) {
                    let is_ours = target.attempt().is_some_and(|it| it.seen.is_some());
                    shown.updated_replicas =
                        if is_ours { source.set.updated } else { shown.updated_replicas };
                }
                shown.last_seen = cache.silent_since();
                shown.present.clone_from(&present);
            }
            let both = view.present.take().into_iter().chain(present);
            view.present = both.min_by_key(|it| (!it.needs_you, it.state));
        }
        view.needs_you |= view.present.as_ref().is_some_and(|it| it.needs_you);
        view
    }
}

/// A launched workload that has lacked ready Pods for a while.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnreadyWorkload {
    pub cluster: String,
    pub namespace: String,
    pub name: String,
    pub service: String,
    pub stage: String,
    /// The release that last wrote it.
    pub release: Option<String>,
    /// It lacks so many that only its Pods can tell whether it is down.
    pub needs_pods: bool,
    pub is_down: bool,
}

/// What time alone can change on a screen, and where Pods are worth watching without a release.
pub fn unready(
    catalog: &Catalog,
    fleet: &FleetCache,
    timings: &ReleaseTimings,
    now: Moment,
) -> BTreeSet<UnreadyWorkload> {
    let (mut found, least) = (BTreeSet::new(), timings.notice_after());
    let caches = fleet.iter().flat_map(|(name, it)| it.namespaces().map(move |it| (name, it)));
    for (cluster, cache) in caches {
        for object in cache.all_workloads() {
            let needs_pods = object.readiness.short_for(least, now).is_some();
            if !needs_pods && object.readiness.unready_for(least, now).is_none() {
                continue;
            }
            let name = &*object.metadata.name;
            let site = Site { cluster, namespace: Some(&cache.namespace) };
            let mut claims = catalog.claims_named(name).iter();
            let claim = claims.find(|it| !it.retired && site.is_same((*it).into(), fleet));
            let Some((claim, live)) = claim.zip(cache.find(name)) else { continue };
            let workload = Workload { fleet, cluster, cache, name, live, last: None, timings, now };
            found.insert(UnreadyWorkload {
                cluster: cluster.clone(),
                namespace: cache.namespace.clone(),
                name: name.to_owned(),
                service: claim.service.clone(),
                stage: claim.stage.clone(),
                release: live
                    .source()
                    .and_then(|it| it.metadata.release.as_deref())
                    .map(From::from),
                needs_pods,
                is_down: workload.outage().is_some(),
            });
        }
    }
    found
}
