//! Argo CD and Flux as the API server sees them, and an application that one of them keeps in sync.

mod app;
mod shape;
mod syncer;

pub use app::App;
pub use shape::{BROKEN, FIXED, STABLE, Shape};
pub use syncer::{Manifests, Syncer, Tool, is_held};
