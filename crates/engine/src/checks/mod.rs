//! Holds a step until its RolloutCheck has passed, for both fronts that have steps.
//!
//! A front records in its status what is to be [watched](Watch). A background task takes the looks, has
//! [`analysis`](crate::analysis) judge them, and reports each as a [`Reading`]. The front folds readings into
//! its [`CheckStatus`], which alone decides whether Pods move and whether the step ends.
//!
//! That status also keeps what one look cannot see: when rejected versions ran (`past`), when Pods were first
//! ready (`pods`), and since when the routing has been in effect (`terms`). Each front's `check.rs` asks it on
//! every way forward. A pass is stored once before the next step replaces it.

mod cause;
mod follow;
mod notice;
mod past;
mod pods;
mod release;
mod skips;
mod status;
mod steps;
mod terms;
mod watch;

pub(crate) use cause::CheckCause;
pub use notice::changed;
pub(crate) use notice::{has_own_notice, notice};
pub use past::{Past, RejectedTime};
pub use pods::ReadyPod;
pub(crate) use release::Release;
pub use status::{CheckRecord, CheckStatus, CheckedStep, PastLook, Stall, State, Waiver};
pub use terms::Routed;
pub use watch::{Checks, Reading, Request, Watch};
