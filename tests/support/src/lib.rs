//! What the test suites and xtask share: a real control plane, and one way to wait on each clock.

pub mod control_plane;
pub mod process;
#[cfg(feature = "tokio")]
pub mod tokio_clock;
pub mod wall_clock;
