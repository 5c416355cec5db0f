//! What runs where: the overview and the list of workloads.

mod catalog;
mod cell;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bedrock::workload_name;

use super::narrow;
use super::ownership::{Ownership, running};
use super::present::Workload;
use super::view::{Viewer, needs_person};
use crate::Claim;
use crate::live::FleetCache;
use crate::model::{
    AccessRole, ListQuery, Listing, Overview, OverviewCounts, OverviewRow, ReleaseState,
    ServiceView, Show, StageView, TroubledService, WorkloadView, passes,
};
use crate::record::ReleaseRecord;
use cell::{Placement, cell, troubles};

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
        let is_here = |it: &&Arc<ReleaseRecord>| it.service == service && it.stage == stage.name;
        let abandoned: BTreeMap<_, _> = (self.catalog.cancelled.values().filter(is_here))
            .flat_map(|release| release.abandoned().map(|it| (&it.cluster, (&**release, it))))
            .collect();
        let targets: BTreeMap<_, _> = (self.catalog.active.values().filter(is_here))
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
            let live = cache.and_then(|cache| ownership.visible(site, cache.workloads(&name)));
            let is_expected = || {
                named.is_some_and(|it| it.contains(cluster)) || ownership.claim(cluster).is_some()
            };
            if target.is_none() && live.is_none() && (cache?.is_listed() || !is_expected()) {
                return None;
            }
            let (live, last) = (live.unwrap_or_default(), abandoned.get(cluster).copied());
            let (fleet, timings, now) =
                (self.fleet, &self.viewer.settings.timings, self.viewer.now);
            let workload = cache.map(|cache| Workload {
                fleet,
                cluster,
                cache,
                name: &name,
                live,
                last,
                timings,
                now,
            });
            let present = match target.map(|(_, it)| it.state()) {
                None => workload?.present(),
                // Nobody looks at a release that is held.
                Some(ReleaseState::Held) => workload.and_then(Workload::outage),
                Some(_) => None,
            };
            Some(Placement::new(cluster, cache, live, target, last, present))
        };
        stage.clusters.iter().map(place).collect()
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

    /// A service's row if it passes the filters, and its troubles whether it does or not.
    /// `searched` are the clusters whose names match the search.
    fn row(
        self,
        name: &str,
        stages: &'a [StageView],
        searched: &BTreeSet<&str>,
    ) -> (Option<OverviewRow>, Vec<TroubledService>) {
        let (query, is_narrowed) = (self.query, !self.query.cluster.is_empty());
        let (mut cells, mut troubled) = (Vec::new(), Vec::new());
        let (mut is_shown, mut is_found) = (false, query.matches_text(name));
        for stage in stages {
            let may_view = self.viewer.may_view(name, &stage.name);
            let mut places = if may_view { self.placements(name, stage) } else { Vec::new() };
            troubled.extend(troubles(name, stage, &places, &query.cluster));
            if is_narrowed {
                let mut clusters = stage.clusters.iter();
                places.retain(|_| clusters.next().is_some_and(|it| passes(&query.cluster, it)));
            }
            let cell = cell(&places, is_narrowed);
            is_shown |= self.shows(name, &stage.name) && (!is_narrowed || cell.state.is_some());
            is_found = is_found
                || cell.version.iter().chain(&cell.beside).any(|it| query.matches_text(it))
                || places.iter().flatten().any(|it| searched.contains(it.cluster));
            cells.push(cell);
        }
        ((is_shown && is_found).then(|| OverviewRow { name: name.to_owned(), cells }), troubled)
    }

    /// The ids of the releases that need a person, whether they are over or not.
    pub fn urgent_releases(self) -> BTreeSet<String> {
        let (stages, Viewer { settings, now, .. }) = (self.columns(), self.viewer);
        let unfinished = self.unfinished().filter(|it| needs_person(it, settings, now));
        let services = self.service_names().filter(|it| passes(&self.query.service, *it));
        let troubled = services.flat_map(|name| self.row(name, &stages, &BTreeSet::new()).1);
        unfinished.map(|it| it.id.clone()).chain(troubled.filter_map(|it| it.release)).collect()
    }

    pub fn overview(self) -> OverviewDraft {
        let (stages, mut services, mut troubled) = (self.columns(), Vec::new(), Vec::new());
        let clusters = stages.iter().flat_map(|it| &it.clusters).map(String::as_str);
        let searched = clusters.filter(|it| self.query.q.is_some() && self.query.matches_text(it));
        let searched = searched.collect();
        for name in self.service_names() {
            let (row, troubles) = self.row(name, &stages, &searched);
            services.extend(row);
            troubled.extend(troubles);
        }
        let Viewer { settings, now, .. } = self.viewer;
        let shows = |service: &str, stage: &str| {
            self.shows(service, stage) && services.iter().any(|row| row.name == service)
        };
        let is_chosen = |cluster: &String| passes(&self.query.cluster, cluster);
        let (mut troubled, hidden_services): (Vec<_>, Vec<_>) = troubled
            .into_iter()
            .partition(|it| shows(&it.service, &it.stage) && it.clusters.iter().any(is_chosen));
        troubled.sort_by_key(|it| (it.state, !it.production));
        let (mut urgent, hidden): (Vec<_>, Vec<_>) = self
            .unfinished()
            .filter(|it| self.viewer.may_view(&it.service, &it.stage))
            .filter(|it| needs_person(it, settings, now))
            .partition(|it| {
                shows(&it.service, &it.stage) && it.unfinished().any(|it| is_chosen(&it.cluster))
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
            needs_you: narrow(urgent.len() + troubled.len()),
            hidden: narrow(hidden.len() + hidden_services.len()),
            ..OverviewCounts::default()
        };
        let needs_you =
            urgent.iter().take(MAX_NEEDS_YOU).map(|it| self.viewer.summary(it)).collect();
        let names =
            urgent.iter().map(|it| &it.service).chain(troubled.iter().map(|it| &it.service));
        let needs_person = names.cloned().collect();
        troubled.truncate(MAX_NEEDS_YOU);
        let overview =
            Overview { needs_you, troubled, counts, stages, services, next_page_token: None };
        OverviewDraft { overview, needs_person }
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
        let Overview { needs_you, troubled, mut counts, mut stages, mut services, .. } =
            self.overview;
        for stage in &mut stages {
            stage.clusters.retain(|cluster| passes(&query.cluster, cluster));
        }
        let is_shown =
            |stage: &StageView| passes(&query.stage, &stage.name) && !stage.clusters.is_empty();
        for row in &mut services {
            let mut previous = None;
            for cell in &mut row.cells {
                let Some(version) = cell.version.clone() else { continue };
                let position = order.get(&(row.name.clone(), version));
                cell.behind = position.is_some() && previous > position;
                previous = position;
            }
            let mut stages = stages.iter();
            row.cells.retain(|_| stages.next().is_some_and(is_shown));
        }
        stages.retain(is_shown);
        let is = |row: &OverviewRow, show| {
            row.cells.iter().any(|cell| match show {
                Show::NeedsYou => self.needs_person.contains(&row.name),
                Show::Failing => cell.is_failing(),
                Show::Moving => cell.clusters.contains('r'),
                Show::Held => cell.clusters.contains('h'),
                Show::Silent => cell.clusters.contains('s'),
                Show::Behind => cell.behind,
            })
        };
        [counts.failing, counts.moving, counts.held, counts.silent, counts.behind] =
            [Show::Failing, Show::Moving, Show::Held, Show::Silent, Show::Behind]
                .map(|show| narrow(services.iter().filter(|row| is(row, show)).count()));
        services
            .retain(|row| query.show.is_empty() || query.show.iter().any(|show| is(row, *show)));
        let page = query.page_of(services, |row| {
            let worst =
                row.cells.iter().filter_map(|cell| cell.state).min().unwrap_or(ReleaseState::Done);
            let [failing, urgent] =
                [Show::Failing, Show::NeedsYou].map(|it| u8::from(!is(row, it)));
            format!("{failing}{urgent}{}{}", worst as u8, row.name)
        });
        Overview {
            needs_you,
            troubled,
            counts,
            stages,
            services: page.items,
            next_page_token: page.next_page_token,
        }
    }
}
