//! The resource on whose behalf Services and routes are changed.

use kube::Resource;
use kube::api::ObjectMeta;
use resources::rollout::Rollout;
use resources::rollout::traffic::{self, StepRules, TrafficStatus};
use resources::traffic_routing::TrafficRouting;

use super::service::{self, Selector};
use crate::kind::Kind;

/// It owns what is created, and has the matches.
#[derive(Clone, Copy)]
pub enum Owner<'a> {
    /// A Rollout with `trafficRoutings`.
    Rollout(&'a Rollout),
    /// A TrafficRouting, and the Rollout whose new Pods are behind the Service.
    Shared(&'a TrafficRouting, Option<&'a Rollout>),
}

impl<'a> Owner<'a> {
    /// Its kind.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Rollout(_) => "Rollout",
            Self::Shared(..) => "TrafficRouting",
        }
    }

    /// Its name.
    pub fn name(self) -> &'a str {
        self.metadata().name.as_deref().unwrap_or_default()
    }

    /// What records and marks call it. Unlike a UID, this survives a restore.
    pub fn id(self) -> String {
        match self {
            Self::Rollout(_) => self.name().to_owned(),
            Self::Shared(..) => format!("{}/{}", self.kind(), self.name()),
        }
    }

    /// Its metadata.
    pub fn metadata(self) -> &'a ObjectMeta {
        match self {
            Self::Rollout(rollout) => &rollout.metadata,
            Self::Shared(routing, _) => &routing.metadata,
        }
    }

    pub(super) fn api_version(self) -> String {
        match self {
            Self::Rollout(_) => Rollout::api_version(&()).into_owned(),
            Self::Shared(..) => TrafficRouting::api_version(&()).into_owned(),
        }
    }

    /// For what only a Rollout has, such as a style.
    pub(super) fn rollout(self) -> Option<&'a Rollout> {
        match self {
            Self::Rollout(rollout) => Some(rollout),
            Self::Shared(..) => None,
        }
    }

    /// The label that tells the revisions of the workload's Pods apart.
    pub fn label(self) -> &'static str {
        let named = self.releasing().map(|it| &it.spec.workload_ref);
        let kind = named.and_then(|it| Kind::of_version(&it.api_version, &it.kind));
        service::revision_label(kind.unwrap_or(Kind::Deployment))
    }

    /// The labels that only canary Pods have.
    pub(super) fn canary_labels(self) -> Selector {
        self.releasing().map(traffic::canary_labels).unwrap_or_default()
    }

    /// The rules of a step, from 1; `None` if the spec is refused. A TrafficRouting has one step.
    pub(super) fn rules(self, step: u32) -> Option<StepRules> {
        match self {
            Self::Rollout(it) => traffic::read(it).is_ok().then(|| traffic::rules(it, step)),
            Self::Shared(it, _) => it.rules(),
        }
    }

    /// The matches of this step and the later ones.
    pub(super) fn matches_from(self, step: u32) -> Vec<traffic::RequestMatch> {
        let Self::Rollout(rollout) = self else { return self.rules(1).unwrap_or_default().matches };
        let steps = traffic::read(rollout).ok().flatten().map(|it| it.steps).unwrap_or_default();
        let ahead = steps.iter().flatten().filter_map(|it| it.rules_of).filter(|it| *it >= step);
        ahead.flat_map(|it| traffic::rules(rollout, it).matches).collect()
    }

    /// What its status has recorded about this Service.
    pub(super) fn recorded(self, service: &str) -> Option<&'a TrafficStatus> {
        match self {
            Self::Rollout(it) => it.status.as_ref()?.traffic.as_ref(),
            Self::Shared(it, _) => it.recorded(service),
        }
    }

    fn releasing(self) -> Option<&'a Rollout> {
        match self {
            Self::Rollout(rollout) => Some(rollout),
            Self::Shared(_, member) => member,
        }
    }
}
