//! The screen of one release.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use release::ErrorCode;
use release::model::{ListQuery, Listing, ReleaseEvent, ReleaseVerb, ReleaseView, TargetView};

use super::buttons::VerbButton;
use super::checks::{self, ReleaseChecks};
use super::fields::PageUrl;
use super::frame::{Frame, render};
use super::freezes::FreezeBands;
use super::pods::PodSection;
use super::prelude::*;
use super::text::{self, FEW_CLUSTERS, Figure};
use crate::Problem;

#[derive(Template)]
#[template(path = "release.html")]
struct ReleaseScreen<'a> {
    frame: Frame,
    bands: FreezeBands,
    /// With the troubled clusters first.
    release: &'a ReleaseView,
    buttons: Vec<VerbButton>,
    /// The cluster whose Pods are shown.
    selected: &'a TargetView,
    pods: Option<PodSection>,
    events: Listing<ReleaseEvent>,
}

pub(super) async fn show(frame: Frame, Path(id): Path<String>) -> Result<Response, Problem> {
    let (releases, caller, query) = (frame.releases(), &frame.caller, &frame.url.query);
    let mut release = releases.release(caller, &id).await?;
    // Unless there is trouble, the grid stays with one cluster while the rows change places.
    let worst = release.targets.iter().filter(|it| it.is_troubled()).min_by_key(|it| it.state);
    let default = worst.or(release.targets.first()).map(|target| target.cluster.clone());
    let cluster = query.filled("cluster").or(default).unwrap_or_default();
    release.targets.sort_by_key(TargetView::drawn_state);
    let selected = release.targets.iter().find(|it| it.cluster == cluster);
    let selected = selected.ok_or_else(|| {
        Problem::new(ErrorCode::NotFound, format!("This release has no cluster {cluster:?}."))
    })?;
    let grid = releases.pods(caller, &id, &selected.cluster, true).await?;
    let pods = PodSection::new(grid, &frame.url, frame.describe_pod(selected));
    let events = ListQuery {
        release: vec![id],
        limit: Some(if query.get("all") == "events" { 200 } else { 10 }),
        page_token: query.filled("pageToken"),
        ..ListQuery::default()
    };
    let events = releases.events(caller, &events).await?;
    let buttons = release.buttons();
    let bands = match release.outcome {
        None => FreezeBands::of(&frame, &release.service, &release.stage).await?,
        Some(_) => FreezeBands::default(),
    };
    render(&ReleaseScreen { frame, bands, release: &release, buttons, selected, pods, events })
}

impl ReleaseScreen<'_> {
    /// Why buttons are off.
    fn refusals(&self) -> String {
        let mut refusals: Vec<_> =
            self.buttons.iter().filter_map(|it| it.refusal.as_deref()).collect();
        refusals.dedup();
        refusals.join(" ")
    }

    fn checks(&self) -> ReleaseChecks<'_> {
        ReleaseChecks::new(self.release, &self.frame.url)
    }

    fn any_goes_back(&self) -> bool {
        self.release.targets.iter().any(TargetView::goes_back)
    }

    fn namespaces_differ(&self) -> bool {
        self.release.targets.iter().any(|it| it.namespace != self.selected.namespace)
    }

    fn listed(&self) -> &[TargetView] {
        let targets = &self.release.targets;
        if self.frame.url.query.get("all") == "clusters" {
            return targets;
        }
        let troubled = targets.partition_point(TargetView::is_troubled);
        &targets[..troubled.max(FEW_CLUSTERS).min(targets.len())]
    }

    fn unlisted(&self) -> Option<String> {
        let rest = &self.release.targets[self.listed().len()..];
        let caption = rest.first()?.reason.caption();
        Some(if rest.iter().all(|target| target.reason.caption() == caption) {
            format!("{} more: {caption}", rest.len())
        } else {
            format!("{} more", rest.len())
        })
    }

    /// The ways to take a troubled cluster out, so that the others can go on.
    fn cluster_verbs(&self) -> Vec<(&'static str, PageUrl)> {
        let Self { release, selected, .. } = self;
        let applies = release.targets.len() > 1 && selected.is_troubled();
        [("roll back", ReleaseVerb::Rollback), ("cancel", ReleaseVerb::Cancel)]
            .into_iter()
            .filter(|(_, verb)| applies && release.allowed(*verb).is_some())
            .map(|(words, verb)| {
                // This cluster may have run another version than most.
                let to = selected.from.as_deref().filter(|_| verb == ReleaseVerb::Rollback);
                let url = release.verb_url(verb).with("toVersion", to.unwrap_or_default());
                (words, url.with("clusters", &selected.cluster))
            })
            .collect()
    }
}
