//! What runs where: the overview and the list of workloads.

mod catalog;
mod cell;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bedrock::workload_name;

use super::ownership::{Ownership, running};
use super::reasons::ReasonScope;
use super::view::{Viewer, needs_person};
use super::{narrow, status};
use crate::Claim;
use crate::live::{AnyRollout, FleetCache, NamespaceCache, WorkloadObjects};
use crate::model::{
    AccessRole, ListQuery, Listing, Overview, OverviewCell, OverviewCounts, OverviewRow,
    ReasonCode, ReleaseState, ServiceView, Show, StageView, StateReason, WorkloadView, passes,
};
use crate::record::{ClusterReport, ReleaseRecord};
use cell::{Placement, cell};

pub use catalog::Catalog;

const MAX_NEEDS_YOU: usize = 20;

/// Answers one query from the catalog and the caches.
#[derive(Clone, Copy)]
pub struct Survey<'a> {
    pub catalog: &'a Catalog,
    pub fleet: &'a FleetCache,
    pub viewer: Viewer<'a>,
    pub query: &'a ListQuery,
}

/// An overview with all its rows, before versions are compared.
pub struct OverviewDraft {
    overview: Overview,
    needs_person: BTreeSet<String>,
}

impl<'a> Survey<'a> {
    fn shows(self, service: &str, stage: &str) -> bool {
        passes(&self.query.service, service)
            && passes(&self.query.stage, stage)
            && self.viewer.may_view(service, stage)
    }

