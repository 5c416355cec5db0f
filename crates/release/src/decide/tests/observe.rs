//! From what a cluster shows to the state of its target.

use std::time::Duration;

use bedrock::{ATTEMPT_ANNOTATION, IDENTITY_ANNOTATION, ServiceKind};
use engine::world::{Pod, PodFields, Trouble};
use resources::canonical::fingerprint;
use serde_json::{Value, json};

use super::fixtures::{
    NAME, caller, cluster, condition, launched, patched, pod, pod_index, pod_spec, restarted,
    rollout, workload,
};
use crate::decide::advance::advance;
use crate::decide::observe::{self, WriteError, WriteResult};
use crate::decide::pods;
use crate::decide::view::Viewer;
use crate::live::ClusterCache;
use crate::model::ReleaseState::{Blocked, Failed, Paused, Running, Silent, Waiting};
use crate::model::{Moment, ReasonCode as Code, ReleaseState};
use crate::record::{ReleaseRecord, WriteReceipt};
use crate::settings::{ReleaseSettings, ReleaseTimings};

/// A release at 1% whose first write has gone through.
pub(super) fn written(kind: ServiceKind) -> ReleaseRecord {
    let mut release = launched(&["a"], "");
    release.details.kind = kind;
    let receipt = WriteReceipt {
        generation: 1,
        pod_spec: fingerprint(&pod_spec("app:v1")),
        identity: release.targets[0].attempts[0].identity.clone(),
        template: None,
        template_generation: None,
    };
    release.targets[0].setup.baseline.names.insert("older".into());
    let result = WriteResult { cluster: "a".into(), wanted: 1, result: Ok(Some(receipt)) };
    observe::write(&mut release, &result, Moment::default());
    release
}

/// Adds the annotations of the release's attempt.
pub(super) fn stamped(object: Value, release: &ReleaseRecord) -> Value {
    let attempt = release.targets[0].attempt().unwrap();
    let annotations =
        json!({ATTEMPT_ANNOTATION: attempt.id, IDENTITY_ANNOTATION: attempt.identity});
    patched(object, &json!({"metadata": {"annotations": annotations}}))
}

pub(super) fn statefulset_rollout(release: &ReleaseRecord, patch: &Value) -> Value {
    let object = json!({
        "kind": "StatefulsetRollout",
        "metadata": {"name": NAME, "generation": 1},
        "spec": {"percent": 1, "statefulset": workload("StatefulSet")},
        "status": {"observedGeneration": 1, "phase": "RolloutInProgress", "updateRevision": "new"},
    });
    patched(stamped(object, release), patch)
}

/// The target's state after the cluster has looked the same for `seconds`.
pub(super) fn state_after(
    mut release: ReleaseRecord,
    cache: ClusterCache,
    seconds: u64,
) -> (ReleaseState, Code) {
    let fleet = [("a".to_owned(), cache)].into();
    for now in [Moment::default(), Moment::default() + Duration::from_secs(seconds)] {
        let before = release.clone();
        observe::caches(&mut release, &fleet, &[], &ReleaseTimings::default(), now);
        advance(&before, &mut release, now);
    }
    let target = &release.targets[0];
    (target.state(), target.known_reason().unwrap().code)
}

#[test]
fn a_target_shows_the_domain_that_its_status_names() {
    let mut release = written(ServiceKind::StatefulSet);
    let (caller, settings, now) = (caller(), ReleaseSettings::new(""), Moment::default());
    for domain in [Some("zone-b"), None] {
        let before = release.clone();
        let rollout = statefulset_rollout(&release, &json!({"status": {"domain": domain}}));
        let fleet = [("a".to_owned(), cluster(&[rollout]))].into();
        observe::caches(&mut release, &fleet, &[], &settings.timings, now);
        advance(&before, &mut release, now);
        let view =
            Viewer { caller: &caller, settings: &settings, now }.release(&release, &[], &fleet);
        assert_eq!(view.targets[0].domain.as_deref(), domain);
    }
}

#[test]
fn statefulset_rollout_status_decides_the_state() {
    let stopped = |phase, reason| json!({"phase": phase, "conditions": [condition("Progressing", false, reason)]});
    let blocked = |reason| json!({"conditions": [condition("Blocked", true, reason)]});
    for (status, expected) in [
        (json!({}), (Running, Code::Moving)),
        (stopped("RolloutDone", "Completed"), (Waiting, Code::PhaseReached)),
        (stopped("RolloutPaused", "PauseRequested"), (Paused, Code::Paused)),
        (stopped("RolloutPaused", "LeakFound"), (Blocked, Code::LeakFound)),
        (stopped("RolloutFailed", "ProgressDeadlineExceeded"), (Failed, Code::NoProgress)),
        (stopped("RolloutFailed", "InvalidStatefulSet"), (Failed, Code::InvalidManifest)),
        (stopped("RolloutFailed", "FromANewerOperator"), (Failed, Code::Other)),
        (blocked("BudgetExhausted"), (Blocked, Code::BudgetExhausted)),
        (blocked("EvictionRefused"), (Blocked, Code::WriteRefused)),
        (blocked("FromANewerOperator"), (Blocked, Code::Other)),
        (
            json!({"conditions": [condition("Blocked", false, "NotBlocked")]}),
            (Running, Code::Moving),
        ),
        (json!({"phase": "FromANewerOperator"}), (Running, Code::Moving)),
        (json!({"phase": "RolloutDone", "replicas": "unreadable"}), (Blocked, Code::Other)),
    ] {
        let release = written(ServiceKind::StatefulSet);
        let cache = cluster(&[statefulset_rollout(&release, &json!({"status": status}))]);
        assert_eq!(state_after(release, cache, 0), expected, "{status}");
    }
}

