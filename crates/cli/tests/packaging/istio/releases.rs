//! The chart's operator with Istio's real CRDs. The apps take each step together.

use super::generator::{Routes, generate};
use super::judge::{is_new, judge};
use super::site::{Site, is_istio};
use super::workloads::{ELSEWHERE, deployment, neighbour, rollout, service};
use super::{Mode, steps};
use crate::cluster::Cluster;
use crate::lifecycle::operator_leads;
use crate::shell::{Shell, items, text};
use fakeservices::istio::Mesh;
use fastrand::Rng;
use serde_json::{Value, json};
use std::time::Duration;
use support::wall_clock;

/// Namespace, mode and style. The first two are aborted.
const APPS: [(&str, Mode, &str); 8] = [
    ("host-abort", Mode::Host, "partition"),
    ("subsets-abort", Mode::Subsets, "canary"),
    ("host-partition", Mode::Host, "partition"),
    ("host-canary", Mode::Host, "canary"),
    ("host-blue-green", Mode::Host, "blue-green"),
    ("subsets-partition", Mode::Subsets, "partition"),
    ("subsets-canary", Mode::Subsets, "canary"),
    ("subsets-blue-green", Mode::Subsets, "blue-green"),
];

struct App {
    name: &'static str,
    routes: Routes,
}

#[test]
#[ignore = "needs helm, jq, $SLUICE_ISTIO_API and a control plane"]
fn releases_by_host_and_by_subsets() {
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    shell.run(
        r#"kubectl create -f "$SLUICE_ISTIO_API"
        helm install sluice deploy/chart/sluice -n sluice-system --create-namespace \
            --set image.repository=$REGISTRY/sluice --set 'extraArgs={--leader-elect=false}' \
            --set trafficRouting.enabled=true"#,
    );
    operator_leads(shell);
    let testers = json!({
        "replicas": 1,
        "matches": [{"headers": [{"type": "Exact", "name": "x-tester", "value": "yes"}]}],
        "requestHeaderModifier": {"set": [{"name": "x-new", "value": "yes"}]},
    });
    let steps = [testers, steps::share(20)];
    let apps = install(shell, &steps);
    let own =
        until(shell, &apps, "v1 runs", |app, all| app.runs(all, "web:v1") && app.is_idle(all));

    each(shell, &apps, "kubectl set image deployment/web web=web:v2");
    let blocked = until(shell, &apps, "the missing permission is named", |app, all| {
        let said = app.status(all).to_string();
        ["TrafficForbidden", "trafficRouting.istio"].iter().all(|it| said.contains(it))
    });
    assert!(!blocked.iter().any(is_new));
    apps.iter().for_each(|app| assert_eq!(app.network(&blocked), app.network(&own)));
    shell.run(
        "helm upgrade sluice deploy/chart/sluice -n sluice-system --reset-then-reuse-values \
            --set trafficRouting.istio=true",
    );
    accepts_generated_objects(shell);
    operator_leads(shell);

    pauses_at(shell, &apps, &own, 1, &steps[0]);
    each(shell, &apps, "sluice approve rollout/web");
    pauses_at(shell, &apps, &own, 2, &steps[1]);

    // It takes the weights away, and needs no force.
    write(shell, apps.iter().flat_map(|it| &it.routes.objects));
    shell.run("kubectl apply --server-side -f $WORK/list.json");
    until(shell, &apps, "the share is back", |app, all| {
        judge(&own, all, &steps[1], &app.routes.requests).is_ok()
    });

    let (aborted, released) = apps.split_at(2);
    let is_restored = |app: &App, all: &[Value]| app.network(all) == app.network(&own);
    each(shell, released, "sluice approve rollout/web");
    until(shell, released, "v2 is released", |app, all| {
        app.runs(all, "web:v2") && app.is_idle(all) && is_restored(app, all)
    });
    shell.run("kill -KILL $(cat $WORK/operator.pid)");
    each(shell, aborted, "sluice abort rollout/web");
    until(shell, aborted, "v1 is back", |app, all| {
        app.runs(all, "web:v1") && is_restored(app, all)
    });
}

