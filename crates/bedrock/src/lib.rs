//! `bedrock.yaml`: how a service describes itself, and the Kubernetes objects that it becomes.
//!
//! [`parse`] checks a file against its [`schema`], then against the rules that a schema cannot
//! express. [`render`] builds the objects for one cluster. Nothing here does I/O.
//!
//! - `spec` has the file's types, and `shape` holds a file against their schema.
//! - `merge` is the strategic merge of `pod_spec`: the service's, then the stage's, then the cluster's.
//! - `rules::layers` checks each merged Pod, and traces a fault back to its line.
//! - [`pod_security`] has the Pod Security Standards, and finds what `pod_spec` adds beyond them.
//! - [`limits`] bounds the work that one file can cause.
//!
//! A file that was valid once stays valid and gives the same objects. So a new check of older keys is one of
//! the [`warnings`], never an error.

mod check;
mod layer;
pub mod limits;
mod merge;
mod misplaced;
mod mistakes;
mod origin;
mod pod;
pub mod pod_security;
mod read;
mod render;
mod rules;
mod schema;
mod shape;
mod spec;
mod suggest;
#[cfg(test)]
mod tests;

pub use check::forecast_phases;
pub use mistakes::BedrockError;
pub use origin::{clean_origins, without_credentials};
pub use pod::PodSpecs;
pub use read::{no_break_space, parse, warnings};
pub use render::{
    ATTEMPT_ANNOTATION, IDENTITY_ANNOTATION, ORDER_ANNOTATIONS, Objects, RenderError, RenderInput,
    SERVICE_LABEL, SURGE_ANNOTATION, Stamp, VERSION_ANNOTATIONS, VERSION_LABEL, render,
    workload_name,
};
pub use rules::{DNS_LABEL_REMEDY, check_phases, is_dns_label};
pub use schema::{SAMPLE, schema};
pub use spec::check::{OnFailure, Promotion, StageCheck};
pub use spec::{Bedrock, ImageSpec, Orchestration, ServiceKind, ServiceSpec, StageSpec};
