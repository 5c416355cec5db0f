//! The pure decisions of Sluice: what is and what is wanted go in, what to do comes out.
//!
//! Nothing here does I/O, reads a clock, draws a random number or can block. The same functions run
//! in the operator, in a rehearsal on a virtual clock, and in thousands of fault simulations.
//!
//! In reading order: the facts ([`world`]), reason codes ([`reason`]), what comes out
//! ([`action`]), what tells kinds of workload apart ([`traits`]), what account, budget and movers stand
//! on ([`inputs`]), the account of Pods that everything is checked on ([`account`]), who says no
//! ([`budget`]), how far a rollout may be ([`front`]), which write brings it there ([`mover`]).

mod names;
pub mod quantity;
pub mod world;
pub mod reason;
pub mod explain;
pub mod health;
pub mod label;
pub mod action;
pub mod traits;
pub mod inputs;
pub mod account;
pub mod budget;
pub mod history;
pub mod front;
pub mod mover;
pub mod admit;
