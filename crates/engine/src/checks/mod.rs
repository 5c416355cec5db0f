//! Holds a step until its RolloutCheck has passed, for both fronts that have steps.
//!
//! A front records in its status what is to be [watched](Watch). A background task takes the looks, has
//! [`analysis`](crate::analysis) judge them, and reports each as a [`Reading`]. The front folds readings into
//! its [`CheckStatus`], which alone decides whether Pods move and whether the step ends.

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
