//! What every long-running command needs: logs, signals, shutdown, `/metrics`, and parsers for flag values.

pub mod drain;
pub mod flags;
pub mod logs;
pub mod metrics;
pub mod signals;
