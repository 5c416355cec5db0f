//! `TrafficRouting`: one rule in the routes, for the releases of all Rollouts that name it.

mod read;
mod status;

use kube::{CustomResource, ResourceExt};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::read::validate;
pub use self::status::{AdmittedRollout, ServiceRoute, TrafficRoutingStatus};
use crate::canonical::fingerprint;
use crate::rollout::schema;

/// Keeps a TrafficRouting until its routes are restored.
pub const FINALIZER: &str = "rollouts.kruise.io/trafficrouting";

/// How the finalizer of each releasing Rollout begins.
pub const ROLLOUT_FINALIZERS: &str = "progressing.rollouts.kruise.io/";

/// The routes, and what they do while a Rollout is releasing.
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default)]
#[kube(
    group = "rollouts.kruise.io",
    version = "v1alpha1",
    kind = "TrafficRouting",
    plural = "trafficroutings",
    singular = "trafficrouting",
    namespaced,
    status = "TrafficRoutingStatus",
    printcolumn = r#"{"name":"STATUS","type":"string","jsonPath":".status.phase"}"#,
    printcolumn = r#"{"name":"MESSAGE","type":"string","jsonPath":".status.message"}"#,
    printcolumn = r#"{"name":"AGE","type":"date","jsonPath":".metadata.creationTimestamp"}"#,
    doc = "Sends chosen requests to the new Pods of the Rollouts that name it"
)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["objectRef", "strategy"]))]
pub struct TrafficRoutingSpec {
    /// The Services and their routes, as in a Rollout's trafficRoutings.
    #[schemars(schema_with = "schema::traffic_routings")]
    pub object_ref: Vec<Value>,
    /// Which requests go to the new Pods.
    pub strategy: RoutingStrategy,
}

/// Which requests go to the new Pods.
#[derive(Serialize, Deserialize, Clone, Debug, Default, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct RoutingStrategy {
    /// Their share in percent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub weight: Option<i64>,
    /// Requests by headers, queryParams and path.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::matches")]
    pub matches: Option<Vec<Value>>,
    /// Headers to set, add or remove in those requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::carried")]
    pub request_header_modifier: Option<Value>,
}

/// The finalizer for a Rollout. Its name may have 253 characters, but that of a finalizer only 63.
pub fn finalizer_of(rollout: &str) -> String {
    if rollout.len() <= 63 {
        return format!("{ROLLOUT_FINALIZERS}{rollout}");
    }
    // No Rollout has an underscore in its name.
    format!("{ROLLOUT_FINALIZERS}{rollout:.46}_{}", fingerprint(&rollout.into()))
}

impl TrafficRouting {
    /// Its finalizers with exactly these of ours.
    pub fn finalizers_with(&self, own: bool, rollouts: &[String]) -> Vec<String> {
        let mut all = self.finalizers().to_vec();
        all.retain(|it| it != FINALIZER && !it.starts_with(ROLLOUT_FINALIZERS));
        all.extend(own.then(|| FINALIZER.to_owned()));
        all.extend(rollouts.iter().map(|it| finalizer_of(it)));
        all
    }
}
