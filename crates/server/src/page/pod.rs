//! The screen of one Pod: its Events and the end of its log, read when it is opened.

use askama::Template;
use axum::response::Response;
use release::model::{ContainerLog, PodQuery, PodReport, ReleaseView, RolloutKey};
use release::{Caller, LogScope};
use serde::Deserialize;

use super::frame::{Frame, render};
use super::prelude::*;
use super::site::Site;
use super::text::Figure;
use crate::Problem;
use crate::http::{Filters, Segments};

#[derive(Template)]
#[template(path = "pod.html")]
struct PodScreen<S: Site> {
    frame: Frame<S>,
    pod: PodReport,
    /// The release or rollout that it belongs to.
    parent_name: String,
    parent_path: String,
}

#[derive(Deserialize)]
pub(super) struct RolloutPod {
    #[serde(flatten)]
    key: RolloutKey,
    pod: String,
}

pub(super) async fn of_rollout<S: Site>(
    frame: Frame<S>,
    Segments(RolloutPod { key, pod }): Segments<RolloutPod>,
    Filters(query): Filters<PodQuery>,
) -> Result<Response, Problem> {
    let pod = frame.server.rollouts().await?.pod(&frame.caller, &key, &pod, &query).await?;
    let parent_path = crate::rollouts::path(&key);
    render(&PodScreen { frame, pod, parent_name: key.name, parent_path })
}

pub(super) async fn of_release(
    frame: Frame,
    Segments((id, cluster, pod)): Segments<(String, String, String)>,
    Filters(query): Filters<PodQuery>,
) -> Result<Response, Problem> {
    let (releases, caller) = (frame.releases(), &frame.caller);
    let pod = releases.release_pod(caller, &id, &cluster, &pod, &query).await?;
    let release = releases.release(caller, &id).await?;
    let parent_name = format!("{} {} in {}", release.service, release.version, release.stage);
    render(&PodScreen { frame, pod, parent_name, parent_path: release.path() })
}

/// The address of the Pods of a release in a cluster, if the caller may read their logs.
pub(super) fn reports_of(caller: &Caller, release: &ReleaseView, cluster: &str) -> Option<String> {
    let scope = LogScope::Service { service: &release.service, stage: &release.stage };
    caller.permissions.may_read_logs(scope).ok()?;
    Some(format!("{}/targets/{}/pods/", release.path(), crate::rollouts::segment(cluster)))
}

impl<S: Site> PodScreen<S> {
    fn container_url(&self, name: &str) -> String {
        self.frame.url.with("container", name).to_string()
    }

    fn title_of(&self, log: &ContainerLog) -> String {
        let run = if log.previous { ", before its last restart" } else { "" };
        format!("Log of {}{run}", self.pod.container)
    }
}