#[test]
fn rollout_and_deployment_status_decide_the_state() {
    let held =
        json!({"metadata": {"annotations": {resources::rollout::names::IN_PROGRESSING: "{}"}}});
    let waits = |step| json!({"canaryStatus": {"currentStepIndex": step, "currentStepState": "StepPaused"}});
    let (healthy, deadline) = (json!({"phase": "Healthy"}), "ProgressDeadlineExceeded");
    let stuck = condition("Stuck", true, deadline);
    let stalled = json!({"status": {"conditions": [condition("Progressing", false, deadline)]}});
    let no_quota =
        json!({"status": {"conditions": [condition("ReplicaFailure", true, "FailedCreate")]}});
    for (status, deployment, expected) in [
        (json!({}), &held, (Running, Code::Moving)),
        (waits(1), &held, (Waiting, Code::PhaseReached)),
        // The last step ends by itself.
        (waits(3), &held, (Running, Code::Moving)),
        (json!({"conditions": [stuck]}), &held, (Failed, Code::NoProgress)),
        (
            json!({"conditions": [stuck, condition("Blocked", true, "WorkloadPaused")]}),
            &held,
            (Blocked, Code::WorkloadPaused),
        ),
        (healthy.clone(), &json!({}), (Waiting, Code::PhaseReached)),
        (healthy.clone(), &held, (Running, Code::Moving)),
        (healthy.clone(), &json!({"status": {"replicas": 5}}), (Running, Code::Moving)),
        (healthy, &stalled, (Failed, Code::NoProgress)),
        (json!({}), &no_quota, (Running, Code::PodsNotCreated)),
    ] {
        let release = written(ServiceKind::Deployment);
        let objects = [
            patched(rollout(), &json!({"status": status})),
            patched(workload("Deployment"), deployment),
        ];
        let cache = cluster(&objects.map(|it| stamped(it, &release)));
        assert_eq!(state_after(release, cache, 0), expected, "{status} {deployment}");
    }
}

#[test]
fn a_lagging_cache_gets_time_but_a_foreign_change_does_not() {
    let (unseen, changed) = ((Running, Code::NotSeenYet), (Blocked, Code::ChangedSincePlan));
    let other_image =
        json!({"spec": {"statefulset": {"spec": {"template": {"spec": pod_spec("app:x")}}}}});
    for (patch, at_first, after_a_minute) in [
        (None, unseen, (Failed, Code::WorkloadDeleted)),
        (Some(json!({"metadata": {"generation": 2}})), unseen, (Blocked, Code::NoOperator)),
        (Some(json!({"status": null})), unseen, (Blocked, Code::NoOperator)),
        (
            Some(json!({"metadata": {"annotations": {ATTEMPT_ANNOTATION: "older"}}})),
            unseen,
            changed,
        ),
        (
            Some(json!({"metadata": {"annotations": {ATTEMPT_ANNOTATION: "newer"}}})),
            (Blocked, Code::UnknownRelease),
            (Blocked, Code::UnknownRelease),
        ),
        (Some(json!({"spec": {"percent": 70}})), changed, changed),
        (Some(other_image), changed, changed),
    ] {
        for (seconds, expected) in [(59, at_first), (60, after_a_minute)] {
            let release = written(ServiceKind::StatefulSet);
            let objects = Vec::from_iter(patch.iter().map(|it| statefulset_rollout(&release, it)));
            assert_eq!(
                state_after(release, cluster(&objects), seconds),
                expected,
                "{patch:?} {seconds}"
            );
        }
    }
}

#[test]
fn only_fatal_pod_trouble_takes_a_reached_phase_back() {
    for (phase, revision, reason, expected) in [
        ("RolloutInProgress", "new", "ImagePullBackOff", (Running, Code::ImageUnavailable)),
        ("RolloutInProgress", "new", "Unschedulable", (Running, Code::PodsUnschedulable)),
        ("RolloutInProgress", "old", "CrashLoopBackOff", (Running, Code::Moving)),
        ("RolloutDone", "new", "CrashLoopBackOff", (Running, Code::PodsCrash)),
        ("RolloutDone", "new", "Unschedulable", (Waiting, Code::PhaseReached)),
    ] {
        let trouble = Some(Trouble { reason: reason.into(), message: String::new() });
        let pod = Pod::from(PodFields {
            revision: revision.into(),
            trouble,
            ..PodFields::clone(&pod(3))
        });
        let release = written(ServiceKind::StatefulSet);
        let mut cache =
            cluster(&[statefulset_rollout(&release, &json!({"status": {"phase": phase}}))]);
        cache.own.pods = Some(pod_index([pod]));
        assert_eq!(state_after(release, cache, 0), expected, "{phase} {revision} {reason}");
    }
}

