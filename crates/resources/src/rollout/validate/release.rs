//! Validates a BatchRelease. OpenKruise has no such checks, and panics or stalls on what we reject
//! here.

use serde_json::Value;

use super::steps::{order, size, whole};
use super::{ValidationOptions, rollout::threshold, workload};
use crate::finding::Finding;
use crate::rollout::convert::Version;

const PLAN: &str = "spec.releasePlan";
const BATCHES: &str = "spec.releasePlan.batches";

pub(super) fn check(
    release: &Value,
    version: Version,
    rules: ValidationOptions,
    out: &mut Vec<Finding>,
) {
    let at = |path: &str| {
        path.split('.').try_fold(release, |value, key| value.get(key)).filter(|v| !v.is_null())
    };
    let place = match version {
        Version::V1beta1 => "spec.workloadRef",
        Version::V1alpha1 => "spec.targetReference.workloadRef",
    };
    workload(at(place), place, rules, out);

    let batches = at(BATCHES).and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
    if batches.is_empty() {
        out.push(Finding::error(BATCHES, "is empty; a release needs at least one batch"));
    }
    // A Rollout asks for no Pod at all while it sends superseded ones back.
    let owners = at("metadata.ownerReferences").and_then(Value::as_array);
    let only_reverts = owners.into_iter().flatten().any(|owner| owner["kind"] == "Rollout")
        && batches.iter().all(|batch| batch["canaryReplicas"] == 0);
    let sizes: Vec<_> = batches
        .iter()
        .filter(|_| !only_reverts)
        .enumerate()
        .map(|(index, batch)| {
            let path = format!("{BATCHES}[{index}].canaryReplicas");
            size(batch.get("canaryReplicas")?, &path, out)
        })
        .collect();
    order(&sizes, "canaryReplicas", BATCHES, out);
    let is = |path: String, word: &str| at(&path).is_some_and(|it| it == word);
    if is(format!("{PLAN}.rollingStyle"), "BlueGreen") && is(format!("{place}.kind"), "CloneSet") {
        whole(&sizes, "canaryReplicas", BATCHES, out);
    }
    threshold(at(&format!("{PLAN}.failureThreshold")), PLAN, out);

    let path = format!("{PLAN}.batchPartition");
    let partition = at(&path).and_then(Value::as_i64);
    let count = i64::try_from(batches.len()).unwrap_or(i64::MAX);
    match partition {
        Some(partition) if partition < 0 => {
            let remedy = "is negative; 0 is the first batch, and omitting it ends the release";
            out.push(Finding::error(path, remedy));
        }
        Some(partition) if partition >= count && count > 0 => out.push(Finding::warning(
            path,
            format!("is {partition}, past the last batch, which is {}", count - 1),
        )),
        _ => {}
    }
    let path = format!("{PLAN}.finalizingPolicy");
    if let Some(policy) = at(&path).and_then(Value::as_str)
        && !["", "WaitResume", "Immediate"].contains(&policy)
    {
        out.push(Finding::error(path, format!("{policy:?} is not one of WaitResume, Immediate")));
    }
    style(at, place, out);
}

fn style<'a>(at: impl Fn(&str) -> Option<&'a Value>, place: &str, out: &mut Vec<Finding>) {
    let text = |path: &str| at(path).and_then(Value::as_str).unwrap_or_default();
    let path = format!("{PLAN}.rollingStyle");
    let surges = ["Deployment", "CloneSet"].contains(&text(&format!("{place}.kind")));
    match text(&path) {
        "BlueGreen" if !surges => out.push(Finding::error(
            path,
            "BlueGreen needs a Deployment or a CloneSet; use Partition",
        )),
        // Kinds other than Deployment are released in batches even if a canary is requested.
        "" | "Partition" | "Canary" | "BlueGreen" => {}
        other => out.push(Finding::error(
            path,
            format!("{other:?} is not one of Partition, Canary, BlueGreen"),
        )),
    }
}
