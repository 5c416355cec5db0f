//! Holds a step until its RolloutCheck has passed, for both fronts that have steps.
//!
//! A front records in its status what is to be [watched](Watch). A background task takes the looks, has
//! [`analysis`](crate::analysis) judge them, and reports each as a [`Reading`]. The front folds readings into
//! its [`CheckStatus`], which alone decides whether Pods move and whether the step ends.
//!
//! That status also keeps what one look cannot see: when rejected versions ran (`past`), when Pods were first
//! ready (`pods`), and since when the routing has been in effect (`terms`). Each front's `check.rs` asks it on
//! every way forward. A pass is stored once before the next step replaces it.
//!
//! A Job, an approval, or a hook outside a step has a [`Run`] in that status. `schedule` announces it, another
//! task carries it out and reports, and the next look shows its stored result. So a verdict never rests on a
//! result that a crash could lose.

mod cause;
mod follow;
mod notice;
mod past;
mod pods;
mod release;
mod run;
mod schedule;
mod skips;
mod status;
mod steps;
mod terms;
mod watch;

pub(crate) use cause::CheckCause;
pub use notice::changed;
pub(crate) use notice::{has_own_notice, notices};
pub use past::{Past, RejectedTime};
pub use pods::ReadyPod;
pub(crate) use release::Release;
pub use run::{Intent, JobRecord, JobState, Run};
pub use status::{CheckRecord, CheckStatus, CheckedStep, PastLook, Stall, State, Waiver};
pub use terms::Routed;
pub use watch::{Checks, Reading, Request, Watch};
