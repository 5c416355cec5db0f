//! The chart, its monitoring files, and the commands of the pages on installation and migration.
//!
//! The tests in `fleet`, `istio::releases`, `lifecycle`, `pod_security`, `production`, `upgrades` and `waiting` need
//! a real control plane: `cargo xtask test --only packaging`.
//! The tests in `node` need real containers: `cargo xtask test --only node`.
//! The test in `traffic` needs Traefik and a network of its own: `cargo xtask test --only traffic`.

#![cfg(target_os = "linux")]
// Real processes run in real time.
#![allow(clippy::disallowed_methods, clippy::unwrap_used)]

mod chart;
mod cluster;
mod fleet;
mod istio;
mod kubelet;
mod lifecycle;
mod monitoring;
mod node;
mod pod_security;
mod production;
mod shell;
mod traffic;
mod upgrades;
mod waiting;
