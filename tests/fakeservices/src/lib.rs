//! Fakes of Consul, Prometheus, Slack and the release API, and a model of [`istio`].
//!
//! [`Services::router`] serves the fakes, on a loopback port or in virtual time through `outbound::Client::over`.

mod consul;
pub mod istio;
mod prometheus;
mod releases;
pub mod slack;
mod services;

pub use consul::FakeConsul;
pub use prometheus::{FakePrometheus, Sample};
pub use releases::{FakeReleases, ReceivedCallback};
pub use services::{Outage, Service, Services};
