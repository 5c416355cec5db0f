//! The chart, its monitoring files, and the commands of the pages on installation and migration.
//!
//! The tests in `lifecycle`, `production`, `upgrades` and `waiting` need a real control plane:
//! `cargo xtask test --only packaging`.
//! The test in `node` needs real containers: `cargo xtask test --only node`.

#![cfg(target_os = "linux")]
// Real processes run in real time.
#![allow(clippy::disallowed_methods, clippy::unwrap_used)]

mod chart;
mod cluster;
mod kubelet;
mod lifecycle;
mod monitoring;
mod node;
mod production;
mod shell;
mod upgrades;
mod waiting;
