//! The live cluster is an embedded one too, seen by an account that can only read one namespace.

use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use cluster::Leadership;
use controller::ControllerSettings;
use http::{HeaderValue, Method, header};
use jiff::SignedDuration;
use kube::Client;
use rehearsal::harness::{EPOCH, Harness, Operator, in_virtual_time, send};
use rehearsal::report::{EventKind, Outcome, Release};
use rehearsal::{Options, Rehearsal, Report};
use serde_json::{Value, json};
use tokio::sync::watch;
use verbs::Session;

use crate::fixtures::*;

const RBAC: &str = "rbac.authorization.k8s.io/v1";

struct Live {
    harness: Harness,
    _operator: Operator,
    _leadership: watch::Sender<Leadership>,
}

impl Live {
    /// Its Pods start in 30 s.
    async fn with(objects: &[Value]) -> Self {
        let harness = Harness::starting_at(EPOCH.parse().expect("a timestamp"), 1, |it| {
            it.start_up = SignedDuration::from_secs(30);
            it.kruise = objects.iter().any(|it| it["kind"] == "CloneSet");
        })
        .await;
        let leadership = watch::Sender::new(Leadership::ALONE);
        let operator =
            harness.operator_under(leadership.subscribe(), ControllerSettings::default());
        harness.admit_by(operator.admission.clone()).await;
        let live = Self { harness, _operator: operator, _leadership: leadership };
        let role = json!({
            "apiVersion": RBAC, "kind": "Role", "metadata": {"name": "reader"},
            "rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]}],
        });
        let binding = json!({
            "apiVersion": RBAC, "kind": "RoleBinding", "metadata": {"name": "reader"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "reader"},
            "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": "default"}],
        });
        live.wait(5).await;
        for object in objects.iter().rev().chain([&role, &binding]) {
            send(&live.harness.client(), "POST", &collection(object), object)
                .await
                .expect("it is valid");
        }
        live.wait(120).await;
        live
    }

    async fn wait(&self, seconds: u64) {
        tokio::time::sleep(Duration::from_secs(seconds)).await;
    }

    async fn patch(&self, object: &Value) {
        let path = format!("{}/web", collection(object));
        send(&self.harness.client(), "PATCH", &path, object).await.expect("it is valid");
    }

    async fn rehearse(&self, files: &[Value]) -> Report {
        let token = format!("Bearer {}", self.harness.cluster.token("default", "default"));
        let token = HeaderValue::try_from(token).expect("a token is printable");
        let reader = from_fn(move |mut request: Request, next: Next| {
            assert_eq!(request.method(), Method::GET, "{}", request.uri());
            request.headers_mut().insert(header::AUTHORIZATION, token.clone());
            next.run(request)
        });
        let client = Client::new(self.harness.router().layer(reader), "default");
        let session = Session::new(client, "default", "live", self.harness.clock.clone());
        let name = verbs::name::object("web").expect("a name");
        let rehearsal =
            Rehearsal::of_cluster(&session, &name, &manifests(files), Options::default()).await;
        rehearsal.expect("it can be read").play().expect("it can be played")
    }
}

fn collection(object: &Value) -> String {
    let [version, kind] = ["apiVersion", "kind"].map(|it| object[it].as_str().expect("a manifest"));
    format!("/apis/{version}/namespaces/default/{}s", kind.to_lowercase())
}

#[test]
fn a_role_that_can_only_read_is_enough_and_start_up_times_are_the_live_ones() {
    for objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        let report = in_virtual_time(async { Live::with(&objects).await.rehearse(&[]).await });
        assert_eq!((report.outcome, report.release), (Outcome::Finishes, Release::MadeUp));
        assert_eq!((report.fewest_ready.pods, report.end.new_ready), (6, 8));
        assert!((124.0..140.0).contains(&report.seconds.seconds()), "{}", report.seconds);
        let assumed = report.assumed.join(" ");
        assert!(assumed.contains("as 8 of the live Pods did"), "{assumed}");
        assert!(assumed.contains("You may not list Nodes"), "{assumed}");
    }
}

#[test]
fn a_kind_that_only_the_cluster_knows_is_copied_in_the_middle_of_a_release() {
    let report = in_virtual_time(async {
        let live = Live::with(&with_rollout("Deployment")).await;
        let script = "obj.data.spec.canary = obj.canaryWeight return obj.data";
        let scripts = json!({
            "metadata": {"name": "kruise-rollout-configuration"},
            "data": {"lua.traffic.routing.Policy.mesh.example": script},
        });
        let service = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
        for (path, object) in [
            (
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                rehearsal::definition("mesh.example/v1", "Policy", "policies"),
            ),
            ("/api/v1/namespaces", json!({"metadata": {"name": "kruise-rollout"}})),
            ("/api/v1/namespaces/kruise-rollout/configmaps", scripts.clone()),
            ("/api/v1/namespaces/default/services", object("v1", "Service", "web", &service)),
            (
                "/apis/mesh.example/v1/namespaces/default/policies",
                object("mesh.example/v1", "Policy", "web", &json!({"service": "web"})),
            ),
        ] {
            send(&live.harness.client(), "POST", path, &object).await.unwrap();
            live.wait(1).await;
        }
        let mut routed = rollout("Deployment");
        let canary = &mut routed["spec"]["strategy"]["canary"];
        let named = json!({"apiVersion": "mesh.example/v1", "kind": "Policy", "name": "web"});
        canary["trafficRoutings"] = json!([{"service": "web", "customNetworkRefs": [named]}]);
        canary["steps"] = json!([
            {"replicas": 2, "traffic": "7%"}, {"replicas": 2, "traffic": "9%"}, {"replicas": "100%"},
        ]);
        for object in [routed, workload("Deployment", "web:v3")] {
            live.patch(&object).await;
            live.wait(60).await;
        }
        // The reader may not look into the scripts' namespace.
        let mut file = scripts;
        (file["apiVersion"], file["kind"]) = (json!("v1"), json!("ConfigMap"));
        file["metadata"]["namespace"] = json!("kruise-rollout");
        live.rehearse(&[file]).await
    });
    assert_eq!(
        (report.outcome, report.release),
        (Outcome::Finishes, Release::Running),
        "{report:#?}"
    );
    assert!(report.timeline.iter().any(|it| it.traffic == Some(9)), "{:#?}", report.timeline);
}

