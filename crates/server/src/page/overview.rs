//! The overview: what needs a person, and what runs where.

use askama::Template;
use axum::response::Response;
use release::live::kubectl;
use release::model::{
    ClusterView, ListQuery, Listing, Overview, OverviewCell, OverviewRow, ReleaseState,
    ReleaseView, RolloutList, RolloutQuery, RolloutRow, Show, StageView, TroubledService,
    WorkloadView,
};
use view::Activity;

use super::fields::{FormFields, PageUrl, Tab};
use super::frame::{Frame, render};
use super::freezes::FreezeBands;
use super::prelude::*;
use super::text::{self, FEW_CLUSTERS, Figure};
use crate::Problem;
use crate::http::Filters;

#[derive(Template)]
#[template(path = "overview.html")]
struct OverviewScreen {
    frame: Frame,
    bands: FreezeBands,
    overview: Overview,
    /// Those that need a person, and belong to no release.
    rollouts: RolloutList,
    /// The clusters of the open cell.
    opened: Listing<WorkloadView>,
    /// The latest releases, when one service is shown.
    history: Vec<ReleaseView>,
    /// When one cluster is shown.
    cluster: Option<ClusterView>,
}

pub(super) async fn show(
    frame: Frame,
    Filters(query): Filters<ListQuery>,
) -> Result<Response, Problem> {
    let (releases, caller) = (frame.releases(), &frame.caller);
    let overview = releases.overview(caller, &query).await?;
    let bands = FreezeBands::matching(&frame, &query).await?;
    let rollouts = urgent_rollouts(&frame, &query).await?;
    let mut opened = Listing { items: Vec::new(), next_page_token: None };
    if let Some((service, stage)) = open_cell(&frame) {
        let (service, stage) = (vec![service.to_owned()], vec![stage.to_owned()]);
        let cluster = query.cluster.clone();
        let cell = ListQuery { service, stage, cluster, limit: Some(200), ..ListQuery::default() };
        opened = releases.workloads(caller, &cell).await?;
        opened.items.sort_by_key(WorkloadView::drawn_state);
    }
    let mut cluster = None;
    if query.cluster.len() == 1 {
        let named = ListQuery { cluster: query.cluster.clone(), ..ListQuery::default() };
        cluster = releases.clusters(caller, &named).await?.items.pop();
    }
    let mut history = Vec::new();
    if query.service.len() == 1 {
        let ListQuery { service, cluster, .. } = query;
        let latest = ListQuery { service, cluster, limit: Some(20), ..ListQuery::default() };
        history = releases.releases(caller, &latest).await?.items;
    }
    render(&OverviewScreen { frame, bands, overview, rollouts, opened, history, cluster })
}

async fn urgent_rollouts(frame: &Frame, filter: &ListQuery) -> Result<RolloutList, Problem> {
    let query = RolloutQuery {
        q: filter.q.clone(),
        cluster: filter.cluster.clone(),
        needs_you: true,
        limit: Some(10),
        ..RolloutQuery::default()
    };
    let rollouts = frame.releases().rollouts().await?.among_releases();
    let mut list = rollouts.list(&frame.caller, &query)?;
    // They have no service and no stage.
    if !filter.service.is_empty() || !filter.stage.is_empty() {
        list.items.clear();
        list.counts.needs_you_hidden += std::mem::take(&mut list.counts.needs_you);
    }
    Ok(list)
}

/// Service and stage, from `?open=SERVICE.STAGE`.
fn open_cell(frame: &Frame) -> Option<(&str, &str)> {
    frame.url.query.get("open").rsplit_once('.')
}

impl OverviewScreen {
    /// How many things need a person, of those that pass the filter.
    fn needs_count(&self) -> u32 {
        self.overview.counts.needs_you + self.rollouts.counts.needs_you
    }

    /// How many more the filter hides.
    fn hidden_count(&self) -> u32 {
        self.overview.counts.hidden + self.rollouts.counts.needs_you_hidden
    }

    fn title_count(&self) -> u32 {
        self.needs_count() + self.hidden_count()
    }

    /// Whether there is nothing at all to show.
    fn is_blank(&self) -> bool {
        self.has_no_releases() && self.rollouts.counts.all == 0
    }

    fn has_no_releases(&self) -> bool {
        self.overview.services.is_empty() && self.filter_in_words().is_empty()
    }

    /// The rollouts that are broken, which go before all releases, or those that only wait.
    fn urgent_rollouts(&self, broken: bool) -> Vec<&RolloutRow> {
        let all = self.rollouts.items.iter();
        all.filter(|it| matches!(it.activity, Activity::Stuck | Activity::Unready) == broken)
            .collect()
    }

    /// How many rollouts need a person besides those that are listed.
    fn more_rollouts(&self) -> usize {
        (self.rollouts.counts.needs_you as usize).saturating_sub(self.rollouts.items.len())
    }

