//! A service in the clusters of one stage, as a cell of the overview or as workloads.

use std::collections::BTreeMap;

use bedrock::workload_name;

use crate::decide::advance::destination;
use crate::decide::view::{release_reason, target_reason};
use crate::decide::{earlier_version, most_common};
use crate::live::{NamespaceCache, ObjectKind, WorkloadObjects};
use crate::model::{OtherCluster, OverviewCell, ReleaseState, StateReason, WorkloadView};
use crate::record::{ReleaseRecord, TargetRecord};

/// A service in one cluster of a stage.
pub(super) struct Placement<'a> {
    pub cluster: &'a str,
    pub cache: Option<&'a NamespaceCache>,
    pub live: WorkloadObjects<'a>,
    pub target: Option<(&'a ReleaseRecord, &'a TargetRecord)>,
    pub state: ReleaseState,
    /// Only without a target, which has its own.
    pub reason: Option<StateReason>,
}

pub(super) fn cell(placements: &[Option<Placement<'_>>]) -> OverviewCell {
    let present = placements.iter().flatten();
    // One silent cluster would otherwise mark every service of its stage.
    let Some(worst) = present.clone().min_by_key(|it| (it.state == ReleaseState::Silent, it.state))
    else {
        return OverviewCell::default();
    };
    let release = present
        .clone()
        .filter_map(|it| Some((&it.target?.0.id, it.target?.0)))
        .collect::<BTreeMap<_, _>>()
        .into_values()
        .min_by_key(|it| it.state());
    let (state, reason) = release
        .map_or_else(|| (worst.state, worst.reason()), |it| (it.state(), Some(release_reason(it))));
    let version = release
        .map(|it| it.version.as_str())
        .or_else(|| most_common(present.clone().filter_map(Placement::version)));
    let id = release.map(|it| it.id.as_str()).or_else(|| {
        present.clone().filter(|it| it.version() == version).filter_map(Placement::release).max()
    });
    let other = present.filter(|it| match it.state {
        ReleaseState::Done => release.is_none() && it.version() != version,
        other => other != state && other <= ReleaseState::Silent,
    });
    let also = other.min_by_key(|it| it.state).map(|it| OtherCluster {
        cluster: it.cluster.to_owned(),
        state: it.state,
        label: it.reason().map_or_else(
            || format!("runs {}", it.version().unwrap_or("another version")),
            |reason| reason.label,
        ),
    });
    let letters = placements.iter().map(|place| match place.as_ref().map(|it| it.state) {
        None => "-",
        Some(ReleaseState::Done) => ".",
        Some(state) => &state.name()[..1],
    });
    let (label, since) = reason.map(|reason| (reason.label, reason.since)).unzip();
    OverviewCell {
        version: version.map(str::to_owned),
        from: release.and_then(|it| earlier_version(&it.targets)).map(str::to_owned),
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

impl Placement<'_> {
    fn version(&self) -> Option<&str> {
        self.live.version().or_else(|| {
            let (release, target) = self.target?;
            if target.observed.receipt.is_some() {
                Some(destination(&release.version, target))
            } else {
                target.from_version.as_deref()
            }
        })
    }

    fn release(&self) -> Option<&str> {
        let written_by = self.live.rollout.and_then(|it| it.common().metadata.release.as_deref());
        self.target.map(|(release, _)| release.id.as_str()).or(written_by)
    }

    fn reason(&self) -> Option<StateReason> {
        self.target
            .map(|(release, target)| target_reason(release, target))
            .or_else(|| self.reason.clone())
    }

    pub(super) fn view(&self, service: &str, stage: &str) -> WorkloadView {
        let reason = self.reason();
        let (kind, namespace, (replicas, ready)) = match self.target {
            Some((release, it)) => (
                release.details.kind,
                it.setup.namespace.clone(),
                (it.observed.replicas, it.observed.ready),
            ),
            None => (
                self.live.kind,
                self.cache.map(|it| it.namespace.clone()).unwrap_or_default(),
                (self.live.replicas().unwrap_or(0), self.live.ready()),
            ),
        };
        WorkloadView {
            service: service.to_owned(),
            stage: stage.to_owned(),
            cluster: self.cluster.to_owned(),
            kind: ObjectKind::workload(kind).to_string(),
            namespace,
            name: workload_name(service, stage),
            version: self.version().map(str::to_owned),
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
