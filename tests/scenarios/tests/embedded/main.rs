//! The whole operator on the embedded cluster, in virtual time.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed")]

mod documentation;
mod gitops;
mod later;
mod order;
mod page;
mod races;
mod release;
mod replay;
mod rights;
mod rollouts;
mod rules;
mod suite;
mod upgrade;
mod webhooks;
