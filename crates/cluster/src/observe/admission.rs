//! Looks up a workload's Rollout and BatchRelease in the caches, for the webhook.

use engine::admit::workload::{ManagingRollout, Owners, ReleaseState};
use engine::front::Style;
use engine::traffic::TrafficStatus;
use jiff::Timestamp;
use objects::cached::CachedReplicaSet;
use objects::json::annotation;
use objects::key::Key;
use objects::kind::Kind;
use objects::subject::WorkloadKey;
use objects::template::fingerprint;
use objects::workload::{OwnedReplicaSets, label};
use resources::rollout::engine::rollout::engine_rollout;
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING, STABLE_REVISION};
use resources::rollout::{
    BatchRelease, Rollout, ValidationContext, ValidationOptions, WorkloadClaim, validate,
};
use serde_json::{Value, json};

use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};

/// What the caches show around a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdmissionContext {
    /// Who has a release of it.
    pub around: Owners,
    /// The style of the Rollout that leads it.
    pub style: Style,
    /// Deployments: whether a ReplicaSet of it has Pods.
    pub running: Option<bool>,
    /// Deployments: pod-template-hash of the ReplicaSet to go back to from `new`.
    pub stable_revision: Option<String>,
    /// Deployments: the same, if `new` replaces the last finished revision and no label records one.
    pub finished_revision: Option<String>,
    /// Deployments: see [`KeepHeld::misjudged`](super::KeepHeld::misjudged).
    pub misjudged: bool,
}

/// The context of an update from `old` to `new`.
pub fn admission_context(
    caches: &Caches,
    workload: &WorkloadKey,
    old: &Value,
    new: &Value,
) -> AdmissionContext {
    let stores = caches.lock();
    let waiting = stores.waiting_for();
    if !waiting.is_empty() {
        let why = format!("not yet listed: {}", waiting.join(", "));
        return AdmissionContext {
            around: Owners::Unknown(why),
            style: Style::default(),
            running: None,
            stable_revision: None,
            finished_revision: None,
            misjudged: false,
        };
    }
    let leader = leader(&stores, workload, annotation(old, IN_PROGRESSING));
    let release = release(&stores, workload, annotation(old, CONTROL_INFO));
    let around = Owners::Known { leader: leader.map(described), release };
    let uid = old["metadata"]["uid"].as_str().unwrap_or_default();
    let sets: Vec<&CachedReplicaSet> = stores.replica_sets.owned_by(uid).collect();
    let OwnedReplicaSets { running, stable, misjudged } =
        workload.kind.adapter(old).reader.before(&sets, old, new);
    let rollout = leader.and_then(|leader| leader.object.as_ref().ok());
    let style = rollout.map(|it| engine_rollout(it, None).style).unwrap_or_default();
    let takes_over = style == Style::Canary
        && rollout.and_then(|it| it.status.as_ref()).is_some_and(|it| it.is_finalising());
    let finished_revision = leader
        .and_then(|leader| finished_revision(leader, &sets, old, new))
        .or_else(|| takes_over.then(|| mostly_finished_revision(&sets, old, new))?);
    let stable_revision = finished_revision.clone().or(stable);
    AdmissionContext { around, style, running, stable_revision, finished_revision, misjudged }
}

/// False if it is known that no Rollout has a pin on the Service in its status.
pub fn may_be_pinned(caches: &Caches, service: &Key) -> bool {
    let stores = caches.lock();
    let pins = |seen: &Resource<Rollout>| {
        let traffic = seen.object.as_ref().ok().and_then(|it| it.status.as_ref()?.traffic.as_ref());
        let traffic = traffic.map(TrafficStatus::from);
        traffic.is_some_and(|it| it.pins(&service.name))
    };
    !stores.rollouts.listed() || stores.rollouts.in_namespace(&service.namespace).any(pins)
}

