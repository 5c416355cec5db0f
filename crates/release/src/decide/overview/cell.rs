//! A service in the clusters of one stage, as a cell of the overview or as workloads.

use std::collections::BTreeMap;

use bedrock::workload_name;

use crate::decide::advance::destination;
use crate::decide::present::left_running;
use crate::decide::view::{release_reason, target_reason};
use crate::decide::{earlier_version, most_common, total};
use crate::live::{NamespaceCache, ObjectKind, WorkloadObjects};
use crate::model::{
    OtherCluster, OverviewCell, PresentState, ReleaseState, StageView, StateReason,
    TroubledService, WorkloadView, passes,
};
use crate::record::{ReleaseRecord, TargetRecord};

/// A service in one cluster of a stage.
pub(super) struct Placement<'a> {
    pub cluster: &'a str,
    pub cache: Option<&'a NamespaceCache>,
    pub live: WorkloadObjects<'a>,
    pub target: Option<(&'a ReleaseRecord, &'a TargetRecord)>,
    pub state: ReleaseState,
    /// What a target's own reason doesn't say. It is boxed because most placements have none.
    present: Option<Box<PresentState>>,
    version: Option<&'a str>,
    /// The version that a cancellation has left beside it.
    beside: Option<&'a str>,
    cancelled: Option<&'a ReleaseRecord>,
}

/// A cell that `is_narrowed` to some clusters shows their state, and not that of the whole release.
pub(super) fn cell(placements: &[Option<Placement<'_>>], is_narrowed: bool) -> OverviewCell {
    let present = placements.iter().flatten();
    // One silent cluster would otherwise mark every service of its stage.
    let urgency = |it: &&Placement<'_>| {
        (it.state == ReleaseState::Silent, it.shown_state(), it.present.is_none())
    };
    let Some(worst) = present.clone().min_by_key(urgency) else { return OverviewCell::default() };
    let release = present
        .clone()
        .filter_map(|it| Some((&it.target?.0.id, it.target?.0)))
        .collect::<BTreeMap<_, _>>()
        .into_values()
        .min_by_key(|it| it.state());
    let (state, reason) = match release.filter(|_| !is_narrowed) {
        Some(release) => (release.state(), Some(release_reason(release))),
        None => (worst.state, worst.reason_among(present.clone())),
    };
    let mixed = present.clone().find(|it| it.beside.is_some()).filter(|_| release.is_none());
    let version = (release.map(|it| it.version.as_str()))
        .or_else(|| mixed?.version)
        .or_else(|| most_common(present.clone().filter_map(|it| it.version)));
    let sum = |count: fn((u32, u32)) -> u32| {
        is_narrowed.then(|| total(present.clone().map(|it| count(it.pods()))))
    };
    let (replicas, ready) = (sum(|it| it.0), sum(|it| it.1));
    let id = release.map(|it| it.id.as_str()).or_else(|| {
        present.clone().filter(|it| it.version == version).filter_map(Placement::release).max()
    });
    let other = present.filter(|it| match it.state {
        ReleaseState::Done => {
            // The label names the worst one, if there is anything to say about it.
            let is_named = it.cluster == worst.cluster && it.present.is_some();
            release.is_none() && it.version != version && !is_named
        }
        other => other != state && other <= ReleaseState::Silent,
    });
    let also = other.min_by_key(|it| it.state).map(|it| OtherCluster {
        cluster: it.cluster.to_owned(),
        state: it.state,
        label: it.reason().map_or_else(
            || format!("runs {}", it.version.unwrap_or("another version")),
            |reason| reason.label,
        ),
    });
    let letters = placements.iter().map(|place| match place.as_ref().map(Placement::shown_state) {
        None => "-",
        Some(ReleaseState::Done) => ".",
        Some(state) => &state.name()[..1],
    });
    let (label, since) = reason.map(|reason| (reason.label, reason.since)).unzip();
    OverviewCell {
        version: version.map(str::to_owned),
        from: release.and_then(|it| earlier_version(&it.targets)).map(str::to_owned),
        beside: mixed.and_then(|it| it.beside).map(str::to_owned),
        replicas,
        ready,
        release: id.map(str::to_owned),
        state: Some(state),
        phase: release.map(ReleaseRecord::phase),
        label,
        also,
        since,
        behind: false,
        clusters: letters.collect(),
    }
}

