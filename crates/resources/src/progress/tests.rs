use engine::front::{batch_release, rollout, statefulset_rollout};
use engine::reason::Reason;
use engine::world::PodState;
use serde_json::{Value, json};

use super::Reported::{Known, Unknown};
use super::*;

fn rollout(status: &Value) -> RolloutProgress {
    RolloutProgress::read(&json!({"status": status})).unwrap()
}

fn statefulset_rollout(status: &Value) -> StatefulsetRolloutProgress {
    StatefulsetRolloutProgress::read(&json!({"status": status})).unwrap()
}

fn batch_release(status: &Value) -> BatchReleaseProgress {
    BatchReleaseProgress::read(&json!({"status": status})).unwrap()
}

#[test]
fn missing_and_default_statuses_report_nothing() {
    let crd_default =
        json!({"currentStepIndex": 0, "currentStepState": "", "observedGeneration": 0});
    for status in [Value::Null, json!({}), crd_default] {
        assert_eq!(rollout(&status), RolloutProgress::default(), "{status}");
        assert_eq!(statefulset_rollout(&status), StatefulsetRolloutProgress::default(), "{status}");
        let release = batch_release(&status);
        assert_eq!((release.phase, release.batch_state, release.batch), (None, None, 1));
    }
}

#[test]
fn reads_every_phase() {
    for phase in rollout::Phase::ALL {
        assert_eq!(rollout(&json!({"phase": phase.name()})).known_phase(), Some(*phase));
    }
    for phase in statefulset_rollout::Phase::ALL {
        let progress = statefulset_rollout(&json!({"phase": phase.name()}));
        assert_eq!(progress.known_phase(), Some(*phase));
    }
    for phase in batch_release::Phase::ALL {
        assert_eq!(batch_release(&json!({"phase": phase.name()})).known_phase(), Some(*phase));
    }
}

#[test]
fn keeps_names_from_a_newer_operator() {
    let status = json!({
        "phase": "New",
        "replicas": 3,
        "canaryStatus": {"currentStepState": "New", "batchState": "New"},
        "conditions": [{"type": "New", "status": "True", "reason": "New"}],
        "Pods": [{"name": "web-0", "state": "New"}],
    });
    fn new<T>() -> Option<Reported<T>> {
        Some(Unknown("New".to_owned()))
    }
    let steps = rollout(&status);
    assert_eq!((steps.known_phase(), steps.step_state()), (None, None));
    assert_eq!((steps.phase, steps.canary.unwrap().state), (new(), new()));
    let condition = steps.conditions.iter().next().unwrap().clone();
    assert_eq!((Some(condition.kind), condition.reason), (new(), new()));

    let percent = statefulset_rollout(&status);
    assert_eq!((percent.phase, &percent.pods[0].state), (new(), &new()));
    assert_eq!(percent.counts.unwrap().replicas, 3);

    let release = batch_release(&status);
    assert_eq!((release.phase, release.batch_state), (new(), new()));
}

#[test]
fn prints_names_as_stored() {
    for name in ["RolloutDone", "New"] {
        let phase = Reported::<statefulset_rollout::Phase>::read(name).unwrap();
        assert_eq!((phase.to_string(), json!(phase)), (name.to_owned(), json!(name)));
    }
}

#[test]
fn finds_conditions_by_type_and_status() {
    let kind = rollout::ConditionKind::Blocked;
    for (status, is_true, is_false) in
        [("True", true, false), ("False", false, true), ("Unknown", false, false)]
    {
        let progress = rollout(&json!({"conditions": [
            {"type": "Progressing", "status": "True", "reason": "InRolling"},
            {"type": "Blocked", "status": status, "reason": ""},
        ]}));
        assert_eq!(progress.blocked().is_some(), is_true, "{status}");
        assert_eq!(progress.conditions.if_false(kind).is_some(), is_false, "{status}");
        let condition = progress.conditions.get(kind).unwrap();
        assert_eq!((&condition.reason, condition.since), (&None, None));
        assert_eq!((progress.stage(), progress.stuck()), (Some(Reason::InRolling), None));
    }
}

#[test]
fn reads_the_step_of_a_rollout() {
    for (current, next, expected) in
        [(0, 0, (None, None)), (1, 2, (Some(1), Some(2))), (3, -1, (Some(3), None))]
    {
        let progress = rollout(&json!({"canaryStatus": {
            "currentStepIndex": current, "nextStepIndex": next, "currentStepState": "StepPaused",
            "canaryReplicas": 5, "canaryReadyReplicas": 4, "canaryRevision": "b",
        }}));
        let canary = progress.canary.clone().unwrap();
        assert_eq!((progress.step(), canary.next_step), expected);
        assert_eq!(canary.state, Some(Known(rollout::StepState::StepPaused)));
        assert_eq!((canary.updated, canary.updated_ready), (5, 4));
        assert_eq!((canary.stable_revision, canary.canary_revision), (None, Some("b".to_owned())));
    }
}

#[test]
fn reads_the_pods_of_a_statefulset_rollout() {
    let progress = statefulset_rollout(&json!({
        "phase": "RolloutPaused", "percentDeployed": 50,
        "replicas": 6, "targetReplicas": 5, "updatedReplicas": 4, "readyReplicas": 3,
        "availableReplicas": 2, "leakedReplicas": 1,
        "conditions": [{"type": "Progressing", "status": "False", "reason": "LeakFound"}],
        "Pods": [{"name": "web-0", "state": "Old"}, {"name": "web-1", "state": "Updated", "leaked": true}],
    }));
    let counts =
        PodCounts { replicas: 6, target: 5, updated: 4, ready: 3, available: 2, leaked: 1 };
    assert_eq!((progress.counts, progress.percent), (Some(counts), Some(50)));
    assert_eq!(progress.reason(), Some(Reason::LeakFound));
    let updated: Vec<_> =
        progress.pods_in(PodState::Updated).map(|it| (&*it.name, it.leaked)).collect();
    assert_eq!(updated, [("web-1", true)]);
}

#[test]
fn counts_batches_from_one() {
    let progress =
        batch_release(&json!({"canaryStatus": {"currentBatch": 1, "batchState": "Ready"}}));
    assert_eq!((progress.batch, progress.is_batch_ready()), (2, true));
}

#[test]
fn rejects_a_field_of_the_wrong_type() {
    let object = json!({"status": {"observedGeneration": "3"}});
    assert!(RolloutProgress::read(&object).is_err());
    assert!(StatefulsetRolloutProgress::read(&object).is_err());
    assert!(BatchReleaseProgress::read(&object).is_err());
}

#[test]
fn details_count_only_beside_their_messages_and_are_worth_no_write() {
    use engine::explain::{Details, PodFault, StatusDetails};

    use crate::rollout::engine::rollout::{engine_rollout_status, rollout_status};

    let details = Details { fault: Some(PodFault::Crashing), ..Details::default() };
    let decided = rollout::Status {
        canary: Some(rollout::Canary { message: "any words".into(), ..rollout::Canary::default() }),
        details: StatusDetails(Some(details.clone().into())),
        ..rollout::Status::default()
    };
    let mut stored = rollout_status(&decided, None, engine::front::Style::Partition);
    let mut written = json!(stored);
    assert_eq!(rollout(&written).details, details);

    written["canaryStatus"]["message"] = json!("Pod web-1 is not ready: ErrImagePull");
    assert_eq!(rollout(&written).details.fault, Some(PodFault::ImageUnavailable));

    stored.details = None;
    assert_eq!(decided.change(&engine_rollout_status(&stored)), batch_release::Change::None);
}
