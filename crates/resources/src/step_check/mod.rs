//! A rollout's side of its checks: the annotations that steer them, and `status.check`.

mod inputs;
mod run;
mod status;

pub use inputs::{Baseline, ReadyPod, RejectedTime, Routed};
pub use run::{JobRecord, Run};
pub use status::{CheckRecord, CheckStatus, PastLook, Waiver};

use std::collections::BTreeMap;

use engine::checks::{self, Request};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::Value;

use crate::finding::{Finding, quoted};

/// Waives the step that it names as `REVISION/STEP`. With more behind that, it waives or approves one run.
pub const SKIP_ANNOTATION: &str = "sluice.dev/skip-check";
/// Says why.
pub const NOTE_ANNOTATION: &str = "sluice.dev/skip-check-note";
/// Clears the failure of the attempt that it names by `status.check.since`.
pub const RETRY_ANNOTATION: &str = "sluice.dev/retry-check";

/// What a rollout's annotations ask for.
pub fn request(rollout: &ObjectMeta) -> Request {
    let Some(annotations) = &rollout.annotations else { return Request::default() };
    let value = |name| annotations.get(name).filter(|it: &&String| !it.is_empty());
    Request {
        name: crate::checks::named(annotations).map(str::to_owned),
        skip: value(SKIP_ANNOTATION).cloned(),
        note: value(NOTE_ANNOTATION).cloned(),
        retry: value(RETRY_ANNOTATION).and_then(|it| it.parse().ok()),
    }
}

/// The annotations that waive the step of `check`, or that waive or approve the run that it waits for.
pub fn skip(check: &checks::CheckStatus, note: &str) -> BTreeMap<String, String> {
    [(SKIP_ANNOTATION.into(), check.waiver_id()), (NOTE_ANNOTATION.into(), note.into())].into()
}

/// The annotation that clears the failure of `check`, and no later one.
pub fn retry(check: &checks::CheckStatus) -> BTreeMap<String, String> {
    [(RETRY_ANNOTATION.into(), check.watch.since.to_string())].into()
}

/// Warns of a waiver that names no step, such as `true`.
pub(crate) fn impossible_waiver(rollout: &Value) -> Option<Finding> {
    let waiver = rollout["metadata"]["annotations"][SKIP_ANNOTATION].as_str()?;
    let names_step = waiver.split('/').skip(1).any(|step| step.parse::<u32>().is_ok());
    (!names_step).then(|| {
        let message = format!(
            "is {}, which skips nothing because it is not REVISION/STEP; use `sluice approve --skip-checks`",
            quoted(waiver)
        );
        Finding::warning(format!("metadata.annotations.{SKIP_ANNOTATION}"), message)
    })
}

#[cfg(test)]
mod tests;
