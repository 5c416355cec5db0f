//! The parts of a check that only hooks, Jobs and Datadog have.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::schema;

/// An HTTP header, with either value or valueFrom.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct HeaderSpec {
    /// Its name.
    pub name: String,

    /// Its value, with variables.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub value: Option<String>,

    /// Where its value is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value_from: Option<ValueFrom>,
}

/// The source of a value.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ValueFrom {
    /// A Secret of the same namespace, with the label sluice.dev/hook-secret=true.
    pub secret_key_ref: SecretKeyRef,
}

/// A value in a Secret.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct SecretKeyRef {
    /// The Secret's name.
    pub name: String,

    /// The key in its data.
    pub key: String,
}

/// A test of one field, with equals, or with min or max.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ExpectSpec {
    /// Its path, such as result.checks[0].ok.
    pub field: String,

    /// The JSON value that it must have. Variables are replaced in its strings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::json")]
    pub equals: Option<Value>,

    /// The lowest good number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::number")]
    pub min: Option<f64>,

    /// The highest good number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::number")]
    pub max: Option<f64>,
}

/// A Job that Sluice creates at most once for each release, step and retry.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct JobSpec {
    /// A suspended CronJob of the same namespace, whose jobTemplate is used.
    pub cron_job: String,

    /// Whether containers from a repository of the workload get the released image. If it is not set, a Job
    /// before the release waits until the CronJob has that image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::flag")]
    pub release_image: Option<bool>,
}

/// A query to Datadog's metrics.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct DatadogSpec {
    /// With $pods among its tags and `by {pod_name}`; or with versionTag; or one series, and max or min.
    pub query: String,

    /// A denominator. A missing numerator then counts as zero.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub divided_by: Option<String>,

    /// Compares versions instead of Pods: the tag by which the query is grouped, such as version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub version_tag: Option<String>,

    /// How late the data arrives, by default 60.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::warm_up")]
    pub delay_seconds: Option<u32>,
}