/// A rollback gives the stable ReplicaSet the highest revision number. Until the aborted Pods are gone, only
/// the Rollout's history tells which of the two is stable.
fn finished_revision(
    rollout: &Resource<Rollout>,
    sets: &[&CachedReplicaSet],
    old: &Value,
    new: &Value,
) -> Option<String> {
    let finished = rollout.object.as_ref().ok()?.status.as_ref()?.history.finished.first()?;
    let set = sets.iter().find(|set| set.hash() == finished && set.size > 0)?;
    let is_at = |object: &Value| set.template == fingerprint(&object["spec"]["template"]);
    (label(old, STABLE_REVISION).is_none() && is_at(old) && !is_at(new)).then(|| finished.clone())
}

/// The approved revision, if a third one stops the last rolling update of the canary style after half of it. In
/// that style no Pod goes back, so the revision before it could never carry the requests of a routed step.
fn mostly_finished_revision(
    sets: &[&CachedReplicaSet],
    old: &Value,
    new: &Value,
) -> Option<String> {
    let [approved, next] = [old, new].map(|it| fingerprint(&it["spec"]["template"]));
    let is_third = sets.iter().all(|set| set.template != next || set.size.max(set.pods) == 0);
    let available: u32 = sets.iter().map(|set| set.available).sum();
    let set = sets.iter().find(|set| set.template == approved && set.available > available / 2)?;
    (is_third && label(old, STABLE_REVISION).is_none()).then(|| set.hash().to_owned())
}

/// The workloads that the Rollouts of a namespace name; none where that cannot be said yet.
pub fn claims(caches: &Caches, namespace: &str) -> Vec<WorkloadClaim> {
    let stores = caches.lock();
    let read = |seen: &Resource<Rollout>| {
        let workload = seen.object.as_ref().ok()?.spec.workload_ref.clone();
        let Key { namespace, name } = seen.meta.key();
        seen.meta.deletion_timestamp.is_none().then_some(WorkloadClaim {
            namespace,
            name,
            workload,
        })
    };
    stores.rollouts.in_namespace(namespace).filter_map(read).collect()
}

/// The cached metadata and spec of the workload that a claim names.
pub fn claimed(caches: &Caches, claim: &WorkloadClaim) -> Option<Value> {
    let kind = Kind::of(claim.workload.group(), &claim.workload.kind)?;
    let key = Key::new(claim.namespace.as_str(), claim.workload.name.as_str());
    let stores = caches.lock();
    let workload = stores.workload(&WorkloadKey::new(kind, key))?;
    Some(workload.spec.live(&workload.meta))
}

/// The Rollout that leads a workload: whose mark it bears, or whose release is under way; else the oldest
/// that holds changes.
pub(crate) fn leader<'a>(
    stores: &'a Stores,
    workload: &WorkloadKey,
    mark: Option<&str>,
) -> Option<&'a Resource<Rollout>> {
    let mark: Value = mark.and_then(|mark| serde_json::from_str(mark).ok()).unwrap_or_default();
    let rank = |seen: &&Resource<Rollout>| {
        let marked = mark["rolloutName"] == seen.meta.name.as_str();
        let phase = phase(seen);
        let under_way = ["Progressing", "Terminating", "Disabling"].contains(&phase);
        let age: (Option<Timestamp>, String) =
            (seen.meta.creation_timestamp, seen.meta.name.clone());
        (!marked, !under_way, is_idle(seen), age)
    };
    stores.named_by::<Rollout>(workload).min_by_key(rank)
}

fn described(seen: &Resource<Rollout>) -> ManagingRollout {
    let status = seen.object.as_ref().ok().and_then(|rollout| rollout.status.as_ref());
    let conditions = status.map(|status| status.conditions.as_slice()).unwrap_or_default();
    let reason = conditions.iter().find(|one| one.type_ == "Progressing");
    let reason = reason.map(|condition| condition.reason.as_str()).unwrap_or_default();
    let ends = ["Finalising", "Cancelling", "Completed"].contains(&reason);
    let ending = match phase(seen) {
        "Terminating" | "Disabling" => true,
        "Progressing" => ends,
        _ => false,
    };
    let name = seen.meta.name.clone();
    ManagingRollout { name, idle: is_idle(seen), ending, obstacle: obstacle(seen) }
}

