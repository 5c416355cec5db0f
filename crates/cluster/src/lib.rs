//! The layer between the engine and the API server. It reads and writes, but makes no rollout
//! decisions. What objects say, and the patches for them, are in the pure crate `objects`.
//!
//! - [`watch`] feeds the [`cache`] with trimmed objects.
//! - [`mod@observe`] builds the engine's `World` from the caches.
//! - [`mod@act`] writes the decided status and Events, and carries out the decided action.
//! - [`lease`] chooses the replica that may write.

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
