//! From a request and a cluster's objects to a plan.

use serde_json::{Value, json};

use super::fixtures::{NAME, caller, cluster, launched, patched, pod_spec, rollout, workload};
use crate::decide::history::VersionHistory;
use crate::decide::namespace::Answers;
use crate::decide::ownership::Ownership;
use crate::decide::plan::{KnownImages, LaunchDraft, PlanInput, StableTemplates, plan};
use crate::decide::version;
use crate::decide::view::Viewer;
use crate::live::ClusterCache;
use crate::model::{AccessRole, LaunchRequest, Moment, ReasonCode as Code, VersionRequest};
use crate::record::ReleaseRecord;
use crate::{Evidence, Refusal, ReleaseSettings};

/// A launch of `v2` in the cluster `a`.
struct Launch {
    kind: &'static str,
    max_unavailable: u32,
    request: LaunchRequest,
    cache: ClusterCache,
    latest: Vec<ReleaseRecord>,
}

impl Launch {
    fn of(kind: &'static str, objects: &[Value]) -> Self {
        let request = LaunchRequest {
            service: "web".into(),
            stage: "dev".into(),
            ..LaunchRequest::default()
        };
        Self { kind, max_unavailable: 2, request, cache: cluster(objects), latest: Vec::new() }
    }

    fn plan(self) -> Result<LaunchDraft, Refusal> {
        let stage = json!({"orchestration": {"phases": [1, 50, 100]}, "clusters": ["a", "b"], "replicas": 4});
        let service = json!({
            "kind": self.kind,
            "disruption_policy": {"max_unavailable": self.max_unavailable},
            "containers": [{"image": "app"}],
            "stages": {"dev": stage},
        });
        let file =
            json!({"images": {"app": {"dockerfile": "Dockerfile"}}, "services": {"web": service}});
        let version = VersionRequest {
            service: "web".into(),
            version: Some("v2".into()),
            bedrock: file.to_string(),
            images: [("app".to_owned(), "app:v2".to_owned())].into(),
            ..VersionRequest::default()
        };
        let (version, file) = version::from_request(&version, "ci", Moment::default()).unwrap();
        let mut request = self.request;
        if request.clusters.is_empty() {
            request.clusters.push("a".into());
        }
        let (caller, settings) = (caller(), ReleaseSettings::new(""));
        let viewer = Viewer { caller: &caller, settings: &settings, now: Moment::default() };
        let (fleet, role) = (&[("a".to_owned(), self.cache)].into(), AccessRole::Release);
        plan(&PlanInput {
            request: &request,
            version: &version,
            file: &file,
            latest: &self.latest,
            history: &VersionHistory::default(),
            images: &KnownImages::new(),
            ownership: Ownership { service: "web", stage: "dev", claims: &[], fleet, viewer, role },
            fleet,
            stable: &StableTemplates::new(),
            answers: &Answers::default(),
            viewer,
        })
    }
}

fn set(patch: &Value) -> Value {
    patched(workload("StatefulSet"), patch)
}

fn ready(pods: u32) -> Value {
    set(&json!({"status": {"readyReplicas": pods}}))
}

fn budget(name: &str, selector: &Value) -> Value {
    json!({"kind": "PodDisruptionBudget", "metadata": {"name": name}, "spec": {"selector": selector}})
}

#[test]
fn what_runs_decides_the_phases_the_pace_and_the_rollback() {
    let ordered = set(&json!({"spec": {"podManagementPolicy": "OrderedReady"}}));
    for (kind, found, phases, at_once, from) in [
        ("StatefulSet", None, &[100][..], 4, None),
        ("Deployment", None, &[100], 4, None),
        ("StatefulSet", Some(ready(4)), &[1, 50, 100], 2, Some("v1")),
        ("StatefulSet", Some(ready(3)), &[1, 50, 100], 1, Some("v1")),
        ("StatefulSet", Some(ordered), &[1, 50, 100], 1, Some("v1")),
        ("Deployment", Some(workload("Deployment")), &[1, 50, 100], 2, Some("v1")),
    ] {
        let plan = Launch::of(kind, found.as_slice()).plan().unwrap().plan;
        let back = plan.rollback.as_ref().map(|it| it.to_version.as_str());
        assert_eq!(
            (&*plan.phases, plan.targets[0].at_once, back),
            (phases, at_once, from),
            "{kind} {found:?}"
        );
    }
}