    fn tabs(&self) -> Vec<Tab> {
        let (url, counts) = (&self.frame.url, &self.overview.counts);
        let tab = |label, show: Show, count| url.tab(label, "show", show.name(), Some(count));
        let mut tabs = vec![
            url.tab("All", "show", "", None),
            tab("Failing", Show::Failing, counts.failing),
            tab("Moving", Show::Moving, counts.moving),
            tab("Held", Show::Held, counts.held),
            tab("Silent", Show::Silent, counts.silent),
            tab("Behind", Show::Behind, counts.behind),
        ];
        if counts.needs_you as usize > self.overview.needs_you.len() + self.overview.troubled.len()
        {
            tabs.insert(1, tab("Needs you", Show::NeedsYou, counts.needs_you));
        }
        tabs
    }

    fn filter_in_words(&self) -> String {
        let values = ["q", "service", "stage", "cluster", "show"]
            .map(|name| self.frame.url.query.filled(name));
        values.iter().flatten().map(|value| format!("“{value}”")).collect::<Vec<_>>().join(" and ")
    }

    fn first_command(&self) -> String {
        let flags =
            FormFields::default().and("--stage", ["dev"]).and("--image", ["NAME=REFERENCE"]);
        self.frame.command(&["launch", "-f", "bedrock.yaml"], flags)
    }

    /// The services that are broken, which go before all releases, or the others.
    fn troubled(&self, broken: bool) -> Vec<&TroubledService> {
        let all = self.overview.troubled.iter();
        all.filter(|it| (it.state != ReleaseState::Paused) == broken).collect()
    }

    /// Where its Pods are.
    fn trouble_url(&self, trouble: &TroubledService) -> PageUrl {
        let TroubledService { service, stage, release, .. } = trouble;
        let query = FormFields::default();
        match release {
            Some(id) => PageUrl { path: format!("/releases/{id}"), query },
            None => {
                let query =
                    query.and("service", [service]).and("open", [format!("{service}.{stage}")]);
                PageUrl { path: "/".to_owned(), query }
            }
        }
    }

    fn cluster_names(&self) -> Vec<String> {
        self.frame.releases().fleet().caches().keys().cloned().collect()
    }

    fn pods_command(&self, cluster: &ClusterView) -> String {
        let caches = self.frame.releases().fleet().caches();
        let context = caches.get(&cluster.name).map_or(&cluster.name, |cache| &cache.context);
        kubectl(context, &cluster.namespace, ["get", "pods"])
    }

    fn has_open_cell(&self, row: &OverviewRow) -> bool {
        open_cell(&self.frame).is_some_and(|(service, _)| service == row.name)
    }

    fn is_open(&self, row: &OverviewRow, stage: &StageView) -> bool {
        open_cell(&self.frame) == Some((&row.name, &stage.name))
    }

    /// The address that opens a cell, or closes it.
    fn toggle(&self, row: &OverviewRow, stage: &StageView) -> String {
        let url = &self.frame.url;
        let cell = format!("{}.{}", row.name, stage.name);
        let toggled = url.with("open", if self.is_open(row, stage) { "" } else { &cell });
        format!("{}#service-{}", toggled.with("pageToken", url.query.get("pageToken")), row.name)
    }
}

/// How the overview draws a workload.
trait WorkloadStyle {
    fn drawn_state(&self) -> ReleaseState;
}

impl WorkloadStyle for WorkloadView {
    fn drawn_state(&self) -> ReleaseState {
        self.reason.as_ref().map_or(self.state, |reason| self.state.given(reason))
    }
}

/// How the overview draws a cell.
trait CellStyle {
    fn unsettled(&self) -> Option<ReleaseState>;
    /// A class for each cluster; of many, for the worst few.
    fn pips(&self) -> Vec<&'static str>;
    /// How many of its clusters have no pip.
    fn more(&self) -> usize;
}

impl CellStyle for OverviewCell {
    fn unsettled(&self) -> Option<ReleaseState> {
        match self.state? {
            ReleaseState::Done => None,
            ReleaseState::Running if self.is_failing() => Some(ReleaseState::Blocked),
            state => Some(state),
        }
    }

    fn more(&self) -> usize {
        self.clusters.chars().filter(|letter| *letter != '-').skip(FEW_CLUSTERS).count()
    }

    fn pips(&self) -> Vec<&'static str> {
        let state = |letter| match letter {
            '.' => Some(ReleaseState::Done),
            _ => ReleaseState::ALL.iter().copied().find(|state| state.name().starts_with(letter)),
        };
        let mut states: Vec<_> = self.clusters.chars().map(state).collect();
        if states.len() > FEW_CLUSTERS {
            states.retain(Option::is_some);
            states.sort();
            states.truncate(FEW_CLUSTERS);
        }
        let class = |state| match state {
            None => "none",
            Some(ReleaseState::Done) => "",
            Some(state) => state.class(),
        };
        states.into_iter().map(class).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_failed_cluster_of_200_keeps_its_pip() {
        let pips = |clusters| OverviewCell { clusters, ..OverviewCell::default() }.pips();
        assert_eq!(pips(".-b".to_owned()), ["", "none", "s-blocked"]);
        assert_eq!(pips(".-".repeat(99) + "rf"), ["s-failed", "s-runs", "", "", "", ""]);
        let more = |clusters| OverviewCell { clusters, ..OverviewCell::default() }.more();
        assert_eq!([".".repeat(15), ".-".repeat(6)].map(more), [9, 0]);
    }
}