fn phase(seen: &Resource<Rollout>) -> &str {
    let status = seen.object.as_ref().ok().and_then(|rollout| rollout.status.as_ref());
    status.map_or("", |status| status.phase.as_str())
}

fn is_idle(seen: &Resource<Rollout>) -> bool {
    let disabled = seen.object.as_ref().ok().and_then(|rollout| rollout.spec.disabled);
    disabled == Some(true) || seen.meta.deletion_timestamp.is_some()
}

/// What is wrong with a Rollout as it stands; it may have come in before there was a webhook.
fn obstacle(seen: &Resource<Rollout>) -> Option<String> {
    let rollout = match &seen.object {
        Ok(rollout) => rollout,
        Err(why) => return Some(why.clone()),
    };
    // The limit is a flag of the operator, and was applied when the Rollout was admitted.
    let rules = ValidationOptions { partition_percent_limit: 100, ..ValidationOptions::default() };
    let mut errors =
        validate(&json!(**rollout), &ValidationContext { rules, ..Default::default() });
    // These block the release instead. Refusing the workload's change would also refuse its rollback.
    errors.retain(|it| !it.kind.refuses_rule());
    let first =
        errors.into_iter().find(|finding| finding.severity == resources::Severity::Error)?;
    Some(format!("{}: {}", first.path, first.message))
}