#[test]
fn the_plan_names_what_would_stop_the_release() {
    let beside = |other| Launch::of("StatefulSet", &[ready(4), other]);
    let ours = json!({"matchLabels": {"app": NAME}});
    let any_app = json!({"matchExpressions": [{"key": "app", "operator": "Exists"}]});
    let other_selector = set(&json!({"spec": {"selector": {"matchLabels": {"app": "x"}}}}));
    let on = |cache| Launch { cache, ..Launch::of("StatefulSet", &[]) };
    for (case, launch, expected) in [
        ("our budget", beside(budget(NAME, &ours)), None),
        ("a budget for others", beside(budget("x", &json!({"matchLabels": {"app": "x"}}))), None),
        ("a budget without selector", beside(budget("x", &Value::Null)), None),
        ("a second budget", beside(budget("x", &ours)), Some(Code::AmbiguousBudget)),
        ("a budget by expression", beside(budget("x", &any_app)), Some(Code::AmbiguousBudget)),
        ("a budget for all", beside(budget("x", &json!({}))), Some(Code::AmbiguousBudget)),
        (
            "no evictions",
            Launch::of("Deployment", &[workload("Deployment"), budget("x", &ours)]),
            None,
        ),
        ("a Rollout", beside(rollout()), Some(Code::OwnedByAnother)),
        ("Pods down", Launch::of("StatefulSet", &[ready(2)]), Some(Code::BudgetExhausted)),
        (
            "no room",
            Launch { max_unavailable: 0, ..Launch::of("StatefulSet", &[ready(4)]) },
            Some(Code::BudgetNeverAllows),
        ),
        ("selector", Launch::of("StatefulSet", &[other_selector]), Some(Code::InvalidManifest)),
        ("no CRDs", on(ClusterCache { lacks_crds: true, ..cluster(&[]) }), Some(Code::NoOperator)),
        ("never listed", on(ClusterCache::default()), Some(Code::ClusterSilent)),
    ] {
        let planned = launch.plan().unwrap().plan.targets.remove(0);
        assert_eq!(planned.reason.map(|it| it.code), expected, "{case}");
    }
}

#[test]
fn an_impossible_launch_is_refused_with_its_field() {
    let renamed = set(&json!({"spec": {"template": {"spec": {"containers": [{"name": "main"}]}}}}));
    let under_way = [workload("Deployment"), rollout()];
    for (kind, objects, phases, cluster, pointer) in [
        ("StatefulSet", &[][..], &[50, 1][..], "a", "/phases"),
        ("StatefulSet", &[], &[], "not-in-the-file", "/clusters"),
        // It is in the file, but the server lacks it.
        ("StatefulSet", &[], &[], "b", "/clusters"),
        ("StatefulSet", &[workload("Deployment")], &[], "a", "/bedrock"),
        ("StatefulSet", &[renamed], &[], "a", "/bedrock"),
        ("Deployment", &under_way, &[50, 100], "a", "/phases"),
    ] {
        let mut launch = Launch::of(kind, objects);
        (launch.request.phases, launch.request.clusters) = (phases.to_vec(), vec![cluster.into()]);
        let refusal = launch.plan().err().expect(pointer);
        let Some(Evidence::Fields(errors)) = refusal.evidence.as_deref() else {
            panic!("{refusal}")
        };
        assert_eq!(errors[0].pointer, pointer, "{refusal}");
    }
}

#[test]
fn the_hash_ignores_what_passes_by_itself() {
    let hash = |launch: Launch| launch.plan().unwrap().plan.hash;
    let with = |set| Launch::of("StatefulSet", &[set]);
    for (case, launch, same) in [
        ("Pods down", with(ready(1)), true),
        ("scaled", with(set(&json!({"spec": {"replicas": 9}}))), true),
        ("image", with(set(&json!({"spec": {"template": {"spec": pod_spec("app:x")}}}))), false),
        ("budget", Launch { max_unavailable: 1, ..with(ready(4)) }, false),
        ("in the way", Launch { latest: vec![launched(&["a"], "")], ..with(ready(4)) }, false),
    ] {
        assert_eq!(hash(launch) == hash(with(ready(4))), same, "{case}");
    }
}

#[test]
fn a_rollback_goes_to_the_last_version_that_succeeded() {
    for (phases_reached, from, inherits) in
        [(0, "v1", true), (2, "v1", true), (3, "previous", false)]
    {
        let mut previous = ReleaseRecord { version: "previous".into(), ..launched(&["a"], "") };
        let first = Launch::of("StatefulSet", &[ready(4)]).plan().unwrap().release;
        previous.targets[0].setup.baseline = first.targets[0].setup.baseline.clone();
        for _ in 0..phases_reached {
            previous.report("a", "success");
            let _ = previous.press(crate::model::ReleaseVerb::Promote, None);
        }
        let launch = Launch { latest: vec![previous], ..Launch::of("StatefulSet", &[ready(4)]) };
        let LaunchDraft { plan, release, .. } = launch.plan().unwrap();
        let target = &release.targets[0];
        assert_eq!(target.from_version.as_deref(), Some(from), "{phases_reached}");
        assert_eq!(
            (target.setup.inherits_rollout, !plan.in_the_way.is_empty()),
            (inherits, inherits)
        );
    }
}
