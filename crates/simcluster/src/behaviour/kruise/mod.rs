//! Kruise's workloads (group apps.kruise.io), enabled on request.
//!
//! Behaviour follows recordings of Kruise's master of July 2026 with default feature gates. Our CRD schemas
//! supply the defaults that Kruise's webhook would, so the stored objects match.

pub mod clone_set;
pub mod conversion;
pub mod daemon_set;
pub mod definitions;
pub mod in_place;
pub mod lifecycle;
pub mod priority;
pub mod stateful_set;

use crate::object::Collection;

/// Who writes, as `managedFields` have it: one process for all kinds.
pub const MANAGER: &str = "kruise-manager";

/// CloneSets.
pub const CLONESETS: Collection = Collection::known("apps.kruise.io", "clonesets");
/// Advanced StatefulSets.
pub const ADVANCED_STATEFULSETS: Collection = Collection::known("apps.kruise.io", "statefulsets");
/// Advanced DaemonSets.
pub const ADVANCED_DAEMONSETS: Collection = Collection::known("apps.kruise.io", "daemonsets");
