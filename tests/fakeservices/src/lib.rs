//! Fakes of Consul, Prometheus, Slack and the release API.
//!
//! [`Services::router`] serves them all, on a loopback port or in virtual time through `outbound::Client::over`.

mod consul;
mod prometheus;
mod releases;
pub mod slack;
mod services;

pub use consul::FakeConsul;
pub use prometheus::{FakePrometheus, Sample};
pub use releases::{FakeReleases, ReceivedCallback};
pub use services::{Outage, Service, Services};
