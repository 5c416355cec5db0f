//! Checks a rollout's annotations: their names, their values, and whether the workload can follow them.

use engine::front::rollout::ACCEPT_LOST_NODES;
use serde_json::Value;

use super::{ANNOTATIONS, InvalidRule, MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST, UpdateRules};
use crate::checks::{self, CHECK_ANNOTATION};
use crate::finding::{Finding, FindingKind};
use crate::step_check;
use crate::structural::suggestion;

/// Checks a StatefulsetRollout.
pub(crate) fn statefulset_rollout(rollout: &Value) -> Vec<Finding> {
    let spec = &rollout["spec"];
    let no_choice = (spec["versionLeak"] == "Prevent").then(|| {
        "under `versionLeak: Prevent` a partition updates them by ordinal; set spec.versionLeak to \
         Report or Pause"
            .to_owned()
    });
    let mut findings = check(rollout, no_choice, ordered_ready(&spec["statefulset"]));
    findings.extend(misplaced(&spec["statefulset"], "spec.statefulset."));
    findings
}

/// Warns of the annotations on an object that is no rollout. `path` leads to it, and is empty or ends with a dot.
pub fn misplaced(object: &Value, path: &str) -> Vec<Finding> {
    let warning = |name| {
        Finding::warning(
            format!("{path}{}", path_of(name)),
            "has no effect here; move it to the metadata of the Rollout or StatefulsetRollout",
        )
    };
    let annotations = known().filter(|name| has(object, name)).map(warning);
    annotations.chain(as_labels(object, path)).collect()
}

fn as_labels(object: &Value, path: &str) -> Vec<Finding> {
    let warning = |name| {
        Finding::warning(
            format!("{path}metadata.labels.{name}"),
            "has no effect as a label; move it to metadata.annotations of the Rollout or \
             StatefulsetRollout",
        )
    };
    let labels = &object["metadata"]["labels"];
    known().filter(|name| labels.get(name).is_some()).map(warning).collect()
}

/// `no_choice` says why Sluice cannot choose the Pods, and `no_effect` why it cannot set their pace.
pub(crate) fn check(
    rollout: &Value,
    no_choice: Option<String>,
    no_effect: Option<String>,
) -> Vec<Finding> {
    let invalid = UpdateRules::read(rollout).err().into_iter().flatten();
    let mut findings: Vec<Finding> = invalid.map(Finding::from).collect();
    if let Some(why) = no_choice {
        let message =
            format!("needs Sluice to choose the Pods, but {why}, or remove the annotation");
        findings.extend(
            [UPDATE_BY, UPDATE_LAST].into_iter().filter(|name| has(rollout, name)).map(|name| {
                Finding {
                    kind: FindingKind::NoChoiceOfPods,
                    ..Finding::error(path_of(name), &message)
                }
            }),
        );
    }
    if let Some(why) = no_effect.filter(|_| has(rollout, MAX_UNAVAILABLE)) {
        findings.push(Finding::warning(path_of(MAX_UNAVAILABLE), format!("has no effect: {why}")));
    }
    let keys = rollout["metadata"]["annotations"].as_object().into_iter().flatten();
    findings.extend(keys.filter_map(|(key, _)| misspelt(key)));
    findings.extend(as_labels(rollout, ""));
    findings.extend(checks::impossible_name(rollout));
    findings.extend(step_check::impossible_waiver(rollout));
    findings
}

pub(crate) fn ordered_ready(statefulset: &Value) -> Option<String> {
    (statefulset["spec"]["podManagementPolicy"] != "Parallel").then(|| {
        "under OrderedReady (the default) Pods always go one at a time; create the StatefulSet with \
         `podManagementPolicy: Parallel`"
            .to_owned()
    })
}

/// Without this warning, a typo would release all zones at once, or unchecked.
fn misspelt(key: &str) -> Option<Finding> {
    // That one may be on the DaemonSet too, so it is never misplaced.
    let names = || known().chain([ACCEPT_LOST_NODES]);
    if names().any(|name| name == key) {
        return None;
    }
    let lower = key.to_lowercase();
    let (prefix, name) = lower.split_once('/').unwrap_or(("", &lower));
    let is_ours = prefix.contains("sluice") || strsim::osa_distance(prefix, "sluice.dev") <= 2;
    let meant = names().find(|known| {
        let edits = strsim::osa_distance(name, known.trim_start_matches("sluice.dev/"));
        (is_ours && edits <= 2) || (prefix.is_empty() && edits == 0)
    })?;
    let message =
        format!("is no annotation of Sluice and has no effect{}", suggestion(Some(meant)));
    Some(Finding::warning(path_of(key), message))
}

/// The annotations that users write on a rollout.
fn known() -> impl Iterator<Item = &'static str> {
    ANNOTATIONS.into_iter().chain([CHECK_ANNOTATION])
}

fn has(object: &Value, annotation: &str) -> bool {
    !object["metadata"]["annotations"][annotation].is_null()
}

fn path_of(annotation: &str) -> String {
    format!("metadata.annotations.{annotation}")
}

impl From<InvalidRule> for Finding {
    fn from(invalid: InvalidRule) -> Self {
        let message = format!("{}; write {}", invalid.problem, invalid.expected());
        Self { kind: FindingKind::InvalidRule, ..Self::error(path_of(invalid.annotation), message) }
    }
}

#[cfg(test)]
mod tests;