    fn unfinished(self) -> impl Iterator<Item = &'a ReleaseRecord> {
        self.catalog.active.values().map(Arc::as_ref).filter(|release| release.outcome().is_none())
    }

    /// The workloads that a service still runs where its newest version doesn't name them.
    fn left_running(self, service: &'a str) -> impl Iterator<Item = &'a Claim> {
        let stages = self.catalog.services.get(service);
        self.catalog.owned_by(service).filter(move |claim| {
            let named = stages.and_then(|stages| stages.get(&claim.stage));
            !named.is_some_and(|it| it.contains(&claim.cluster))
                && running(claim, self.fleet).is_some()
        })
    }

    /// Each stage and cluster of a service: those that its newest version names, and then those
    /// where it still runs.
    fn places(self, service: &'a str) -> impl Iterator<Item = (&'a String, &'a String)> {
        let stages = self.catalog.services.get(service).into_iter().flat_map(|it| it.iter());
        let named = stages.flat_map(|(stage, all)| all.iter().map(move |it| (stage, it)));
        named.chain(self.left_running(service).map(|claim| (&claim.stage, &claim.cluster)))
    }

    /// The services that are not retired.
    fn service_names(self) -> impl Iterator<Item = &'a String> {
        self.catalog.services.keys().filter(move |&name| self.places(name).next().is_some())
    }

    fn ordered(self, stages: impl Iterator<Item = (&'a String, Vec<String>)>) -> Vec<StageView> {
        let settings = self.viewer.settings;
        let mut stages: Vec<_> = stages
            .map(|(name, clusters)| StageView {
                name: name.clone(),
                production: settings.is_production(name),
                clusters,
            })
            .collect();
        stages.sort_by_key(|stage| {
            settings.stages.iter().position(|it| it.name == stage.name).unwrap_or(usize::MAX)
        });
        stages
    }

    /// Every stage that the caller may see, with the clusters of all its services.
    fn columns(self) -> Vec<StageView> {
        let mut stages: BTreeMap<&String, BTreeSet<&String>> = BTreeMap::new();
        for service in self.catalog.services.keys() {
            for (stage, cluster) in self.places(service) {
                if self.viewer.may_view(service, stage) {
                    stages.entry(stage).or_default().insert(cluster);
                }
            }
        }
        for release in self.unfinished().filter(|it| self.viewer.may_view(&it.service, &it.stage)) {
            stages
                .entry(&release.stage)
                .or_default()
                .extend(release.targets.iter().map(|it| &it.cluster));
        }
        self.ordered(
            stages
                .into_iter()
                .map(|(name, clusters)| (name, clusters.into_iter().cloned().collect())),
        )
    }

    pub fn services(self) -> Listing<ServiceView> {
        let services = self.service_names().filter(|name| self.query.matches_text(name));
        let services = services.map(|name| {
            let mut stages: BTreeMap<_, Vec<_>> = BTreeMap::new();
            for (stage, cluster) in self.places(name).filter(|it| self.shows(name, it.0)) {
                stages.entry(stage).or_default().push(cluster.clone());
            }
            ServiceView { name: name.clone(), stages: self.ordered(stages.into_iter()) }
        });
        self.query.page_of(services.filter(|it| !it.stages.is_empty()), |it| it.name.clone())
    }

    /// The clusters of the stages that the query names.
    pub fn stage_clusters(self) -> BTreeSet<String> {
        self.columns()
            .into_iter()
            .filter(|it| passes(&self.query.stage, &it.name))
            .flat_map(|it| it.clusters)
            .collect()
    }

    /// One entry for each cluster of the stage; `None` where the service doesn't run.
    fn placements(self, service: &str, stage: &'a StageView) -> Vec<Option<Placement<'a>>> {
        let name = workload_name(service, &stage.name);
        let releases = self
            .catalog
            .active
            .values()
            .filter(|it| it.service == service && it.stage == stage.name);
        let targets: BTreeMap<_, _> = releases
            .flat_map(|release| release.unfinished().map(|it| (&it.cluster, (&**release, it))))
            .collect();
        let named = self.catalog.services.get(service).and_then(|stages| stages.get(&stage.name));
        let ownership = Ownership {
            service,
            stage: &stage.name,
            claims: self.catalog.claims_on(service, &stage.name),
            fleet: self.fleet,
            viewer: self.viewer,
            role: AccessRole::View,
        };
        let place = |cluster: &'a String| {
            if named.is_none() && ownership.is_retired(cluster) {
                return None;
            }
            let (site, target) = (ownership.site(cluster), targets.get(cluster).copied());
            let cache = site.cache(self.fleet);
            let live = cache.and_then(|cache| cache.find(&name));
            let live = live.filter(|_| ownership.reaches(site));
            let is_expected = || {
                named.is_some_and(|it| it.contains(cluster)) || ownership.claim(cluster).is_some()
            };
            let (state, reason) = match target {
                Some((_, target)) => (target.state(), None),
                None if live.is_some() || (!cache?.is_listed() && is_expected()) => {
                    self.outside_release(&name, cluster, cache?, live.unwrap_or_default())
                }
                None => return None,
            };
            Some(Placement {
                cluster,
                cache,
                live: live.unwrap_or_default(),
                target,
                state,
                reason,
            })
        };
        stage.clusters.iter().map(place).collect()
    }

    /// The state of a workload that no release is moving.
    fn outside_release(
        self,
        name: &str,
        cluster: &str,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
    ) -> (ReleaseState, Option<StateReason>) {
        let scope = || ReasonScope {
            service: None,
            cluster: cluster.to_owned(),
            context: self.fleet[cluster].context.clone(),
            namespace: cache.namespace.clone(),
            name: name.to_owned(),
            kind: live.kind,
            back_to: None,
        };
        if cache.silent || !cache.is_listed() {
            let reason = scope().silent(cache.last_answer, self.fleet[cluster].fault_of(cache));
            return (ReleaseState::Silent, Some(reason));
        }
        let busy = live.rollout.filter(|it| !it.is_idle()).map(AnyRollout::common);
        let Some(rollout) = busy else { return (ReleaseState::Done, None) };
        let goal = rollout.percent.map_or_else(|| "its step".to_owned(), |it| format!("{it}%"));
        let now = self.viewer.now;
        let (state, code, label) = match status::report(&scope(), live, rollout.percent, now) {
            ClusterReport::Failed(reason) => return (ReleaseState::Failed, Some(reason)),
            ClusterReport::Blocked(reason) => return (ReleaseState::Blocked, Some(reason)),
            ClusterReport::PodsInTrouble(reason) => return (ReleaseState::Running, Some(reason)),
            ClusterReport::Paused => {
                (ReleaseState::Paused, ReasonCode::Paused, format!("paused at {goal}"))
            }
            ClusterReport::Reached => {
                (ReleaseState::Waiting, ReasonCode::PhaseReached, format!("{goal} reached"))
            }
            ClusterReport::Moving => {
                (ReleaseState::Running, ReasonCode::Moving, format!("moving to {goal}"))
            }
        };
        let message = format!("{name} is {state} outside any unfinished release.");
        (
            state,
            Some(StateReason::new(code, label, rollout.metadata.changed.unwrap_or(now), message)),
        )
    }

    pub fn workloads(self) -> Listing<WorkloadView> {
        let (stages, mut all) = (self.columns(), Vec::new());
        for service in self.service_names().filter(|name| self.query.matches_text(name)) {
            for stage in stages.iter().filter(|stage| self.shows(service, &stage.name)) {
                let places = self.placements(service, stage).into_iter().flatten();
                let places = places.filter(|it| {
                    passes(&self.query.cluster, it.cluster) && passes(&self.query.state, &it.state)
                });
                all.extend(places.map(|place| (service, &stage.name, place)));
            }
        }
        let page = self
            .query
            .page_of(all, |(service, stage, place)| format!("{service},{stage},{}", place.cluster));
        Listing {
            items: page
                .items
                .iter()
                .map(|(service, stage, place)| place.view(service, stage))
                .collect(),
            next_page_token: page.next_page_token,
        }
    }

    pub fn overview(self) -> OverviewDraft {
        let (stages, mut services) = (self.columns(), Vec::new());
        for name in self.service_names() {
            if !stages.iter().any(|stage| self.shows(name, &stage.name)) {
                continue;
            }
            let cells: Vec<_> = stages
                .iter()
                .map(|stage| match self.viewer.may_view(name, &stage.name) {
                    true => cell(&self.placements(name, stage)),
                    false => OverviewCell::default(),
                })
                .collect();
            if cells
                .iter()
                .flat_map(|cell| &cell.version)
                .chain([name])
                .any(|text| self.query.matches_text(text))
            {
                services.push(OverviewRow { name: name.clone(), cells });
            }
        }
        let Viewer { settings, now, .. } = self.viewer;
        let (mut urgent, hidden): (Vec<_>, Vec<_>) = self
            .unfinished()
            .filter(|it| self.viewer.may_view(&it.service, &it.stage))
            .filter(|it| needs_person(it, settings, now))
            .partition(|it| {
                self.shows(&it.service, &it.stage)
                    && services.iter().any(|row| row.name == it.service)
            });
        urgent.sort_by_cached_key(|it| {
            // A running release only needs a person when it is stuck.
            let state = match it.state() {
                ReleaseState::Running => ReleaseState::Blocked,
                state => state,
            };
            (state, !settings.is_production(&it.stage))
        });
        let counts = OverviewCounts {
            all: narrow(services.len()),
            needs_you: narrow(urgent.len()),
            hidden: narrow(hidden.len()),
            ..OverviewCounts::default()
        };
        let needs_you =
            urgent.iter().take(MAX_NEEDS_YOU).map(|it| self.viewer.summary(it)).collect();
        OverviewDraft {
            overview: Overview { needs_you, counts, stages, services, next_page_token: None },
            needs_person: urgent.iter().map(|it| it.service.clone()).collect(),
        }
    }
}

