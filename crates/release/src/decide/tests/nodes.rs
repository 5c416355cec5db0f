//! Nodes and groups hold a release, and never fail it.

use bedrock::ServiceKind;
use engine::world::{Pod, PodFields, Trouble};
use serde_json::{Value, json};

use super::fixtures::{NAME, cluster, condition, patched, pod, pod_index, rollout, workload};
use super::observe::{stamped, state_after, statefulset_rollout, written};
use crate::decide::observe;
use crate::model::ReleaseState::{Blocked, Failed, Running, Waiting};
use crate::model::{Moment, ReasonCode as Code};
use crate::settings::ReleaseTimings;

fn by_nodes(kind: &str) -> Value {
    let message = format!("1 Pod is down because of Nodes: {NAME}-0 (Unschedulable: no room)");
    patched(condition(kind, true, "NodeUnavailable"), &json!({"message": message}))
}

#[test]
fn a_stranded_pod_is_not_held_against_the_version() {
    for (condition, expected) in [
        (by_nodes("Blocked"), (Blocked, Code::NodeUnavailable)),
        (by_nodes("PodsStranded"), (Running, Code::Moving)),
        (condition("Blocked", true, "GroupMemberDown"), (Blocked, Code::GroupMemberDown)),
    ] {
        let release = written(ServiceKind::StatefulSet);
        let status = json!({"status": {"conditions": [condition]}});
        let mut cache = cluster(&[statefulset_rollout(&release, &status)]);
        let trouble = Some(Trouble { reason: "Unschedulable".into(), message: String::new() });
        let pod = Pod::from(PodFields { trouble, ..PodFields::clone(&pod(0)) });
        cache.own.pods = Some(pod_index([pod]));
        assert_eq!(state_after(release, cache, 3600), expected, "{status}");
    }
}

#[test]
fn a_deployment_is_rolled_out_without_its_stranded_pods_and_no_others() {
    for (ready, expected) in [(3, (Waiting, Code::PhaseReached)), (2, (Failed, Code::NoProgress))] {
        let release = written(ServiceKind::Deployment);
        let ended =
            json!({"status": {"phase": "Healthy", "conditions": [by_nodes("PodsStranded")]}});
        let overdue = condition("Progressing", false, "ProgressDeadlineExceeded");
        let short = json!({"status": {"readyReplicas": ready, "conditions": [overdue]}});
        let objects = [patched(rollout(), &ended), patched(workload("Deployment"), &short)];
        let cache = cluster(&objects.map(|it| stamped(it, &release)));
        assert_eq!(state_after(release, cache, 0), expected);
    }
}

#[test]
fn a_target_that_waits_for_its_turn_runs_on_and_says_whose_it_is() {
    let mut release = written(ServiceKind::StatefulSet);
    let waits = condition("Progressing", true, "WaitingForTurn");
    let status =
        json!({"status": {"group": {"name": "db", "turn": "db-a"}, "conditions": [waits]}});
    let objects = [statefulset_rollout(&release, &status)];
    assert_eq!(state_after(release.clone(), cluster(&objects), 3600), (Running, Code::Moving));
    let fleet = [("a".to_owned(), cluster(&objects))].into();
    observe::caches(&mut release, &fleet, &[], &ReleaseTimings::default(), Moment::default());
    assert_eq!(release.targets[0].observed.notes, ["group db: it is the turn of db-a"]);
}
