//! Matches the annotation `sluice.dev/check` with the RolloutChecks in the files.
//!
//! Either may be applied from elsewhere, so only a pair that misses each other gets a warning.

use std::collections::BTreeSet;

use engine::analysis::When;
use objects::Front;
use resources::Finding;
use resources::checks::{CHECK_ANNOTATION, KIND, RolloutCheckSpec, SECRET_LABEL};
use resources::rollout::settings_of;
use serde::Deserialize;
use serde_json::Value;

use crate::object::{front, namespace, shared_name, title};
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

/// Warns of a CronJob, Secret or rollout in the files with which a check cannot do what it says.
pub(super) fn neighbours(check: &Value, set: &ManifestSet) -> Vec<Finding> {
    let Ok(spec) = RolloutCheckSpec::deserialize(&check["spec"]) else { return Vec::new() };
    let beside = |kind: &str, name: &str| {
        let is_it = |it: &&Value| it["kind"] == kind && it["metadata"]["name"] == name;
        set.objects().filter(is_it).filter(|it| namespace(it) == namespace(check)).last()
    };
    let unrouted = set.objects().find(|it| is_rollout(it) && names(it, check) && !is_routed(it));
    let mut findings = Vec::new();
    for (index, one) in spec.checks.iter().enumerate() {
        let mut warn = |field: &str, problem: String, action: &str| {
            findings.push(
                Finding::warning(format!("spec.checks[{index}].{field}"), problem)
                    .with_action(action),
            );
        };
        let cron_job = one.job.as_ref().and_then(|job| beside("CronJob", &job.cron_job));
        if let Some(it) = cron_job.filter(|it| it["spec"]["suspend"] != true) {
            let problem = format!(
                "names {:?}, which is not suspended, so the release will be held",
                title(it)
            );
            warn("job.cronJob", problem, "set its spec.suspend to true");
        }
        let other =
            set.objects().find(|it| it["kind"] == "CronJob" && namespace(it) == namespace(check));
        if let Some((job, it)) = one.job.as_ref().zip(other).filter(|_| cron_job.is_none()) {
            let problem = format!(
                "names {:?}, which is not in the files, but {:?} is",
                job.cron_job,
                title(it)
            );
            warn("job.cronJob", problem, "make sure that it exists, or the release will be held");
        }
        for (index, header) in one.headers.iter().flatten().enumerate() {
            let secret =
                header.value_from.as_ref().and_then(|it| beside("Secret", &it.secret_key_ref.name));
            if let Some(it) = secret.filter(|it| it["metadata"]["labels"][SECRET_LABEL] != "true") {
                let problem = format!("names {:?}, which hooks may not send", title(it));
                let action = format!("give it the label {SECRET_LABEL}: \"true\"");
                warn(&format!("headers[{index}].valueFrom"), problem, &action);
            }
        }
        if let Some(it) = unrouted.filter(|_| one.place() == When::BeforeTraffic) {
            let problem = format!(
                "is BeforeTraffic, but {:?} routes no traffic, so its Pods get requests as soon as they are ready",
                title(it)
            );
            warn(
                "when",
                problem,
                "use a Rollout with `trafficRoutings`, if no request may come first",
            );
        }
    }
    findings
}

/// Whether any step keeps requests from its Pods until it gives them a share.
fn is_routed(rollout: &Value) -> bool {
    let settings = settings_of(rollout);
    let mut steps = settings["steps"].as_array().into_iter().flatten();
    shared_name(rollout).is_some()
        || steps.any(|step| ["traffic", "weight", "matches"].iter().any(|it| !step[it].is_null()))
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
