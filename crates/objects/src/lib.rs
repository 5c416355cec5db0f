//! Kubernetes objects as values: what they say, and the patches that change them. No requests, no clock.
//!
//! - [`cached`] and [`node`] have the trimmed form of each watched kind.
//! - [`workload`] has an adapter for each workload [`kind`].
//! - [`traffic`] reads and rewrites Services and routes.
//! - [`rollback`] restores an earlier revision.
//! - [`ownership`] gives back the fields that those patches borrow.
//!
//! A kind can have several adapters: a CloneSet has one for each API version, a Deployment one for each
//! strategy and style. The feature gate only matters for a new hold.
//!
//! A rollback records the rejected revision on the object that has the template, in the same write. Argo CD and
//! Flux are known by their field managers.
//!
//! # Routing
//!
//! `status.traffic` holds the desired routing, and the router computes the writes that make the Services and
//! routes match it. No writes means that they are in sync, so observing, acting, repairing and `sluice abort`
//! share one definition.
//!
//! An HTTPRoute is always restored first, from its own annotation, and then routed. Several releases on one
//! route are applied in the order of their Services' names. The canary Service and Ingress have the user's
//! object as a second owner, so that they outlast a foreground deletion of the Rollout.

pub mod cached;
pub mod json;
pub mod job;
pub mod key;
pub mod kind;
pub mod labels;
pub mod node;
pub mod ownership;
pub mod rollback;
pub mod scheduling;
pub mod source;
pub mod subject;
pub mod template;
pub mod traffic;
pub mod workload;

pub use key::Key;
pub use kind::Kind;
pub use subject::{Front, Subject, WorkloadKey};