fn install(shell: &Shell, steps: &[Value]) -> Vec<App> {
    let namespace =
        |name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
    let mut objects = vec![namespace(ELSEWHERE)];
    objects.extend(neighbour(ELSEWHERE, "web"));
    let mut rng = Rng::with_seed(0);
    let apps = APPS.map(|(name, mode, style)| {
        let is_rich = |it: &Routes| {
            let json = json!(it.objects).to_string();
            ["delegate", "sniHosts", r#""port":900"#, "ISTIO_MUTUAL"]
                .iter()
                .all(|it| json.contains(it))
        };
        let routes =
            std::iter::repeat_with(|| generate(&mut rng, name, mode)).find(is_rich).unwrap();
        let mut last = json!({"replicas": "100%", "pause": {"duration": 1}});
        if style != "partition" {
            last["traffic"] = json!("100%");
        }
        objects.extend([namespace(name), service(name, "web"), deployment(name)]);
        objects.extend(neighbour(name, "web-api").into_iter().chain(routes.objects.clone()));
        objects.push(rollout(name, mode, style, &[steps, &[last]].concat()));
        App { name, routes }
    });
    write(shell, &objects);
    // The API server may not trust the webhook yet.
    shell.eventually("kubectl apply --server-side -f $WORK/list.json");
    shell.run("kubectl wait pods -A -l track=neighbour --for=condition=Ready --timeout=3m");
    apps.into()
}

/// The schemas and their rules refuse nothing that the Router writes, and drop nothing.
fn accepts_generated_objects(shell: &Shell) {
    let routed = (0..20).filter_map(|seed| Site::new(seed).stages().pop());
    let mut objects = Vec::from_iter(routed.flatten().filter(is_istio));
    let create = "kubectl create --dry-run=server --validate=strict -o json -f $WORK/list.json";
    write(shell, &objects);
    let specs = shell.json(&format!("{create} | jq -s 'map(.spec)'"));
    assert_eq!(specs, Value::from_iter(objects.iter().map(|it| it["spec"].clone())));

    objects[0]["spec"]["http"][0]["match"] = json!([{"uri": {"exact": "/", "prefix": "/"}}]);
    write(shell, &objects[..1]);
    let refusal = shell.try_run(create).unwrap_err();
    assert!(refusal.contains("is invalid"), "{refusal}");
}

/// When the pause begins, the step must be in effect and reported.
fn pauses_at(shell: &Shell, apps: &[App], own: &[Value], number: u32, step: &Value) {
    until(shell, apps, &format!("step {number} pauses"), |app, all| {
        let status = app.status(all);
        status["currentStepIndex"] == number && status["currentStepState"] == "StepPaused"
    });
    let all = read(shell);
    for app @ App { name, routes } in apps {
        judge(own, &all, step, &routes.requests).unwrap_or_else(|why| panic!("{name}: {why}"));
        let mesh = Mesh::new(&all);
        assert!(routes.requests.iter().any(|it| mesh.send(it).percent(is_new) > 0.0), "{name}");
        let share = &app.status(&all)["trafficShare"];
        let expected = 100.0 * steps::fraction(step, &routes.requests[0]);
        assert_eq!(share["updated"].as_f64(), Some(expected), "{name}: {share}");
    }
}

impl App {
    fn objects<'a>(&self, all: &'a [Value]) -> impl Iterator<Item = &'a Value> {
        all.iter().filter(|it| it["metadata"]["namespace"] == self.name)
    }

    fn status<'a>(&self, all: &'a [Value]) -> &'a Value {
        &self.objects(all).find(|it| it["kind"] == "Rollout").unwrap()["status"]
    }

    fn is_idle(&self, all: &[Value]) -> bool {
        self.status(all)["phase"] == "Healthy" && self.status(all)["traffic"].is_null()
    }

    /// Whether both Pods have this image, and no request fails.
    fn runs(&self, all: &[Value], image: &str) -> bool {
        let pods = self.objects(all).filter(|it| it["metadata"]["labels"]["track"] == "main");
        let mesh = Mesh::new(all);
        pods.map(|it| text(&it["spec"]["containers"][0]["image"])).eq([image; 2])
            && self.routes.requests.iter().all(|it| !mesh.send(it).fails())
    }

    /// Its Services and routes, with the managers of their specs.
    fn network(&self, all: &[Value]) -> Value {
        let essence = |object: &Value| {
            let metadata = &object["metadata"];
            let owners = items(&metadata["managedFields"]).iter();
            let owners = owners.filter(|it| it["fieldsV1"]["f:spec"].is_object());
            let kept =
                ["name", "uid", "labels", "annotations", "finalizers"].map(|it| &metadata[it]);
            json!([kept, object["spec"], Vec::from_iter(owners.map(|it| &it["manager"]))])
        };
        self.objects(all)
            .filter(|it| is_istio(it) || it["kind"] == "Service")
            .map(essence)
            .collect()
    }
}

/// Returns the objects for which it first holds of every app.
#[track_caller]
fn until(
    shell: &Shell,
    apps: &[App],
    what: &str,
    holds: impl Fn(&App, &[Value]) -> bool,
) -> Vec<Value> {
    let found = wall_clock::poll(Duration::from_secs(180), Duration::from_secs(1), || {
        let all = read(shell);
        match apps.iter().find(|app| !holds(app, &all)) {
            Some(app) => Err(format!("{}: {}\n{}", app.name, app.status(&all), app.network(&all))),
            None => Ok(all),
        }
    });
    found.unwrap_or_else(|state| panic!("waited in vain until {what}\n{state}"))
}

fn each(shell: &Shell, apps: &[App], command: &str) {
    std::thread::scope(|scope| {
        for app in apps {
            scope.spawn(move || shell.run(&format!("{command} -n {}", app.name)));
        }
    });
}

fn read(shell: &Shell) -> Vec<Value> {
    let kinds = "rollouts,virtualservices,destinationrules,services,pods";
    items(&shell.json(&format!("kubectl get {kinds} -A -o json --show-managed-fields"))["items"])
        .to_vec()
}

fn write<'a>(shell: &Shell, objects: impl IntoIterator<Item = &'a Value>) {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": Vec::from_iter(objects)});
    std::fs::write(shell.path("list.json"), list.to_string()).unwrap();
}
