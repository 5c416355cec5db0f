//! The status of a TrafficRouting, and its conversion to and from the engine's.

use engine::front::traffic_routing::{self as inner, Phase};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::TrafficRouting;
use crate::rollout::traffic::{TrafficStatus, TrafficWarning};

/// Who is releasing, and what the routes say.
#[derive(Serialize, Deserialize, Clone, Debug, Default, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct TrafficRoutingStatus {
    /// The generation that this status describes.
    pub observed_generation: i64,
    /// Initial, Healthy, Progressing, Finalizing or Terminating.
    pub phase: String,
    /// The phase and any problem, in words.
    pub message: String,
    /// What a user must fix. It blocks the Rollouts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<TrafficWarning>,
    /// The Rollouts that are releasing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rollouts: Vec<AdmittedRollout>,
    /// What has been changed for each Service. Unset once all is restored.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub routes: Vec<ServiceRoute>,
    /// Where the strategy's requests go, and what may hurt, in words.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// A Rollout that is releasing.
#[derive(Serialize, Deserialize, Clone, Debug, Default, JsonSchema)]
#[serde(default)]
#[schemars(transform = crate::schema::status)]
pub struct AdmittedRollout {
    /// Its name.
    pub name: String,
    /// The revision for which the routes are in effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
}

/// The changes for one Service.
#[derive(Serialize, Deserialize, Clone, Debug, Default, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct ServiceRoute {
    /// The Rollout to whose new Pods requests may go.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollout: Option<String>,
    /// What the objects should say.
    pub traffic: TrafficStatus,
    /// The Ingresses that an earlier entry names too. Their canaries have the Service in their name.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub repeated_ingresses: Vec<String>,
}

impl TrafficRouting {
    /// What its status has recorded about this Service.
    pub fn recorded(&self, service: &str) -> Option<&TrafficStatus> {
        let routes = &self.status.as_ref()?.routes;
        routes.iter().map(|it| &it.traffic).find(|it| it.first.service == service)
    }

    /// Its status for the engine.
    pub fn engine_status(&self) -> inner::Status {
        let status = self.status.clone().unwrap_or_default();
        let route = |it: ServiceRoute| {
            let mut traffic = engine::traffic::TrafficStatus::from(&it.traffic);
            for ingress in traffic.entries.iter_mut().flat_map(|it| &mut it.ingress) {
                ingress.is_repeated = it.repeated_ingresses.contains(&ingress.name);
            }
            (it.traffic.first.service, inner::ServiceRoute { rollout: it.rollout, traffic })
        };
        inner::Status {
            observed_generation: status.observed_generation,
            phase: Phase::of(&status.phase).unwrap_or_default(),
            message: status.message,
            problem: status.problem.as_ref().map(Into::into),
            rollouts: status.rollouts.into_iter().map(|it| (it.name, it.revision)).collect(),
            routes: status.routes.into_iter().map(route).collect(),
            notes: status.notes,
        }
    }
}

impl From<inner::Status> for TrafficRoutingStatus {
    fn from(status: inner::Status) -> Self {
        let route = |inner::ServiceRoute { rollout, traffic }| {
            let ingresses = traffic.entries.iter().flat_map(|it| &it.ingress);
            let repeated_ingresses =
                ingresses.filter(|it| it.is_repeated).map(|it| it.name.clone()).collect();
            ServiceRoute { rollout, traffic: (&traffic).into(), repeated_ingresses }
        };
        let rollout = |(name, revision)| AdmittedRollout { name, revision };
        Self {
            observed_generation: status.observed_generation,
            phase: status.phase.name().to_owned(),
            message: status.message,
            problem: status.problem.as_ref().map(Into::into),
            rollouts: status.rollouts.into_iter().map(rollout).collect(),
            routes: status.routes.into_values().map(route).collect(),
            notes: status.notes,
        }
    }
}
