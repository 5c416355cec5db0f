//! Matches the annotation `sluice.dev/check` with the RolloutChecks in the files.
//!
//! Either may be applied from elsewhere, so only a pair that misses each other gets a warning.

use api::Finding;
use api::checks::{CHECK_ANNOTATION, KIND};
use cluster::Front;
use serde_json::Value;

use super::cross::namespace;
use super::kind::{ManifestKind, front, kind};
use super::title;

/// Warns if a rollout's RolloutCheck is missing while another has no rollout: probably a wrong name.
pub(super) fn misnamed(rollout: &Value, objects: &[Value]) -> Option<Finding> {
    let name = annotation(rollout).filter(|_| is_rollout(rollout))?;
    let checks = || objects.iter().filter(|it| matches!(kind(it), ManifestKind::Check));
    if checks().any(|check| names(rollout, check)) {
        return None;
    }
    let other = title(checks().find(|check| !is_named(check, objects))?);
    Some(Finding::warning(
        format!("metadata.annotations.{CHECK_ANNOTATION}"),
        format!(
            "{KIND} {name:?} is not in the files, but {other:?} is; check name and namespace, \
             because every step is held without it"
        ),
    ))
}

/// Warns if no rollout names a RolloutCheck while one of its namespace has no annotation.
pub(super) fn unused(check: &Value, objects: &[Value]) -> Option<Finding> {
    let name = check["metadata"]["name"].as_str().filter(|_| !is_named(check, objects))?;
    let is_unchecked = |it: &&Value| {
        is_rollout(it) && annotation(it).is_none() && namespace(it) == namespace(check)
    };
    let rollout = title(objects.iter().find(is_unchecked)?);
    Some(Finding::warning(
        "metadata.name",
        format!(
            "no rollout in the files names this {KIND}, so {rollout:?} is released unchecked; give \
             it the annotation `{CHECK_ANNOTATION}: {name}`"
        ),
    ))
}

fn is_rollout(object: &Value) -> bool {
    matches!(front(object), Some(Front::Rollout | Front::StatefulsetRollout))
}

fn annotation(rollout: &Value) -> Option<&str> {
    rollout["metadata"]["annotations"][CHECK_ANNOTATION].as_str()
}

fn names(rollout: &Value, check: &Value) -> bool {
    annotation(rollout).is_some_and(|name| check["metadata"]["name"] == name)
        && namespace(rollout) == namespace(check)
}

fn is_named(check: &Value, objects: &[Value]) -> bool {
    objects.iter().any(|it| is_rollout(it) && names(it, check))
}
