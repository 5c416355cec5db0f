//! The layer between the engine and the API server. It reads and writes, but makes no rollout
//! decisions.
//!
//! - [`watch`] feeds the [`caches`] with trimmed objects.
//! - [`mod@observe`] builds the engine's `World` from the caches.
//! - [`status`] writes the decided status, and [`events`] the Events.
//! - [`mod@act`] carries out the decided action, using `apply` and [`mod@disrupt`].
//! - [`workload`] has an adapter for each workload kind.
//! - [`traffic`] reads and rewrites Services and routes.
//! - [`ownership`] gives back the fields that those writes borrow.
//! - [`lease`] and [`elector`] choose the replica that may write.

pub mod act;
mod apply;
pub mod autoscaler;
pub mod backoff;
pub mod caches;
pub mod clock;
mod triggers;
pub mod disrupt;
pub mod elector;
pub mod error;
pub mod events;
pub mod key;
pub mod kind;
pub mod lease;
mod nodes;
pub mod scheduling;
mod group;
pub mod observe;
pub mod ownership;
pub mod kruise_manager;
pub mod readings;
pub mod rollback;
mod rollout_checks;
pub mod cached;
pub mod subject;
pub mod status;
mod definition;
mod spec_patch;
mod table;
pub mod pending;
pub mod placement;
pub mod traffic;
pub mod watch;
pub mod wire;
pub mod workload;
pub mod written;

pub use act::{ActReport, ApiClient, Proceed};
pub use caches::{Caches, Trigger, WakeFn};
pub use clock::Clock;
pub use elector::{Elector, Leadership};
pub use error::Error;
pub use events::{Event, Events, Regarding};
pub use key::Key;
pub use kind::Kind;
pub use kruise_manager::KruiseManager;
pub use lease::Durations;
pub use pending::PendingWrites;
pub use subject::{Front, Subject, WorkloadKey};
pub use wire::{FIELD_MANAGER, TIME_OUT, chain};
