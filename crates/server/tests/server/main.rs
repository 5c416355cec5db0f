//! The release service against embedded clusters and real databases. These tests run in real time.
#![allow(clippy::unwrap_used, reason = "helpers of tests may panic too")]

mod harness;

mod checks;
mod clusters;
mod crash;
mod database;
mod foreign;
mod freezes;
mod kubeconfigs;
mod launches;
mod namespaces;
mod operators;
mod races;
mod ownership;
mod page;
mod phases;
mod pod_spec;
mod postgres;
mod repeats;
mod restore;
mod rollouts;
mod sqlite;
mod upgrade;
mod failures;
mod http;