#[test]
fn a_restarted_canary_is_not_offered_until_its_probation_ends() {
    for (min_ready, end, until) in [(0, 60, "00:01:00 UTC"), (90, 90, "00:01:30 UTC")] {
        let mut release = written(ServiceKind::StatefulSet);
        let mut cache = cluster(&[
            statefulset_rollout(&release, &json!({"status": {"phase": "RolloutDone"}})),
            patched(workload("StatefulSet"), &json!({"spec": {"minReadySeconds": min_ready}})),
        ]);
        cache.own.pods = Some(pod_index([restarted(3, Moment::default())]));
        let fleet = [("a".to_owned(), cache)].into();
        for (seconds, is_offered) in [(end - 1, false), (end, true)] {
            let (before, now) = (release.clone(), Moment::default() + Duration::from_secs(seconds));
            observe::caches(&mut release, &fleet, &[], &ReleaseTimings::default(), now);
            advance(&before, &mut release, now);
            let viewer = Viewer { caller: &caller(), settings: &ReleaseSettings::new(""), now };
            let view = viewer.release(&release, &[], &fleet);
            assert_eq!(view.verbs.unwrap().promote.allowed, is_offered, "{seconds}");
            let message = view.reason.message;
            let names_end = message.ends_with(&format!("on probation until 1970-01-01 {until}."));
            assert_eq!(names_end, !is_offered, "{message}");
        }
    }
}

#[test]
fn progress_counts_only_the_new_pods_that_are_ready() {
    let mut release = written(ServiceKind::StatefulSet);
    let many = json!({"spec": {"replicas": 1_600}});
    let status = json!({"status": {"replicas": 1_600, "updatedReplicas": 1}});
    let mut cache =
        cluster(&[statefulset_rollout(&release, &status), patched(workload("StatefulSet"), &many)]);
    let now = Moment::default();
    for (ready_since, ready) in [(None, 0), (Some(now.into()), 1)] {
        cache.own.pods =
            Some(pod_index([Pod::from(PodFields { ready_since, ..PodFields::clone(&pod(15)) })]));
        let (before, fleet) = (release.clone(), [("a".to_owned(), cache.clone())].into());
        observe::caches(&mut release, &fleet, &[], &ReleaseTimings::default(), now);
        advance(&before, &mut release, now);
        let viewer = Viewer { caller: &caller(), settings: &ReleaseSettings::new(""), now };
        let expected = format!("{ready} of 16 new Pods ready, 1,600 in all.");
        assert_eq!(viewer.summary(&release).reason.message, expected);
    }
}

#[test]
fn no_pod_is_new_before_an_operator_has_seen_the_write() {
    for (generation, expected) in [(2, "oooo"), (1, "nnnn")] {
        let release = written(ServiceKind::StatefulSet);
        let patch = json!({"metadata": {"generation": generation}});
        let mut cache = cluster(&[statefulset_rollout(&release, &patch)]);
        let ready_since = Some(Moment::default().into());
        cache.own.pods = Some(pod_index(
            (0..4).map(|it| Pod::from(PodFields { ready_since, ..PodFields::clone(&pod(it)) })),
        ));
        let live = cache.own.workload(NAME, ServiceKind::StatefulSet);
        let grid = pods::grid(NAME.into(), &release.targets[0], live, false, Moment::default());
        assert_eq!(grid.pods, expected);
    }
}

#[test]
fn a_cluster_that_does_not_answer_is_not_judged_by_its_cache() {
    for (silent, expected) in [(false, Running), (true, Silent)] {
        let mut cache = cluster(&[]);
        cache.own.errors.insert("watch", "refused".to_owned());
        cache.own.silent = silent;
        assert_eq!(state_after(written(ServiceKind::StatefulSet), cache, 600).0, expected);
    }
}

#[test]
fn a_refused_write_shows_only_while_it_is_the_one_wanted() {
    let refused = |code| WriteError::Refused(code, "No".to_owned());
    for (wanted, error, expected) in [
        (1, WriteError::NotYet, Running),
        (1, refused(Code::WriteRefused), Blocked),
        (1, refused(Code::InvalidManifest), Failed),
        (0, refused(Code::InvalidManifest), Running),
    ] {
        let before = launched(&["a"], "");
        let result = WriteResult { cluster: "a".into(), wanted, result: Err(error.clone()) };
        let mut release = before.clone();
        observe::write(&mut release, &result, Moment::default());
        advance(&before, &mut release, Moment::default());
        assert_eq!(release.state(), expected, "{wanted} {error:?}");
        assert!(release.targets[0].needs_write());
    }
}
