use engine::analysis::{CheckResult, Job, Reason, When};
use engine::checks::Run;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::*;
use crate::{Front, Key, Subject};

fn run(when: When, second: i64) -> Run {
    let result = CheckResult::held("migrate", Reason::NotConfigured, "");
    let since = Timestamp::from_second(second).unwrap();
    Run { when, step: 1, since, result, job: None, waiver: None, obsolete: false }
}

fn rollout(name: &str) -> Subject {
    Subject::new(Front::Rollout, Key::new("shop", name))
}

fn created(
    when: When,
    release_image: Option<bool>,
    spec: &Value,
    services: &[Value],
) -> Result<Value, String> {
    let workload = json!({"selector": {"matchLabels": {"app": "web", "tier": "front"}}, "template": {
        "metadata": {"labels": {"app": "web", "tier": "front", "team": "a"}},
        "spec": {"containers": [{"image": "registry:5000/web:2"}]},
    }});
    let job = Job { cron_job: "migrate".to_owned(), timeout_seconds: 600, release_image };
    let plan = Plan {
        rollout: &rollout("web"),
        uid: "u",
        run: &run(when, 0),
        job: &job,
        workload: &workload,
    };
    manifest(plan, &json!({"spec": {"suspend": true, "jobTemplate": {"spec": spec}}}), services)
}

#[test]
fn a_job_is_created_suspended_with_a_deadline_and_cannot_expire_before_its_release() {
    let spec = json!({"ttlSecondsAfterFinished": 0, "activeDeadlineSeconds": 900, "template": {"spec": {}}});
    let job = created(When::DuringStep, None, &spec, &[]).unwrap();
    assert_eq!(
        job["spec"],
        json!({"suspend": true, "backoffLimit": 0, "activeDeadlineSeconds": 600, "template": {"spec": {}}})
    );
    assert!(is_held(&job));
    assert_eq!(release_patch(&job)["spec"], json!({"ttlSecondsAfterFinished": 0}));
}

#[test]
fn a_name_is_a_label_and_belongs_to_one_run() {
    let long = rollout(&"web.".repeat(60));
    let names = [0, 0, 1].map(|second| name(&long, &run(When::BeforeRelease, second)));
    assert!(names[0] == names[1] && names[1] != names[2]);
    assert!(resources::label::is_dns_label(&names[0]), "{names:?}");
}

#[test]
fn its_pods_lose_only_the_labels_by_which_the_workloads_services_would_select_them() {
    let service = |selector: Value| json!({"spec": {"selector": selector}});
    let own = json!({"app": "web", "team": "a", "role": "job"});
    for (labels, services, expect) in [
        (
            &own,
            vec![service(json!({"app": "web", "tier": "front"})), json!({"spec": {}})],
            own.clone(),
        ),
        (&own, vec![service(json!({"role": "job"}))], own.clone()),
        (
            &own,
            vec![service(json!({"app": "web", "pod-template-hash": "7f9"}))],
            json!({"team": "a", "role": "job"}),
        ),
        (&json!({"app": "web", "tier": "front", "team": "a"}), vec![], json!({"team": "a"})),
    ] {
        let spec = json!({"template": {"metadata": {"labels": labels}, "spec": {}}});
        let job = created(When::BeforeTraffic, None, &spec, &services).unwrap();
        assert_eq!(job["spec"]["template"]["metadata"]["labels"], expect);
    }
}

#[test]
fn a_migration_waits_for_the_released_image_unless_the_check_decides() {
    let image = |when, release_image, image: &str| {
        let spec = json!({"template": {"spec": {"initContainers": [{"image": image}]}}});
        let job = created(when, release_image, &spec, &[]);
        job.map(|it| it["spec"]["template"]["spec"]["initContainers"][0]["image"].clone())
    };
    let (old, new) = ("registry:5000/web:1", "registry:5000/web:2");
    assert!(
        image(When::BeforeRelease, None, old)
            .unwrap_err()
            .contains("but the release has registry:5000/web:2")
    );
    for (when, release_image, own, expect) in [
        (When::BeforeRelease, None, new, new),
        (When::BeforeRelease, Some(true), "registry:5000/web@sha256:00", new),
        (When::BeforeRelease, Some(false), old, old),
        (When::BeforeRelease, Some(true), "registry:5000/psql", "registry:5000/psql"),
        (When::BeforeTraffic, None, old, old),
    ] {
        assert_eq!(image(when, release_image, own), Ok(json!(expect)));
    }
}

#[test]
fn only_the_end_of_its_own_program_is_a_failure() {
    let job = |kind: &str, reason: &str| {
        let conditions = [json!({"type": kind, "status": "True", "reason": reason})];
        json!({"spec": {"activeDeadlineSeconds": 60}, "status": {"startTime": "1970-01-01T00:00:00Z", "conditions": conditions}})
    };
    let pod =
        |state: Value| json!({"status": {"containerStatuses": [{"name": "main", "state": state}]}});
    let exit = |reason: &str| {
        pod(json!({"terminated": {"exitCode": 3, "reason": reason, "message": "sesame"}}))
    };
    let with = |mut pod: Value, kind: &str, status: &str| {
        pod["status"]["conditions"] = json!([{"type": kind, "status": status}]);
        pod
    };
    let (active, failed) = (job("Other", ""), job("Failed", "BackoffLimitExceeded"));
    let creating = pod(json!({"waiting": {"reason": "ContainerCreating"}}));
    for (job, pod, age, expect) in [
        (&job("Complete", ""), None, 0, "Complete"),
        (
            &failed,
            Some(exit("Error")),
            0,
            r#"Failed("BackoffLimitExceeded, container main exited with 3 (Error)")"#,
        ),
        (
            &failed,
            Some(exit("StartError")),
            0,
            r#"NeverRan("container main ended with StartError")"#,
        ),
        (&failed, Some(with(exit("Error"), "DisruptionTarget", "True")), 0, "Disrupted"),
        (&failed, None, 0, "Disrupted"),
        (&job("Failed", "DeadlineExceeded"), None, 0, "DeadlineExceeded(60)"),
        (&active, Some(pod(json!({"running": {}}))), 500, "Running"),
        (&active, Some(pod(json!({"waiting": {"reason": "ImagePullBackOff"}}))), 1, "Stuck"),
        (&active, None, 29, "Starting"),
        (&active, None, 30, "Stuck"),
        (&active, Some(with(json!({}), "PodScheduled", "False")), 30, "Stuck"),
        (&active, Some(creating.clone()), 119, "Starting"),
        (&active, Some(creating), 120, "Stuck"),
        (&json!({"spec": {"suspend": true}}), None, 0, "Stuck(\"a person or a queue"),
    ] {
        let found =
            format!("{:?}", outcome(job, pod.as_slice(), Timestamp::from_second(age).unwrap()));
        assert!(found.starts_with(expect), "{found} is not {expect}");
    }
}
