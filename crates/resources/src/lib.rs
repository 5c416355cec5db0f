//! Sluice's custom resources: types, schemas, validation, and conversion to and from engine types.
//!
//! [`statefulset_rollout`] holds the group `bedrock.operator.slack.com`, [`rollout`] the group
//! `rollouts.kruise.io`, and [`checks`] the group `sluice.dev`. [`crds`] builds the CRDs, [`parse`] reads
//! YAML, and [`finding`] defines validation results. [`progress`] reads a status. This crate uses no client
//! and no clock.
//!
//! What both kinds of rollout share stands below them: the annotations for pace and order
//! ([`update_rules`]), `status.check` ([`step_check`]), [`rejection`] and [`slack`]. The presets of
//! checks are a table in `checks::preset`, and are expanded before the engine sees them.
//!
//! A Pod template stays raw JSON, so fields newer than our types survive. `cargo xtask generate` writes
//! the CRDs to `deploy/crds`.

pub mod rollout;
pub mod statefulset_rollout;
pub mod canonical;
pub mod checkpoint;
pub mod checks;
pub mod crds;
pub mod details;
pub mod domains;
pub mod group;
pub mod finding;
pub mod step_check;
mod notice;
mod on_failure;
pub mod history;
pub mod label;
pub mod locate;
pub mod parse;
pub mod notifications;
pub mod progress;
pub mod rejection;
pub mod replicas;
mod schema;
pub mod slack;
pub mod structural;
pub mod traffic_routing;
pub mod update_rules;
pub mod version;

pub use crds::{crd_manifests, crds, generated_files, to_yaml};
pub use finding::{Finding, FindingKind, Remedy, Severity};
pub use notice::StoredNotice;
pub use on_failure::FailurePolicy;
pub use parse::{ParseError, parse};

/// Clamps a Pod count to the range of `u32`.
fn narrow(number: i64) -> u32 {
    u32::try_from(number.max(0)).unwrap_or(u32::MAX)
}
