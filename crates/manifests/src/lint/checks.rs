//! Matches the annotation `sluice.dev/check` with the RolloutChecks in the files.
//!
//! Either may be applied from elsewhere, so only a pair that misses each other gets a warning.

use std::collections::BTreeSet;

use objects::Front;
use resources::Finding;
use resources::checks::{CHECK_ANNOTATION, KIND, RolloutCheckSpec};
use resources::rollout::settings_of;
use serde::Deserialize;
use serde_json::Value;

use crate::object::{front, namespace, title};
use crate::set::ManifestSet;

/// Warns if a rollout's RolloutCheck is missing while another has no rollout: probably a wrong name.
pub(super) fn misnamed(rollout: &Value, set: &ManifestSet) -> Option<Finding> {
    let name = annotation(rollout).filter(|_| is_rollout(rollout))?;
    let checks = || set.checks().map(|it| &it.object);
    if checks().any(|check| names(rollout, check)) {
        return None;
    }
    let other = title(checks().find(|check| !is_named(check, set))?);
    Some(Finding::warning(
        format!("metadata.annotations.{CHECK_ANNOTATION}"),
        format!(
            "{KIND} {name:?} is not in the files, but {other:?} is; check name and namespace, \
             because every step is held without it"
        ),
    ))
}

/// Warns if no rollout names a RolloutCheck while one of its namespace has no annotation.
pub(super) fn unused(check: &Value, set: &ManifestSet) -> Option<Finding> {
    let name = check["metadata"]["name"].as_str().filter(|_| !is_named(check, set))?;
    let is_unchecked = |it: &&Value| {
        is_rollout(it) && annotation(it).is_none() && namespace(it) == namespace(check)
    };
    let rollout = title(set.objects().find(is_unchecked)?);
    Some(Finding::warning(
        "metadata.name",
        format!(
            "no rollout in the files names this {KIND}, so {rollout:?} is released unchecked; give \
             it the annotation `{CHECK_ANNOTATION}: {name}`"
        ),
    ))
}

/// Holds the `steps` of a RolloutCheck against each rollout that names it.
pub(super) fn steps(check: &Value, set: &ManifestSet) -> Vec<Finding> {
    let spec = RolloutCheckSpec::deserialize(&check["spec"]).ok();
    let Some(spec) = spec.filter(|it| it.to_engine().is_ok()) else { return Vec::new() };
    let of_rollout = |rollout: &Value| {
        let owner = format!("{:?}", title(rollout));
        if front(rollout) == Some(Front::Rollout) {
            let steps = settings_of(rollout)["steps"].as_array().map_or(0, Vec::len);
            return spec.step_findings(&owner, "step", &Vec::from_iter((1..).take(steps)));
        }
        // Any percent may be asked for later. Only the present one and the last are certain.
        let named = spec.checks.iter().flat_map(|it| &it.steps).flatten().copied();
        let percents = named.chain(u32::deserialize(&rollout["spec"]["percent"])).chain([100]);
        let percents = BTreeSet::from_iter(percents.filter(|it| (1..=100).contains(it)));
        spec.step_findings(&owner, "percent", &Vec::from_iter(percents))
    };
    set.objects().filter(|it| is_rollout(it) && names(it, check)).flat_map(of_rollout).collect()
}

fn is_rollout(object: &Value) -> bool {
    front(object).is_some()
}

fn annotation(rollout: &Value) -> Option<&str> {
    rollout["metadata"]["annotations"][CHECK_ANNOTATION].as_str()
}

fn names(rollout: &Value, check: &Value) -> bool {
    annotation(rollout).is_some_and(|name| check["metadata"]["name"] == name)
        && namespace(rollout) == namespace(check)
}

fn is_named(check: &Value, set: &ManifestSet) -> bool {
    set.objects().any(|it| is_rollout(it) && names(it, check))
}
