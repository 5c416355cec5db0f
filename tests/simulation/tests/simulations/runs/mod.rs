//! Jobs, hooks and approvals as checks, and notifications of them.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed")]

mod crashes;
mod jobs;
mod notifications;
mod outside;
mod places;
mod stage;
