//! The Job that Sluice creates, and its two later changes.

use engine::analysis::{Job, When};
use engine::checks::Run;
use resources::canonical::fingerprint;
use serde_json::{Map, Value, json};

use crate::subject::Subject;

/// On a Job that Sluice has yet to start. Whoever suspends it later is not overruled.
const HELD: &str = "sluice.dev/held";
/// The template's `ttlSecondsAfterFinished`, which may only apply once the result is stored.
const KEEP: &str = "sluice.dev/keep-seconds";
/// Long enough to read the log of a night's failure.
const KEEP_SECONDS: u64 = 86_400;
/// With the hash, a name stays within the 63 characters of the label that has it.
const LONGEST_PREFIX: usize = 52;

/// What a Job is made for.
#[derive(Clone, Copy)]
pub struct Plan<'a> {
    /// The rollout, which owns it.
    pub rollout: &'a Subject,
    /// The rollout's UID.
    pub uid: &'a str,
    /// The run.
    pub run: &'a Run,
    /// What the check says.
    pub job: &'a Job,
    /// The workload's `spec`.
    pub workload: &'a Value,
}

/// The name of a run's Job. A restarted operator gets the same.
pub fn name(rollout: &Subject, run: &Run) -> String {
    let identity =
        json!([rollout.front.kind(), rollout.key.name, run.name(), run.since.as_second()]);
    let prefix = format!("{}-{}", rollout.key.name, run.name()).replace('.', "-");
    let prefix = String::from_iter(prefix.chars().take(LONGEST_PREFIX));
    let hash = fingerprint(&identity);
    format!("{}-{}", prefix.trim_end_matches('-'), &hash[hash.len() - 10..])
}

/// The suspended Job, or why `cron_job` cannot give one. `services` are those of the namespace.
pub fn manifest(plan: Plan<'_>, cron_job: &Value, services: &[Value]) -> Result<Value, String> {
    let Plan { rollout, uid, run, job, workload } = plan;
    if cron_job["spec"]["suspend"] != true {
        return Err(format!(
            "CronJob {} is not suspended, so it would also run by its schedule; set its spec.suspend to true",
            job.cron_job
        ));
    }
    let template = &cron_job["spec"]["jobTemplate"];
    let mut spec = template["spec"].as_object().cloned().unwrap_or_default();
    let keep = spec.remove("ttlSecondsAfterFinished").and_then(|it| it.as_u64());
    spec.retain(|field, _| !["selector", "manualSelector"].contains(&field.as_str()));
    // By default Kubernetes would try a migration seven times.
    if !spec.contains_key("backoffLimitPerIndex") {
        spec.entry("backoffLimit").or_insert(json!(0));
    }
    let mut spec = Value::Object(spec);
    let own_deadline = spec["activeDeadlineSeconds"].as_u64().unwrap_or(u64::MAX);
    spec["activeDeadlineSeconds"] = json!(own_deadline.min(job.timeout_seconds.into()));
    spec["suspend"] = json!(true);
    follow_images(plan, &mut spec["template"]["spec"])?;
    if let Some(labels) =
        spec.pointer_mut("/template/metadata/labels").and_then(Value::as_object_mut)
    {
        leave_selectors(labels, workload, services);
    }

    let mut metadata = json!({
        "name": name(rollout, run),
        "namespace": rollout.key.namespace,
        "labels": template["metadata"]["labels"],
        "annotations": template["metadata"]["annotations"],
        // Not the CronJob, whose history limit could delete it before its result is stored.
        "ownerReferences": [{
            "apiVersion": rollout.front.api_version(),
            "kind": rollout.front.kind(),
            "name": rollout.key.name,
            "uid": uid,
        }],
    });
    metadata["labels"][resources::checks::CHECK_ANNOTATION] = json!(run.name());
    metadata["annotations"][HELD] = json!("true");
    metadata["annotations"][KEEP] = json!(keep.unwrap_or(KEEP_SECONDS).to_string());
    Ok(json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}))
}

/// Whether the Job has yet to be started.
pub fn is_held(job: &Value) -> bool {
    job["metadata"]["annotations"][HELD].is_string() && job["spec"]["suspend"] == true
}

/// The merge patch that starts the Job with this UID, and no other.
pub fn start_patch(uid: &str) -> Value {
    json!({"metadata": {"uid": uid, "annotations": {HELD: null}}, "spec": {"suspend": false}})
}

/// The merge patch that lets Kubernetes delete a finished Job.
pub fn release_patch(job: &Value) -> Value {
    let keep = job["metadata"]["annotations"][KEEP].as_str().and_then(|it| it.parse::<i32>().ok());
    let keep = keep.map_or(KEEP_SECONDS, |it| it.unsigned_abs().into());
    json!({"metadata": {"uid": job["metadata"]["uid"]}, "spec": {"ttlSecondsAfterFinished": keep}})
}

/// Helm applies a CronJob after its Deployment, so for a moment it still has the migration of the old version.
fn follow_images(plan: Plan<'_>, pod: &mut Value) -> Result<(), String> {
    let released = plan.workload["template"]["spec"]["containers"].as_array().into_iter().flatten();
    let released = Vec::from_iter(released.filter_map(|it| it["image"].as_str()));
    for list in ["initContainers", "containers"] {
        for container in pod.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            let own = container["image"].as_str().unwrap_or_default();
            let newer = released.iter().find(|it| repository(it) == repository(own));
            let Some(newer) = newer.filter(|_| !released.contains(&own)) else { continue };
            match plan.job.release_image {
                Some(true) => container["image"] = json!(newer),
                None if plan.run.when == When::BeforeRelease => {
                    return Err(format!(
                        "CronJob {} has the image {own}, but the release has {newer}; update the CronJob, or set \
                         job.releaseImage to true or false",
                        plan.job.cron_job
                    ));
                }
                _ => {}
            }
        }
    }
    Ok(())
}

fn repository(image: &str) -> &str {
    let name = image.split('@').next().unwrap_or(image);
    // A colon before the last slash is a registry's port.
    name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).map_or(name, |(name, _)| name)
}

/// Removes the labels by which the workload, or a Service of its Pods, would select the Job's Pods too.
fn leave_selectors(labels: &mut Map<String, Value>, workload: &Value, services: &[Value]) {
    let of_pods = &workload["template"]["metadata"]["labels"];
    let selectors = services.iter().map(|it| &it["spec"]["selector"]);
    for selector in
        selectors.chain([&workload["selector"]["matchLabels"]]).filter_map(Value::as_object)
    {
        // The others name a revision or a Pod, and a release adds and removes them.
        let lasting =
            Vec::from_iter(selector.iter().filter(|(key, _)| of_pods.get(key.as_str()).is_some()));
        let selects_both = lasting.iter().all(|(key, value)| {
            of_pods[key.as_str()] == **value && labels.get(key.as_str()) == Some(value)
        });
        if selects_both {
            labels.retain(|key, _| lasting.iter().all(|(selected, _)| *selected != key));
        }
    }
}
