//! What a started Job and its Pods say. No text of a container is quoted, because that may hold a secret.

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

/// The reasons for which a container waits until somebody helps.
const FAULTS: [&str; 6] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "ErrImageNeverPull",
    "InvalidImageName",
    "CreateContainerConfigError",
    "CreateContainerError",
];
/// How long a Pod may take to be created and scheduled, and then to start, before people hear of it.
const TO_SCHEDULE: SignedDuration = SignedDuration::from_secs(30);
const TO_START: SignedDuration = SignedDuration::from_secs(120);

/// Where a Job stands. Each text is a clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// No container has run yet, and nothing is amiss.
    Starting,
    /// A container runs, or has run.
    Running,
    /// Its Pod cannot start, but Kubernetes goes on trying.
    Stuck(String),
    /// It has succeeded.
    Complete,
    /// Its own program has failed.
    Failed(String),
    /// It was ended after this many seconds, and its Pods with it.
    DeadlineExceeded(u64),
    /// It has ended, because its program could not be started.
    NeverRan(String),
    /// It has ended, because its Pod was taken away.
    Disrupted,
}

/// `pods` are the Job's.
pub fn outcome(job: &Value, pods: &[Value], now: Timestamp) -> Outcome {
    if condition(job, "Complete", "True").is_some() {
        return Outcome::Complete;
    }
    if let Some(failed) = condition(job, "Failed", "True") {
        return failure(job, failed["reason"].as_str().unwrap_or("Failed"), pods);
    }
    // Its deadline stands still meanwhile.
    if job["spec"]["suspend"] == true {
        return Outcome::Stuck("a person or a queue has suspended its Job".to_owned());
    }
    let started: Option<Timestamp> =
        job["status"]["startTime"].as_str().and_then(|it| it.parse().ok());
    let age = started.map_or(SignedDuration::ZERO, |at| now.duration_since(at));
    let fault = pods.iter().flat_map(containers).find_map(|container| {
        let reason =
            container["state"]["waiting"]["reason"].as_str().filter(|it| FAULTS.contains(it))?;
        // The two take turns, and each change would be a write.
        let reason = reason.replace("ImagePullBackOff", "ErrImagePull");
        let image = container["image"].as_str().filter(|_| reason.contains("Image"));
        Some(reason + &image.map(|it| format!(" for {it}")).unwrap_or_default())
    });
    let has_run = |it: &Value| it["state"]["running"].is_object() || exit(it).is_some();
    let is_unschedulable = pods.iter().any(|pod| condition(pod, "PodScheduled", "False").is_some());
    match fault {
        Some(reason) => Outcome::Stuck(format!("a container waits with {reason}")),
        None if pods.iter().flat_map(containers).any(has_run) => Outcome::Running,
        None if age < TO_SCHEDULE => Outcome::Starting,
        None if pods.is_empty() => {
            Outcome::Stuck("it has no Pod, as under a quota or a policy".to_owned())
        }
        None if is_unschedulable => Outcome::Stuck("no Node takes its Pod".to_owned()),
        None if age < TO_START => Outcome::Starting,
        None => Outcome::Stuck("no container has started, as when a volume is missing".to_owned()),
    }
}

fn failure(job: &Value, reason: &str, pods: &[Value]) -> Outcome {
    if reason == "DeadlineExceeded" {
        return Outcome::DeadlineExceeded(
            job["spec"]["activeDeadlineSeconds"].as_u64().unwrap_or_default(),
        );
    }
    let undisturbed = Vec::from_iter(
        pods.iter().filter(|it| condition(it, "DisruptionTarget", "True").is_none()),
    );
    let exits =
        undisturbed.iter().copied().flat_map(containers).filter_map(|it| Some((it, exit(it)?)));
    let is_start =
        |end: &Value| matches!(end["reason"].as_str(), Some("StartError" | "ContainerCannotRun"));
    let worst = exits.filter(|(_, end)| end["exitCode"] != 0).min_by_key(|(_, end)| is_start(end));
    let Some((container, end)) = worst else {
        return match undisturbed.first() {
            Some(pod) if pod["status"]["phase"] == "Failed" => Outcome::NeverRan(format!(
                "its Node refused it with {}",
                word(&pod["status"]["reason"])
            )),
            // Kubernetes deletes the Pods that it has restarted in place.
            _ if job["spec"]["template"]["spec"]["restartPolicy"] == "OnFailure" => {
                Outcome::Failed(reason.to_owned())
            }
            _ => Outcome::Disrupted,
        };
    };
    let (name, how) = (word(&container["name"]), word(&end["reason"]));
    if is_start(end) {
        return Outcome::NeverRan(format!("container {name} ended with {how}"));
    }
    Outcome::Failed(format!("{reason}, container {name} exited with {} ({how})", end["exitCode"]))
}

fn condition<'a>(object: &'a Value, kind: &str, status: &str) -> Option<&'a Value> {
    object["status"]["conditions"]
        .as_array()?
        .iter()
        .find(|it| it["type"] == kind && it["status"] == status)
}

fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    ["initContainerStatuses", "containerStatuses"]
        .into_iter()
        .filter_map(|it| pod["status"][it].as_array())
        .flatten()
}

/// How a container has last ended.
fn exit(container: &Value) -> Option<&Value> {
    container["state"].get("terminated").or(container["lastState"].get("terminated"))
}

fn word(value: &Value) -> &str {
    value.as_str().unwrap_or("no reason")
}
