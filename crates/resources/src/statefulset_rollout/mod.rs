//! The group `bedrock.operator.slack.com`: `StatefulsetRollout`.

use std::sync::LazyLock;

use kube::CustomResourceExt;
use serde_json::Value;

mod callback;
pub mod convert;
pub mod desired;
pub mod matches;
mod quantity;
mod rejected;
pub mod replicas;
mod rollback;
mod schema;
mod slack;
pub mod spec;
pub mod statefulset;
pub mod status;
pub mod validate;

pub use callback::{Callback, CallbackReport, CallbackState, NOT_CALLED_BACK, queue_callback};
pub use convert::{engine_rollout, engine_status, status};
pub use desired::{Desired, DesiredError, OWNER_ANNOTATION, desired, update_strategy};
pub use matches::{drift, matches};
pub use quantity::{amount, nanos};
pub use rejected::RejectedRecord;
pub use replicas::{hand_over_replicas, owns_replicas};
pub use rollback::{ROLLBACK_ANNOTATION, RollbackMark};
pub use spec::{
    Bapi, PROGRESS_DEADLINE_SECONDS, ServiceDiscovery, StatefulsetRollout, StatefulsetRolloutSpec,
    UnhealthyPodPolicy, VersionLeakPolicy,
};
pub use statefulset::RawStatefulSet;
pub use status::{
    BuildMetadata, GIT_BRANCH, GIT_COMMIT, GIT_ORIGIN, PodEntry, RolloutPhase, StatefulsetApplied,
    StatefulsetRolloutStatus, StatusCondition,
};
pub use validate::{Capabilities, denies, immutable_changes, validate};

/// The schema of the only version, as JSON.
pub(crate) fn crd_schema() -> &'static Value {
    static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
        let crd = serde_json::to_value(StatefulsetRollout::crd()).expect("a CRD is JSON");
        crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone()
    });
    &SCHEMA
}
