//! The view of a BatchRelease that no Rollout owns.

use resources::rollout::BatchRelease;
use serde::Serialize;
use serde_json::Value;
use view::Summary;

use crate::Session;
use crate::diagnosis::{self, Diagnosis};
use crate::find::FoundRollout;
use crate::operator::operator_silence;

/// A BatchRelease with the ways on.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct BatchReleaseView {
    #[serde(flatten)]
    pub summary: Summary,
    #[serde(flatten)]
    pub diagnosis: Diagnosis,
}

impl BatchReleaseView {
    /// Builds the view with its diagnosis.
    pub async fn diagnosed(
        session: &Session,
        found: &FoundRollout,
        release: &BatchRelease,
        workload: Option<&Value>,
    ) -> Self {
        let mut summary = Summary::of_batch_release(release, workload);
        summary.warnings.extend(operator_silence(session, &found.namespace).await);
        Self { diagnosis: diagnosis::of_batch_release(found, &summary), summary }
    }
}