/// The BatchRelease that control-info names.
fn release(stores: &Stores, workload: &WorkloadKey, control: Option<&str>) -> ReleaseState {
    let owner: Value =
        control.and_then(|owner| serde_json::from_str(owner).ok()).unwrap_or_default();
    let key = Key::new(&*workload.key.namespace, owner["name"].as_str().unwrap_or_default());
    let Some(seen) = stores.releases.get(&key) else { return ReleaseState::None };
    if owner["uid"] != seen.meta.uid.as_str() {
        return ReleaseState::None;
    }
    let hands_back = |release: &BatchRelease| {
        let phase = release.status.as_ref().map(|status| status.phase.as_str());
        release.spec.release_plan.batch_partition.is_none() || phase == Some("Completed")
    };
    let ending = seen.object.as_ref().is_ok_and(|release| hands_back(release));
    match ending || seen.meta.deletion_timestamp.is_some() {
        true => ReleaseState::Ending,
        false => ReleaseState::GoesOn,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::cache::triggers::{Cached, Woken};
    use crate::watch::WatchUpdate;
    use objects::cached::{CachedBudget, CachedPod, CachedRevision, CachedWorkload};
    use objects::kind::Kind;

    /// Annotation of a ReplicaSet, by Kubernetes: a later template has a larger number.
    const REVISION: &str = "deployment.kubernetes.io/revision";

    fn fill<K: Cached<StoreKey = ()>>(stores: &mut Stores, items: &[Value]) {
        put::<K>(stores, (), items);
    }

    fn put<K: Cached>(stores: &mut Stores, store_key: K::StoreKey, items: &[Value]) {
        let rows = items.iter().map(|item| K::deserialize(item).unwrap()).collect();
        let changes = K::table_mut(stores, store_key).apply(WatchUpdate::All(rows, "1".to_owned()));
        for change in &changes {
            K::on_change(stores, store_key, change, &mut Woken::new());
        }
    }

    /// Caches that hold these, and have listed everything.
    fn caches(rollouts: &[Value], releases: &[Value], sets: &[Value]) -> Arc<Caches> {
        let caches = Caches::new(Box::new(|_, _| {}));
        let mut stores = caches.lock();
        fill::<Resource<resources::statefulset_rollout::StatefulsetRollout>>(&mut stores, &[]);
        fill::<Resource<Rollout>>(&mut stores, rollouts);
        fill::<Resource<BatchRelease>>(&mut stores, releases);
        for kind in Kind::ALL {
            put::<CachedWorkload>(&mut stores, kind, &[]);
        }
        fill::<CachedReplicaSet>(&mut stores, sets);
        fill::<CachedRevision>(&mut stores, &[]);
        fill::<CachedPod>(&mut stores, &[]);
        fill::<CachedBudget>(&mut stores, &[]);
        drop(stores);
        caches
    }

    fn rollout(name: &str, minute: u32, phase: &str, disabled: bool) -> Value {
        json!({
            "apiVersion": "rollouts.kruise.io/v1beta1",
            "kind": "Rollout",
            "metadata": {
                "namespace": "shop", "name": name, "uid": name, "resourceVersion": "1",
                "creationTimestamp": format!("2026-01-01T00:{minute:02}:00Z"),
            },
            "spec": {
                "disabled": disabled,
                "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
                "strategy": {"canary": {"steps": [{"replicas": 1}]}},
            },
            "status": {"phase": phase, "currentStepIndex": 1, "currentStepState": ""},
        })
    }

    fn web() -> WorkloadKey {
        WorkloadKey::new(Kind::Deployment, Key::new("shop", "web"))
    }

    fn around(caches: &Caches, annotations: &Value) -> (Option<ManagingRollout>, ReleaseState) {
        let object = json!({"metadata": {"uid": "u", "annotations": annotations}});
        match admission_context(caches, &web(), &object, &object).around {
            Owners::Known { leader, release } => (leader, release),
            Owners::Unknown(why) => panic!("{why}"),
        }
    }

    #[test]
    fn one_of_several_rollouts_manages_a_workload() {
        fn check(rollouts: &[Value], mark: &str, expect: Option<&str>) {
            let caches = caches(rollouts, &[], &[]);
            let mark = json!({"rolloutName": mark}).to_string();
            let (leader, _) = around(&caches, &json!({IN_PROGRESSING: mark}));
            assert_eq!(leader.map(|leader| leader.name).as_deref(), expect, "{rollouts:?}");
        }
        let (old, young) = (rollout("old", 1, "Healthy", false), rollout("young", 2, "", false));
        check(&[], "", None);
        check(&[young.clone(), old.clone()], "", Some("old"));
        check(&[rollout("old", 1, "Disabled", true), young.clone()], "", Some("young"));
        check(&[old.clone(), rollout("young", 2, "Progressing", false)], "", Some("young"));
        check(&[old.clone(), rollout("young", 2, "Disabling", true)], "", Some("young"));
        check(&[old, young], "young", Some("young"));
    }

    #[test]
    fn a_rollouts_state_decides_between_hold_and_hand_back() {
        fn check(rollout: &Value, idle: bool, ending: bool) {
            let caches = caches(std::slice::from_ref(rollout), &[], &[]);
            let leader = around(&caches, &json!({})).0.unwrap();
            assert_eq!((leader.idle, leader.ending), (idle, ending), "{rollout}");
            assert_eq!(leader.obstacle, None);
        }
        let with_reason = |reason: &str| {
            let mut rollout = rollout("web", 1, "Progressing", false);
            rollout["status"]["conditions"] = json!([{
                "type": "Progressing", "status": "True", "reason": reason, "message": "",
            }]);
            rollout
        };
        check(&rollout("web", 1, "Healthy", false), false, false);
        check(&rollout("web", 1, "Disabled", true), true, false);
        check(&rollout("web", 1, "Disabling", true), true, true);
        check(&rollout("web", 1, "Terminating", false), false, true);
        check(&with_reason("InRolling"), false, false);
        check(&with_reason("Paused"), false, false);
        check(&with_reason("Finalising"), false, true);
        check(&with_reason("Cancelling"), false, true);
        let mut deleted = rollout("web", 1, "Healthy", false);
        deleted["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:09:00Z");
        check(&deleted, true, false);
    }

    #[test]
    fn a_rollout_that_cannot_release_says_why() {
        let mut canary = rollout("web", 1, "Healthy", false);
        canary["spec"]["strategy"]["canary"]["trafficRoutingRef"] = json!("other/shared");
        let leader = around(&caches(&[canary.clone()], &[], &[]), &json!({})).0.unwrap();
        assert!(leader.obstacle.unwrap().contains("trafficRoutingRef"));
        canary["spec"]["strategy"] = json!({"canary": {
            "trafficRoutings": [{"service": "web", "gateway": {"httpRouteName": "web"}}],
            "steps": [{"replicas": "80%", "traffic": "80%"}],
        }});
        assert_eq!(around(&caches(&[canary], &[], &[]), &json!({})).0.unwrap().obstacle, None);
    }

    #[test]
    fn control_info_counts_only_while_its_release_exists() {
        fn check(release: &Value, uid: &str, expect: ReleaseState) {
            let caches = caches(&[], std::slice::from_ref(release), &[]);
            let control = json!({"name": "web", "uid": uid}).to_string();
            let found = around(&caches, &json!({CONTROL_INFO: control})).1;
            assert_eq!(found, expect, "{release}");
        }
        let release = |batch_partition: Value, phase: &str| {
            json!({
                "apiVersion": "rollouts.kruise.io/v1beta1",
                "kind": "BatchRelease",
                "metadata": {"namespace": "shop", "name": "web", "uid": "r", "resourceVersion": "1"},
                "spec": {
                    "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
                    "releasePlan": {"batches": [], "batchPartition": batch_partition},
                },
                "status": {"phase": phase, "canaryStatus": {"currentBatch": 0}},
            })
        };
        check(&release(json!(0), "Progressing"), "r", ReleaseState::GoesOn);
        check(&release(json!(0), "Progressing"), "another", ReleaseState::None);
        check(&release(json!(0), "Completed"), "r", ReleaseState::Ending);
        check(&release(Value::Null, "Progressing"), "r", ReleaseState::Ending);
        let mut deleted = release(json!(0), "Progressing");
        deleted["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:09:00Z");
        check(&deleted, "r", ReleaseState::Ending);
        let free = around(&caches(&[], &[], &[]), &json!({}));
        assert_eq!(free, (None, ReleaseState::None));
    }

    #[test]
    fn the_replica_set_to_go_back_to_is_the_earliest_that_runs_another_template() {
        let set = |hash: &str, revision: &str, replicas: u32, image: &str| {
            json!({
                "metadata": {
                    "namespace": "shop", "name": hash, "uid": hash, "resourceVersion": "1",
                    "labels": {"pod-template-hash": hash}, "annotations": {REVISION: revision},
                    "ownerReferences": [{
                        "apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "u",
                        "controller": true,
                    }],
                },
                "spec": {"replicas": replicas, "template": {"spec": {"image": image}}},
                "status": {"replicas": replicas},
            })
        };
        let look = |sets: &[Value], image: &str| {
            let object = json!({
                "metadata": {"uid": "u"}, "spec": {"template": {"spec": {"image": image}}},
            });
            let found = admission_context(&caches(&[], &[], sets), &web(), &object, &object);
            (found.running, found.stable_revision)
        };
        let (one, two) = (set("h1", "9", 3, "v1"), set("h2", "10", 1, "v2"));
        let stable = |hash: &str| (Some(true), Some(hash.to_owned()));
        assert_eq!(look(&[], "v2"), (Some(false), None));
        assert_eq!(look(&[set("h1", "9", 0, "v1")], "v2"), (Some(false), None));
        assert_eq!(look(std::slice::from_ref(&one), "v2"), stable("h1"));
        assert_eq!(look(&[one.clone(), two.clone()], "v3"), stable("h1"));
        assert_eq!(look(&[one.clone(), two], "v1"), stable("h2"));
        assert_eq!(look(&[one], "v1"), (Some(true), None));
    }

    #[test]
    fn a_mistake_in_the_annotations_for_pace_and_order_refuses_no_change_of_the_workload() {
        let obstacle_of = |steps: Value| {
            let rollout = json!({
                "apiVersion": "rollouts.kruise.io/v1beta1",
                "kind": "Rollout",
                "metadata": {"name": "web", "annotations": {
                    "sluice.dev/max-unavailable": "0", "sluice.dev/update-by": "rack",
                }},
                "spec": {
                    "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
                    "strategy": {"canary": {"steps": steps}},
                },
            });
            obstacle(&serde_json::from_value(rollout).unwrap())
        };
        assert_eq!(obstacle_of(json!([{"replicas": "100%"}])), None);
        assert!(obstacle_of(json!([])).is_some());
    }
}
