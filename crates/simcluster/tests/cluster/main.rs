//! The embedded cluster as a whole, in virtual time.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed")]

mod admission;
mod answers;
mod budgets;
mod client;
mod conversion;
mod custom;
mod faults;
mod garbage;
mod kruise;
mod lab;
mod requests;
mod traffic;
mod workloads;
