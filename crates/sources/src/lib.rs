//! The data of checks: metric providers and hooks.
//!
//! [`Sources::answers`] gathers what `engine::analysis` needs for one look, and [`Sources::attempt`] makes one try
//! of a check that runs once, for the operator and for `sluice check` alike. Queries go to a [`MetricProvider`],
//! which alone writes its language: [`Prometheus`] or [`Datadog`]. [`parse`] reads a saved answer.

mod attempt;
mod datadog;
mod history;
mod hook;
mod look;
mod prometheus;
mod provider;
mod question;
mod range;
mod secrets;

pub use attempt::{Attempt, Tries};
pub use datadog::Datadog;
pub use history::History;
pub use hook::{Hooks, url};
pub use look::{Sources, latest_look, next_look_due};
pub use prometheus::body::{NotAnAnswer, parse, render};
pub use prometheus::{Credentials, Header, Prometheus, promql};
pub use provider::{Asked, MetricProvider, Provider};
pub use question::{Question, SecretValues};
pub use range::Range;
