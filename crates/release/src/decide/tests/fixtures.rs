//! Records, and the objects of a cluster.

use engine::world::{Pod, PodFields, PodPhase, Restart};
use serde_json::{Value, json};

use crate::decide::advance::advance;
use crate::decide::{launch, observe, verb};
use crate::live::{ClusterCache, LiveObject, NamespaceCache, ObjectIndex, PodIndex};
use crate::model::{
    GitSource, Moment, ReleaseState, ReleaseVerb, TakesEffect, Through, VerbRequest,
};
use crate::record::{AcceptedRequest, ReleaseDetails, ReleaseRecord, TargetRecord, TargetSetup};
use crate::{Caller, ErrorCode};

pub(super) fn caller() -> Caller {
    Caller::unrestricted("oncall", Through::Api)
}

pub(super) fn launched(clusters: &[&str], first: &str) -> ReleaseRecord {
    let target = |cluster: &&str| TargetRecord {
        cluster: (*cluster).into(),
        from_version: Some("v1".into()),
        earlier_objects: Some("old".into()),
        latest: true,
        setup: TargetSetup { goes_first: *cluster == first, ..TargetSetup::default() },
        ..TargetRecord::default()
    };
    let draft = ReleaseRecord {
        id: String::new(),
        service: "web".into(),
        stage: "dev".into(),
        version: "v2".into(),
        phases: vec![1, 50, 100],
        asked: vec![AcceptedRequest {
            verb: None,
            by: "ci".into(),
            through: Through::Ci,
            at: Moment::default(),
            phase: 1,
            note: None,
        }],
        details: ReleaseDetails::default(),
        targets: clusters.iter().map(target).collect(),
        freezes: Vec::new(),
        event_count: 0,
        new_events: Vec::new(),
    };
    launch::start(&draft, "id".into(), &GitSource::default(), None)
}

impl ReleaseRecord {
    /// The operator reports on the cluster's current attempt.
    pub(super) fn report(&mut self, cluster: &str, result: &str) {
        let before = self.clone();
        let Some(attempt) = before.target(cluster).unwrap().attempt() else { return };
        let body = json!({"rolloutIdentity": attempt.identity, "percent": attempt.percent, "result": result});
        observe::callback(
            self,
            cluster,
            &attempt.id,
            &serde_json::from_value(body).unwrap(),
            Moment::default(),
        );
        advance(&before, self, Moment::default());
    }

    pub(super) fn send(
        &mut self,
        verb: ReleaseVerb,
        request: &VerbRequest,
    ) -> Result<Vec<TakesEffect>, ErrorCode> {
        let effect =
            verb::apply(self, verb, request, &caller(), Moment::default()).map_err(|it| it.code)?;
        *self = effect.release;
        Ok(effect.results.iter().map(|result| result.when).collect())
    }

    pub(super) fn press(
        &mut self,
        verb: ReleaseVerb,
        cluster: Option<&str>,
    ) -> Result<Vec<TakesEffect>, ErrorCode> {
        self.send(
            verb,
            &VerbRequest {
                from_phase: Some(self.phase()),
                clusters: Vec::from_iter(cluster.map(str::to_owned)),
                ..VerbRequest::default()
            },
        )
    }

    pub(super) fn states(&self) -> Vec<(ReleaseState, u8)> {
        self.targets.iter().map(|target| (target.state(), target.percent())).collect()
    }
}

/// The workload of the service `web` in `dev`.
pub(super) const NAME: &str = "web-dev";

/// A cluster that answers, with these objects. Each has a `kind`.
pub(super) fn cluster(objects: &[Value]) -> ClusterCache {
    fn index<T: LiveObject>(objects: &[Value], kind: &str) -> ObjectIndex<T> {
        let read = objects.iter().filter(|it| it["kind"] == kind).map(T::read);
        Some(read.map(|it| (it.metadata().name.to_string(), it.into())).collect())
    }
    let own = NamespaceCache {
        statefulset_rollouts: index(objects, "StatefulsetRollout"),
        rollouts: index(objects, "Rollout"),
        statefulsets: index(objects, "StatefulSet"),
        deployments: index(objects, "Deployment"),
        budgets: index(objects, "PodDisruptionBudget"),
        ..NamespaceCache::default()
    };
    ClusterCache { own, ..ClusterCache::default() }
}

/// Merges like a JSON merge patch, except that null stays.
pub(super) fn patched(mut object: Value, patch: &Value) -> Value {
    let Value::Object(fields) = patch else { return patch.clone() };
    for (key, value) in fields {
        object[key] = patched(object[key].take(), value);
    }
    object
}

pub(super) fn pod_spec(image: &str) -> Value {
    json!({"containers": [{"name": "app", "image": image}]})
}

/// A StatefulSet or Deployment with 4 ready Pods of `v1`.
pub(super) fn workload(kind: &str) -> Value {
    json!({
        "kind": kind,
        "metadata": {"name": NAME, "generation": 1},
        "spec": {
            "replicas": 4,
            "podManagementPolicy": (kind == "StatefulSet").then_some("Parallel"),
            "selector": {"matchLabels": {"app": NAME}},
            "template": {"metadata": {"labels": {"app": NAME}}, "spec": pod_spec("app:v1")},
        },
        "status": {"observedGeneration": 1, "replicas": 4, "readyReplicas": 4, "updatedReplicas": 4},
    })
}

/// A Rollout that is working on the first of its steps, 1%, 50% and 100%.
pub(super) fn rollout() -> Value {
    let steps = ["1%", "50%", "100%"].map(|size| json!({"replicas": size}));
    json!({
        "kind": "Rollout",
        "metadata": {"name": NAME, "generation": 1},
        "spec": {"workloadRef": {"name": NAME}, "strategy": {"canary": {"steps": steps}}},
        "status": {
            "observedGeneration": 1,
            "phase": "Progressing",
            "canaryStatus": {"currentStepIndex": 1, "currentStepState": "StepUpgrade"},
        },
    })
}

pub(super) fn condition(kind: &str, status: bool, reason: &str) -> Value {
    let status = if status { "True" } else { "False" };
    json!({"type": kind, "status": status, "reason": reason, "message": "The operator's words"})
}

/// A Pod of `v2` at the revision `new`, which has just been created.
pub(super) fn pod(ordinal: u32) -> Pod {
    Pod::from(PodFields {
        name: format!("{NAME}-{ordinal}"),
        uid: "uid".into(),
        resource_version: "1".into(),
        ordinal,
        node: None,
        ip: None,
        revision: "new".into(),
        version: "v2".into(),
        phase: PodPhase::Running,
        ready_since: None,
        unready_since: None,
        created: Moment::default().into(),
        deletion: None,
        finalizers: Vec::new(),
        trouble: None,
        warning: None,
        restart: None,
        init_container: None,
        readiness_gate: None,
        node_state: Default::default(),
        was_ready: false,
    })
}

/// A Pod that crashed at this time, and was ready again at once.
pub(super) fn restarted(ordinal: u32, time: Moment) -> Pod {
    let restart = Restart {
        container: "app".into(),
        count: 2,
        at: time.into(),
        exit_code: Some(1),
        warning: None,
    };
    Pod::from(PodFields {
        ready_since: Some(time.into()),
        restart: Some(restart),
        ..PodFields::clone(&pod(ordinal))
    })
}

pub(super) fn pod_index(pods: impl IntoIterator<Item = Pod>) -> PodIndex {
    let by_name = pods.into_iter().map(|pod| (pod.name.clone(), pod));
    [(NAME.to_owned(), std::sync::Arc::new(by_name.collect()))].into()
}
