//! The layer between the engine and the API server. It reads and writes, but makes no rollout
//! decisions. What objects say, and the patches for them, are in the pure crate `objects`.
//!
//! - [`watch`] feeds the [`cache`] with trimmed objects.
//! - [`mod@observe`] builds the engine's `World` from the caches.
//! - [`mod@act`] writes the decided status and Events, and carries out the decided action.
//! - [`lease`] chooses the replica that may write.
//!
//! Nodes, RolloutChecks, Services and routes are watched only while a rollout needs them (`watch::on_demand`).
//! If a kind is not installed, its CRD is watched for. Of `managedFields`, the caches keep only whether a repair
//! is due, and whether Argo CD or Flux wrote the spec.
//!
//! Whether a Pod is down because of its Node is observed once, in `observe::pods`: from the Node, else from the
//! Pod, and for an unschedulable Pod by comparing what the revisions ask of the scheduler.
//!
//! Evictions are sent overlapping, and stop when a Pod's domain or the leader changes (`cache::placement`). Two
//! rollouts of a group may decide at once, so each announces its evictions, and looks at the others again
//! before every request (`cache::group`).

pub mod act;
pub mod backoff;
pub mod cache;
pub mod clock;
pub mod error;
pub mod lease;
pub mod observe;
pub mod watch;
pub mod wire;

pub use act::events::{Event, Events, Regarding};
pub use act::{ActReport, ApiClient, Proceed};
pub use cache::pending::PendingWrites;
pub use cache::{Caches, Trigger, WakeFn};
pub use clock::Clock;
pub use error::Error;
pub use lease::Durations;
pub use lease::elector::{Elector, Leadership};
pub use lease::kruise_manager::KruiseManager;
pub use wire::{TIME_OUT, chain};