impl OverviewDraft {
    /// The services and versions whose order decides who is behind.
    pub fn versions_to_compare(&self) -> Vec<(String, String)> {
        let mut pairs = Vec::new();
        for row in &self.overview.services {
            let versions: BTreeSet<_> = row.cells.iter().flat_map(|cell| &cell.version).collect();
            if versions.len() > 1 {
                pairs.extend(
                    versions.into_iter().map(|version| (row.name.clone(), version.clone())),
                );
            }
        }
        pairs
    }

    /// Marks what is behind, then filters, counts and pages.
    pub fn finish(self, order: &BTreeMap<(String, String), i64>, query: &ListQuery) -> Overview {
        let Overview { needs_you, mut counts, mut stages, mut services, .. } = self.overview;
        for row in &mut services {
            let mut previous = None;
            for cell in &mut row.cells {
                let Some(version) = cell.version.clone() else { continue };
                let position = order.get(&(row.name.clone(), version));
                cell.behind = position.is_some() && previous > position;
                previous = position;
            }
            let mut stages = stages.iter();
            row.cells
                .retain(|_| stages.next().is_some_and(|stage| passes(&query.stage, &stage.name)));
        }
        stages.retain(|stage| passes(&query.stage, &stage.name));
        let is = |row: &OverviewRow, show| {
            row.cells.iter().any(|cell| match show {
                Show::NeedsYou => self.needs_person.contains(&row.name),
                Show::Moving => cell.clusters.contains('r'),
                Show::Held => cell.clusters.contains('h'),
                Show::Silent => cell.clusters.contains('s'),
                Show::Behind => cell.behind,
            })
        };
        [counts.moving, counts.held, counts.silent, counts.behind] =
            [Show::Moving, Show::Held, Show::Silent, Show::Behind]
                .map(|show| narrow(services.iter().filter(|row| is(row, show)).count()));
        services
            .retain(|row| query.show.is_empty() || query.show.iter().any(|show| is(row, *show)));
        let page = query.page_of(services, |row| {
            let worst =
                row.cells.iter().filter_map(|cell| cell.state).min().unwrap_or(ReleaseState::Done);
            format!("{}{}{}", u8::from(!is(row, Show::NeedsYou)), worst as u8, row.name)
        });
        Overview {
            needs_you,
            counts,
            stages,
            services: page.items,
            next_page_token: page.next_page_token,
        }
    }
}
