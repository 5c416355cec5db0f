//! Set-ups and accidents in which the routing that a step asks for is not what requests would get.

use super::app::App;
use super::client::{ADMIN, ANYONE, API, CART, ENCRYPTED, EXPORT, ORDERS, Request, TESTER};
use super::stories::match_header;
use serde_json::json;

/// Traefik's own Ingress provider ignores canary annotations, and would pick either Ingress for all requests.
pub(super) fn other_controller(app: &App<'_>) {
    app.deploy("v2");
    app.is_blocked("CannotRoute", "traefik.io/ingress-controller");
    app.outlasts_an_operator();
    app.splits(ANYONE, "v2", 0);
    assert_eq!(app.run("kubectl get ingresses -o jsonpath={.items[*].metadata.name}"), "web");
    app.abort();
    app.never_reached(ANYONE, "v2");
    app.never_reached(TESTER, "v2");
}

/// The Pods speak only TLS, and the Gateway sends plain text to a Service that no policy names.
pub(super) fn backend_tls(app: &App<'_>) {
    app.deploy("v2");
    app.is_blocked("CannotRoute", "BackendTLSPolicy encrypted");
    app.outlasts_an_operator();
    app.splits(ENCRYPTED, "v2", 0);
    app.set("tlsServices={web,web-canary}");
    app.waits_at(1);
    app.splits(ENCRYPTED, "v2", 20);
    app.approve();
    app.ends_at("v2");
}

pub(super) const FOR_EACH_RULE: &[Request] =
    &[ANYONE, ORDERS, API.of_tester(), ADMIN.of_tester(), CART.of_tester(), EXPORT.of_tester()];

/// Steps match a path, `/` with a header, and a header. The client checks each request's Service, port and filter.
pub(super) fn many_rules(app: &App<'_>) {
    app.deploy("v2");
    app.waits_at(1);
    app.matches(ORDERS, "v2");
    app.splits(API, "v2", 0);
    for step in [2, 3] {
        app.approve();
        app.waits_at(step);
        for request in [ANYONE, API, ADMIN] {
            app.matches(request.of_tester(), "v2");
        }
        app.splits(ORDERS, "v2", 0);
        app.reaches(CART.of_tester(), "v1");
        app.reaches(EXPORT.of_tester(), "v1");
    }
    app.abort();
    app.never_reached(ANYONE, "v2");
}

/// The budget counts the idle new Pods, so it lets a drain evict every old one.
pub(super) fn drain(app: &App<'_>) {
    app.set("tag=v2,unready=false");
    app.waits_at(1);
    app.splits(ANYONE, "v2", 0);
    app.says("SharedBudget");
    let evicted = app.pods_of("v1");
    app.with_outage(|| {
        evicted.iter().for_each(|pod| evict(app, pod));
        app.has_condition("TrafficDiverged", "StableDown");
        app.splits(ANYONE, "v2", 100);
    });
    let shown = app.run("sluice get rollout/web");
    assert!(shown.contains("the new Pods get 100%"), "{shown}");
    app.until("the evicted Pods are gone", || {
        !app.pods_of("v1").iter().any(|it| evicted.contains(it))
    });
    app.make_ready(&app.waits_for_pods("v1", evicted.len()));
    app.waits_at(1);
    app.splits(ANYONE, "v2", 0);
    app.abort();
}

fn evict(app: &App<'_>, pod: &str) {
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}});
    let path = format!("/api/v1/namespaces/{}/pods/{pod}/eviction", app.name);
    app.rig.shell().eventually(&format!("kubectl create --raw {path} -f - <<<'{eviction}'"));
}

/// A third version comes at 50%, and only one of the two Pods of its first step gets ready.
pub(super) fn stuck_third_version(app: &App<'_>) {
    app.deploy("v2");
    match_header(app, "v2");
    app.approve();
    app.waits_at(2);
    app.splits(ANYONE, "v2", 50);
    app.set("tag=v3,unready=true");
    app.make_ready(&app.waits_for_pods("v3", 2)[..1]);
    app.until("a Pod of v3 is an endpoint", || app.has_served("web-canary", "v3"));
    app.outlasts_an_operator();
    app.splits(ANYONE, "v3", 0);
    app.abort();
    app.never_reached(ANYONE, "v3");
}