#[test]
fn a_release_goes_on_from_the_middle_with_or_without_new_files() {
    for kind in ["StatefulSet", "Deployment"] {
        in_virtual_time(async {
            let live = Live::with(&with_rollout(kind)).await;
            live.patch(&workload(kind, "web:v3")).await;
            // Its first two Pods are still starting.
            live.wait(15).await;
            let going_on = live.rehearse(&[]).await;
            assert_eq!((going_on.outcome, going_on.release), (Outcome::Finishes, Release::Running));
            assert_eq!((going_on.samples[0].counts.unready, going_on.end.new_ready), (2, 8));
            assert_eq!(going_on.pods.iter().filter(|it| it.created.is_some()).count(), 6);

            let same = live.rehearse(&[workload(kind, "web:v3")]).await;
            assert_eq!((same.release, same.end), (Release::Running, going_on.end));

            let fix = live.rehearse(&[workload(kind, "web:v4")]).await;
            assert_eq!((fix.outcome, fix.release), (Outcome::Finishes, Release::Files));
            assert_eq!((fix.samples[0].counts.unready, fix.end.new_ready), (2, 8));
            assert!(fix.pods.iter().all(|it| it.created.is_some() || !it.new));
            assert_eq!(
                events(&fix, EventKind::Step).last(),
                Some(&"step 2 of 2 (100%) begins, once approved")
            );
        });
    }
}

#[test]
fn a_live_cloneset_is_rehearsed_at_rest_and_from_the_middle_of_a_release() {
    let [mut rollout, mut set] = [rollout("CloneSet"), workload("CloneSet", "web:v2")];
    set["apiVersion"] = "apps.kruise.io/v1alpha1".into();
    set["spec"]["updateStrategy"] = json!({"maxUnavailable": 2});
    rollout["spec"]["workloadRef"]["apiVersion"] = set["apiVersion"].clone();
    in_virtual_time(async {
        let live = Live::with(&[rollout, set.clone()]).await;
        let at_rest = live.rehearse(&[]).await;
        assert_eq!((at_rest.outcome, at_rest.release), (Outcome::Finishes, Release::MadeUp));
        assert_eq!((at_rest.fewest_ready.pods, at_rest.end.new_ready), (6, 8));

        set["spec"]["template"]["spec"]["containers"][0]["image"] = "web:v3".into();
        live.patch(&set).await;
        live.wait(15).await;
        let going_on = live.rehearse(&[]).await;
        assert_eq!((going_on.outcome, going_on.release), (Outcome::Finishes, Release::Running));
        assert_eq!((going_on.samples[0].counts.unready, going_on.end.new_ready), (2, 8));
    });
}

#[test]
fn the_files_can_add_the_rollout_or_change_the_live_budget() {
    in_virtual_time(async {
        let live = Live::with(&with_rollout("StatefulSet")[1..]).await;
        let mut wider = budget("web", 0);
        wider["spec"] = json!({"minAvailable": 4, "selector": wider["spec"]["selector"]});
        let report = live.rehearse(&[rollout("StatefulSet"), wider]).await;
        assert_eq!((report.outcome, report.fewest_ready.pods), (Outcome::Finishes, 4));

        let second = live.rehearse(&[rollout("StatefulSet"), budget("other", 2)]).await;
        assert!(second.cause.unwrap().starts_with("AmbiguousBudget"));
    });
}

#[test]
fn a_broken_pod_of_another_workload_keeps_using_up_a_shared_budget() {
    let mut other = workload("Deployment", "other:crash");
    (other["metadata"]["name"], other["spec"]["replicas"]) = ("other".into(), 1.into());
    other["spec"]["selector"]["matchLabels"]["app"] = "other".into();
    other["spec"]["template"]["metadata"]["labels"]["app"] = "other".into();
    let mut objects = with_rollout("StatefulSet");
    objects[2]["spec"]["selector"] = json!({"matchLabels": {"team": "shop"}});
    objects.push(other);
    let report = in_virtual_time(async { Live::with(&objects).await.rehearse(&[]).await });
    assert_eq!((report.outcome, report.fewest_ready.pods), (Outcome::Finishes, 7));
}

#[test]
fn the_live_members_of_a_group_are_played_together() {
    for objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        let objects = ["web", "api"].map(|name| member(&objects, name)).concat();
        let report = in_virtual_time(async { Live::with(&objects).await.rehearse(&[]).await });
        assert_eq!(report.outcome, Outcome::Finishes, "{:?}", report.cause);
        assert!(events(&report, EventKind::Wait)[0].contains("turn of api"));
        assert!(report.seconds.seconds() > 8.0 * 30.0, "{}", report.seconds);
    }
}
