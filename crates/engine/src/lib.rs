//! Sluice's decision logic: pure functions from observed and desired state to the next action.
//!
//! Nothing here does I/O, reads a clock, draws a random number or can block. The same functions run
//! in the operator, in a rehearsal on a virtual clock, and in thousands of fault simulations.
//!
//! In reading order: observed state ([`world`]), reason codes ([`reason`]), writes ([`action`]), differences
//! between workload kinds ([`traits`]), the input of account, budget and movers ([`inputs`]), the Pod
//! accounting behind every check ([`account`]), disruption limits ([`budget`]), domains and leaders
//! (`order`), a rollout's current target ([`front`]), and the next write towards that target ([`mover`]).

mod names;
pub mod quantity;
pub mod world;
pub mod remedy;
pub mod reason;
pub mod event;
pub mod explain;
pub mod annotation;
pub mod notice;
pub mod health;
pub mod health_check;
pub mod stranded;
mod deadline;
pub mod label;
pub mod action;
pub mod traits;
pub mod inputs;
pub mod account;
pub mod pace;
pub mod budget;
mod order;
pub mod group;
pub mod discovery;
pub mod analysis;
pub mod history;
pub mod checkpoint;
pub mod checks;
pub mod rollback;
pub mod rejection;
pub mod traffic;
pub mod front;
pub mod mover;
pub mod admit;
pub mod shell;

pub use names::Named;
