//! Tests how the webhooks hold, reject and convert on the embedded cluster, with the operator up and down.
//!
//! These tests are outside the registry because removing the webhook needs a dedicated cluster.

mod abort;
mod applier;
mod autoscalers;
mod canary;
mod conversion;
mod gone;
mod held;
mod min_ready;
mod overriding;
mod pin;
mod preview;
mod refused;
mod restore;
mod scaled_down;
mod scripts;
mod shared;
mod stage;
mod synced;
mod unlabelled;
mod undo;
mod user;
