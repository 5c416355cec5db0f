//! The data of checks: range queries to Prometheus, and calls to URLs.
//!
//! [`Sources::answers`] gathers what `engine::analysis` needs for one look, for the operator and for
//! `sluice check` alike. It asks a [`MetricProvider`], of which [`Prometheus`] is the only one. [`parse`]
//! reads a saved answer.

mod asking;
mod body;
mod client;
mod history;
mod infinite;
mod look;
mod provider;
mod question;
mod requests;
mod secrets;
mod urls;

pub use body::{NotAnAnswer, parse, render};
pub use client::{Credentials, Header, Prometheus};
pub use history::History;
pub use look::{Cluster, Sources, latest_look, next_look_due};
pub use provider::{MetricProvider, Range};
pub use question::Question;
pub use urls::Urls;