/// The clusters that need a person outside any release, by the release that last wrote to them.
/// Those that are `chosen` come first.
pub(super) fn troubles(
    service: &str,
    stage: &StageView,
    placements: &[Option<Placement<'_>>],
    chosen: &[String],
) -> Vec<TroubledService> {
    let all = placements.iter().flatten().filter_map(|it| Some((it, it.present.as_deref()?)));
    let mut urgent: Vec<_> = all.filter(|(_, present)| present.needs_you).collect();
    urgent.sort_by_key(|(it, _)| (!passes(chosen, it.cluster), it.state));
    let mut troubles = BTreeMap::new();
    for (place, PresentState { state, reason, .. }) in urgent {
        let trouble = troubles.entry(place.written_by()).or_insert_with(|| TroubledService {
            service: service.to_owned(),
            stage: stage.name.clone(),
            production: stage.production,
            release: place.written_by().map(str::to_owned),
            clusters: Vec::new(),
            state: *state,
            reason: reason.clone(),
        });
        trouble.clusters.push(place.cluster.to_owned());
    }
    troubles.into_values().collect()
}

impl<'a> Placement<'a> {
    /// `abandoned` is the target that a cancellation has stopped here.
    pub(super) fn new(
        cluster: &'a str,
        cache: Option<&'a NamespaceCache>,
        live: WorkloadObjects<'a>,
        target: Option<(&'a ReleaseRecord, &'a TargetRecord)>,
        abandoned: Option<(&'a ReleaseRecord, &'a TargetRecord)>,
        present: Option<PresentState>,
    ) -> Self {
        let left = abandoned.and_then(|(release, target)| left_running(release, target, live));
        let version = left.map(|it| it.0).or_else(|| live.running_version()).or_else(|| {
            let (release, target) = target?;
            if target.observed.receipt.is_some() {
                Some(destination(&release.version, target))
            } else {
                target.from_version.as_deref()
            }
        });
        let state = present.as_ref().map(|it| it.state).or(target.map(|(_, it)| it.state()));
        Self {
            cluster,
            cache,
            live,
            target,
            state: state.unwrap_or(ReleaseState::Done),
            present: present.map(Box::new),
            version,
            beside: left.and_then(|it| it.1),
            cancelled: abandoned.map(|(release, _)| release),
        }
    }

    fn shown_state(&self) -> ReleaseState {
        let reason = self.present.as_ref().map(|it| &it.reason);
        let reason = reason.or_else(|| self.target?.1.known_reason());
        reason.map_or(self.state, |reason| self.state.given(reason))
    }

    /// How many Pods it should have, and how many are ready.
    fn pods(&self) -> (u32, u32) {
        match self.target {
            Some((_, it)) => (it.observed.replicas, it.observed.ready),
            None => (self.live.replicas().unwrap_or(0), self.live.ready()),
        }
    }

    fn written_by(&self) -> Option<&str> {
        let cancelled = self.cancelled.map(|it| it.id.as_str());
        cancelled.or_else(|| self.live.rollout?.common().metadata.release.as_deref())
    }

    /// Its reason, with its name unless all clusters of the cell say the same.
    fn reason_among<'b, 'c: 'b>(
        &self,
        mut all: impl Iterator<Item = &'b Placement<'c>>,
    ) -> Option<StateReason> {
        let mut reason = self.reason()?;
        if all.any(|it| it.reason().is_none_or(|it| it.label != reason.label)) {
            reason.label = format!("{}: {}", self.cluster, reason.label);
        }
        Some(reason)
    }

    fn release(&self) -> Option<&str> {
        self.target.map(|(release, _)| release.id.as_str()).or_else(|| self.written_by())
    }

    fn reason(&self) -> Option<StateReason> {
        let present = self.present.as_ref().map(|it| it.reason.clone());
        present.or_else(|| self.target.map(|(release, target)| target_reason(release, target)))
    }

    pub(super) fn view(&self, service: &str, stage: &str) -> WorkloadView {
        let reason = self.reason();
        let (replicas, ready) = self.pods();
        let (kind, namespace) = match self.target {
            Some((release, it)) => (release.details.kind, it.setup.namespace.clone()),
            None => (self.live.kind, self.cache.map(|it| it.namespace.clone()).unwrap_or_default()),
        };
        WorkloadView {
            service: service.to_owned(),
            stage: stage.to_owned(),
            cluster: self.cluster.to_owned(),
            kind: ObjectKind::workload(kind).to_string(),
            namespace,
            name: workload_name(service, stage),
            version: self.version.map(str::to_owned),
            release: self.release().map(str::to_owned),
            replicas,
            ready,
            state: self.state,
            last_seen: reason
                .as_ref()
                .filter(|_| self.state == ReleaseState::Silent)
                .map(|it| it.since),
            reason,
        }
    }
}