/// One chart changes two workloads behind one Ingress. Their first step is timed.
pub(super) fn shared_ingress(app: &App<'_>) {
    app.deploy("v2");
    for request in [ANYONE, CART] {
        let rollout = request.workload;
        app.until_seen("step 1 is over", |seen| seen.statuses[rollout]["currentStepIndex"] == 2);
        assert!(app.answered(request, "v2") > 0, "{rollout} has passed a step without a request");
    }
    for request in [ANYONE, CART] {
        app.rollout_waits_at(request.workload, 2);
        app.splits(request, "v2", 20);
    }
    app.approve();
    app.waits_at(3);
    app.splits(ANYONE, "v2", 70);
    app.splits(CART, "v2", 20);
    app.approve();
    app.until_seen("web has ended", |seen| seen.statuses["web"]["phase"] == "Healthy");
    app.splits(CART, "v2", 20);
    app.run("sluice abort rollout/cart");
    app.ends_at("v2");
    app.reaches(CART, "v1");
}

/// Back to 5% from steps without routing. Four old Pods of ten can carry the rest, and two cannot.
pub(super) fn jump_back(app: &App<'_>) {
    app.deploy("v2");
    app.waits_at(1);
    app.splits(ANYONE, "v2", 5);
    for (step, percent) in [(2, 60), (1, 5), (3, 80)] {
        app.run(&format!("sluice approve rollout/web --step {step}"));
        app.waits_at(step);
        app.splits(ANYONE, "v2", percent);
    }
    app.run("sluice approve rollout/web --step 1");
    app.is_blocked("TooFewStablePods", "80%");
    app.has_condition("TrafficDiverged", "TooFewStablePods");
    app.splits(ANYONE, "v2", 80);
    app.abort();
}

/// A former controller of the Gateway has left its entry in the route's status.
pub(super) fn stale_status(app: &App<'_>) {
    let patch = json!([
        {"op": "copy", "from": "/status/parents/0", "path": "/status/parents/-"},
        {"op": "replace", "path": "/status/parents/1/controllerName", "value": "example.com/former"},
    ]);
    app.run("kubectl wait httproute/web --for=jsonpath={.status.parents[0].controllerName} --timeout=3m");
    app.run(&format!("kubectl patch httproute web --subresource=status --type=json -p '{patch}'"));
    app.deploy("v2");
    app.waits_at(1);
    app.splits(ANYONE, "v2", 20);
    app.abort();
    let controllers = app.run("kubectl get httproute web -o jsonpath={..controllerName}");
    assert!(controllers.contains("former"), "the stale entry did not last: {controllers}");
}

/// A load balancer opens the gate of a Pod that it finds behind a Service of the route.
pub(super) fn readiness_gate(app: &App<'_>) {
    app.set("tag=v2,gated=true");
    let (pod, namespace) = (app.waits_for_pods("v2", 1).remove(0), &app.name);
    app.says("example.com/registered");
    app.rig.shell().eventually(&format!(
        "kubectl get httproute web -n {namespace} -o jsonpath={{..backendRefs}} | grep web-canary
        kubectl get endpointslices -n {namespace} -l kubernetes.io/service-name=web-canary -o json \
            | grep {pod}"
    ));
    app.splits(ANYONE, "v2", 0);
    let open =
        json!({"status": {"conditions": [{"type": "example.com/registered", "status": "True"}]}});
    app.run(&format!("kubectl patch pod {pod} --subresource=status -p '{open}'"));
    app.waits_at(1);
    app.splits(ANYONE, "v2", 20);
    app.abort();
}

/// The chart's Service has no pin, and is applied again and again at a step that only testers may reach.
pub(super) fn repeated_applies(app: &App<'_>) {
    for _ in 0..4 {
        app.deploy("v2");
        match_header(app, "v2");
    }
    // Traefik may skip a state that is over soon.
    assert!(!app.has_served("web", "v2"), "{}: the pin was gone", app.name);
    app.abort();
}
