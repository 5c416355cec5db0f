//! The screen of one release.

use std::collections::BTreeSet;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use release::ErrorCode;
use release::links::LinkSubject;
use release::model::{
    ListQuery, Listing, PresentState, ReasonCode, ReleaseEvent, ReleaseState, ReleaseVerb,
    ReleaseView, TargetView,
};

use super::buttons::VerbButton;
use super::checks::{self, ReleaseChecks};
use super::fields::{FormFields, PageUrl};
use super::frame::{Frame, render};
use super::freezes::FreezeBands;
use super::pods::PodSection;
use super::prelude::*;
use super::text::{self, FEW_CLUSTERS, Figure};
use crate::Problem;

/// How many troubled clusters are listed before the rest is summed up.
const MOST_TROUBLED: usize = 12;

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
    // Where the release has ended, a cluster's row is about the present.
    for target in &mut release.targets {
        if let Some(PresentState { state, mut reason, .. }) = target.present.take() {
            if state == ReleaseState::Silent {
                reason.label = format!("{}, {}", target.reason.caption(), reason.label);
            }
            (target.state, target.since, target.reason) = (state, reason.since, reason);
        }
    }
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
    let reports = super::pod::reports_of(caller, &release, &cluster);
    let pods = PodSection::new(grid, &frame.url, frame.describe_pod(selected)).map(|pods| {
        PodSection { cluster: cluster.clone(), reports, ..pods }.with_links(|pod| {
            releases.settings().links_for(LinkSubject {
                cluster: &cluster,
                namespace: &selected.namespace,
                workload: &selected.name,
                pod: Some(pod),
                service: Some(&release.service),
                stage: Some(&release.stage),
                version: Some(&release.version),
            })
        })
    });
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

    fn has_many(&self) -> bool {
        self.release.targets.len() > FEW_CLUSTERS
    }

    fn troubled(&self) -> &[TargetView] {
        let targets = &self.release.targets;
        &targets[..targets.partition_point(TargetView::is_troubled)]
    }

    /// The clusters that have a row, or those that don't.
    fn clusters(&self, listed: bool) -> Vec<&TargetView> {
        let rows = match self.frame.url.query.get("all") {
            "clusters" => usize::MAX,
            _ => self.troubled().len().clamp(FEW_CLUSTERS, MOST_TROUBLED),
        };
        let all = self.release.targets.iter().enumerate();
        all.filter(|(index, it)| (*index < rows || it.cluster == self.selected.cluster) == listed)
            .map(|(_, target)| target)
            .collect()
    }

    fn cluster_names(&self) -> BTreeSet<&str> {
        self.release.targets.iter().map(|it| it.cluster.as_str()).collect()
    }

    /// The launch that a release which is over may still need, as a button.
    fn next_launch(&self) -> Option<(String, PageUrl)> {
        let Self { release, frame, .. } = self;
        let code = release.aftermath()?.reason.code;
        frame.caller.permissions.may_release(&release.service, Some(&release.stage)).ok()?;
        let place =
            FormFields::default().and("service", [&release.service]).and("stage", [&release.stage]);
        let (label, query) = if code == ReasonCode::TwoVersions {
            let mixed = release.targets.iter().filter(|it| it.reason.code == code);
            let phases =
                release.phases.iter().map(|it| it.percent).filter(|it| *it >= release.phase);
            let query = place
                .and("version", [&release.version])
                .and("phases", [Vec::from_iter(phases.map(|it| it.to_string())).join(",")])
                .and("clusters", mixed.map(|it| &it.cluster));
            (format!("Finish {}…", release.version), query)
        } else {
            ("Launch another version…".to_owned(), place)
        };
        Some((label, PageUrl { path: "/launch".to_owned(), query }))
    }

    fn unlisted(&self) -> Option<String> {
        let rest = self.clusters(false);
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
