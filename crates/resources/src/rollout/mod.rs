//! The group `rollouts.kruise.io`: `Rollout`, `BatchRelease`, `RolloutHistory`.
//!
//! - [`spec`], [`rollout_status`], [`batch_release`] and [`rollout_history`] define the stored
//!   types, and [`v1alpha1`] the older version.
//! - [`names`] lists the labels, annotations and finalizers.
//! - [`plan`] parses the steps, and [`traffic`] the routing.
//! - [`convert()`] converts between API versions, and [`engine`] to and from the engine's types.
//! - [`validate()`] checks an object.

pub mod batch_release;
mod blue_green;
pub mod convert;
mod crds;
pub mod engine;
pub mod names;
pub mod plan;
pub mod spec;
pub mod rollout_history;
pub mod rollout_status;
pub(crate) mod schema;
mod slack;
pub mod traffic;
pub mod v1alpha1;
pub mod validate;

pub use self::engine::batch_release::{engine_release, engine_release_status, release_status};
pub use batch_release::{
    Batch, BatchRelease, BatchReleaseSpec, BatchReleaseStatus, BatchStatus, ReleasePlanSpec,
};
pub use convert::{ConvertError, Version, convert, convert_review, to_stored};
pub use crds::{CONVERT_PATH, crds};
pub use plan::{PlanError, PlanStep, StepPause, StepPlan, plan_hash, release_plan_hash};
pub use rollout_history::{RolloutHistory, RolloutHistorySpec, RolloutHistoryStatus};
pub use rollout_status::{CanaryStatus, RolloutCondition, RolloutStatus, release_field};
pub use spec::{
    CanaryStep, CanaryStrategy, PauseSpec, Rollout, RolloutSpec, RolloutStrategy, WorkloadRef,
    settings_of,
};
pub use validate::{ValidationContext, ValidationOptions, WorkloadClaim, validate};
