//! The data of checks: range queries to Prometheus, and calls to URLs.
//!
//! [`Sources::answers`] gathers what `engine::analysis` needs for one look, for the operator and for
//! `sluice check` alike. [`parse`] reads a saved answer.

mod body;
mod client;
mod history;
mod look;
mod secrets;
mod urls;

pub use body::{NotAnAnswer, parse, render};
pub use client::{Credentials, Header, Prometheus, Range};
pub use history::History;
pub use look::{Question, Sources, latest_look, next_look_due};
pub use urls::Urls;
