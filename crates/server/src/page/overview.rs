//! The overview: what needs a person, and what runs where.

use askama::Template;
use axum::response::Response;
use release::model::{
    ListQuery, Listing, Overview, OverviewCell, OverviewRow, ReleaseState, ReleaseView, Show,
    StageView, WorkloadView,
};

use super::fields::{FormFields, Tab};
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
    /// The clusters of the open cell.
    opened: Listing<WorkloadView>,
    /// The latest releases, when one service is shown.
    history: Vec<ReleaseView>,
}

pub(super) async fn show(
    frame: Frame,
    Filters(query): Filters<ListQuery>,
) -> Result<Response, Problem> {
    let (releases, caller) = (frame.releases(), &frame.caller);
    let overview = releases.overview(caller, &query).await?;
    let bands = FreezeBands::matching(&frame, &query).await?;
    let mut opened = Listing { items: Vec::new(), next_page_token: None };
    if let Some((service, stage)) = open_cell(&frame) {
        let (service, stage) = (vec![service.to_owned()], vec![stage.to_owned()]);
        let cell = ListQuery { service, stage, limit: Some(200), ..ListQuery::default() };
        opened = releases.workloads(caller, &cell).await?;
        opened.items.sort_by_key(|workload| workload.state);
    }
    let mut history = Vec::new();
    if query.service.len() == 1 {
        let latest = ListQuery { service: query.service, limit: Some(20), ..ListQuery::default() };
        history = releases.releases(caller, &latest).await?.items;
    }
    render(&OverviewScreen { frame, bands, overview, opened, history })
}

/// Service and stage, from `?open=SERVICE.STAGE`.
fn open_cell(frame: &Frame) -> Option<(&str, &str)> {
    frame.url.query.get("open").rsplit_once('.')
}

impl OverviewScreen {
    /// How many things need a person, of those that pass the filter.
    fn needs_count(&self) -> u32 {
        self.overview.counts.needs_you
    }

    /// How many more the filter hides.
    fn hidden_count(&self) -> u32 {
        self.overview.counts.hidden
    }

    fn title_count(&self) -> u32 {
        self.needs_count() + self.hidden_count()
    }

    /// Whether there is nothing at all to show.
    fn is_blank(&self) -> bool {
        self.overview.services.is_empty() && self.filter_in_words().is_empty()
    }

    fn tabs(&self) -> Vec<Tab> {
        let (url, counts) = (&self.frame.url, &self.overview.counts);
        let tab = |label, show: Show, count| url.tab(label, "show", show.name(), Some(count));
        let mut tabs = vec![
            url.tab("All", "show", "", None),
            tab("Moving", Show::Moving, counts.moving),
            tab("Held", Show::Held, counts.held),
            tab("Silent", Show::Silent, counts.silent),
            tab("Behind", Show::Behind, counts.behind),
        ];
        if counts.needs_you as usize > self.overview.needs_you.len() {
            tabs.insert(1, tab("Needs you", Show::NeedsYou, counts.needs_you));
        }
        tabs
    }

    fn filter_in_words(&self) -> String {
        let values =
            ["q", "service", "stage", "show"].map(|name| self.frame.url.query.filled(name));
        values.iter().flatten().map(|value| format!("“{value}”")).collect::<Vec<_>>().join(" and ")
    }

    fn first_command(&self) -> String {
        let flags =
            FormFields::default().and("--stage", ["dev"]).and("--image", ["NAME=REFERENCE"]);
        self.frame.command(&["launch", "-f", "bedrock.yaml"], flags)
    }

    /// The same mark as in "Needs you", if the cell's release is there.
    fn cell_class(&self, cell: &OverviewCell) -> Option<&'static str> {
        let urgent =
            self.overview.needs_you.iter().find(|it| cell.release.as_ref() == Some(&it.id));
        cell.unsettled().map(|state| urgent.map_or(state, |it| state.given(&it.reason)).class())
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
    fn class(&self) -> &'static str;
}

impl WorkloadStyle for WorkloadView {
    fn class(&self) -> &'static str {
        self.reason.as_ref().map_or(self.state, |reason| self.state.given(reason)).class()
    }
}

/// How the overview draws a cell.
trait CellStyle {
    fn unsettled(&self) -> Option<ReleaseState>;
    /// A class for each cluster; of many, for the worst few.
    fn pips(&self) -> Vec<&'static str>;
}

impl CellStyle for OverviewCell {
    fn unsettled(&self) -> Option<ReleaseState> {
        self.state.filter(|state| *state != ReleaseState::Done)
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
    }
}
