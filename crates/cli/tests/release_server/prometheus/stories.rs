//! Good and bad versions under the guide's checks, side by side in the namespaces of one cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::super::stack::{PATIENCE, Running, Stack, eventually};
use super::world::{self, Namespace, World, has_condition, text, version};
use super::{Cluster, exporter, free_address, prometheus};

const GUIDE: &str = include_str!("../../../../../docs/guides/checks.md");
/// Long enough for a loaded machine to miss some scrapes.
const RANGE_SECONDS: u64 = 8;
/// How long the first version is scraped before the release.
const HISTORY: Duration = Duration::from_secs(RANGE_SECONDS + 14);
/// How long a hold must last.
const HOLD: Duration = Duration::from_secs(20);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Story {
    /// By default in batches.
    style: Option<Style>,
    /// By default four.
    replicas: Option<usize>,
    /// Each has its replicas, and its traffic if it is routed. By default one Pod, then all.
    steps: Option<Vec<Vec<Value>>>,
    /// `otel` by default, `istio` or `linkerd` for the guide's presets; `own` for its queries.
    exporter: Option<String>,
    /// These of the guide's checks instead of its whole set.
    only: Option<Vec<String>>,
    #[serde(default)]
    more: Vec<Value>,
    /// The tag of the new image.
    version: String,
    #[serde(default)]
    crashes: bool,
    ends: End,
    /// Results on the way, as `STEP CHECK REASON`.
    shows: Vec<String>,
    /// What checks measure on the updated Pods of step 1.
    #[serde(default)]
    values: BTreeMap<String, f64>,
}

#[derive(Deserialize, Clone, Copy)]
enum Style {
    Canary,
    BlueGreen,
}

#[derive(Deserialize, Clone, Copy, Debug, PartialEq)]
enum End {
    Released,
    RolledBack,
    Held,
}

/// The guide's presets, its queries, and its checks of the canary route.
fn guide() -> [Value; 3] {
    let mut blocks = GUIDE.split("```yaml\n").skip(1).map(|it| it.split("```").next().unwrap());
    [(); 3].map(|()| resources::parse(blocks.next().unwrap()).unwrap().remove(0))
}

impl Story {
    fn replicas(&self) -> usize {
        self.replicas.unwrap_or(4)
    }

    fn exporter(&self) -> &str {
        self.exporter.as_deref().unwrap_or("otel")
    }

    fn check(&self, exporter_address: &str) -> Value {
        let [presets, own, route] =
            guide().map(|it| it["spec"]["checks"].as_array().unwrap().clone());
        let mut checks = if self.exporter() == "own" { own } else { presets };
        if let Some(only) = &self.only {
            checks.extend(route);
            checks.retain(|it| only.iter().any(|name| it["name"] == *name));
        }
        checks.extend(self.more.clone());
        for url in checks.iter_mut().filter_map(|it| it.get_mut("url")) {
            *url = format!("http://{exporter_address}/smoke/$namespace").into();
        }
        let checks = json!(checks).to_string().replace("[2m]", &format!("[{RANGE_SECONDS}s]"));
        let checks: Value = checks.replace("otel", self.exporter()).parse().unwrap();
        json!({"durationSeconds": 20, "warmUpSeconds": 2, "rangeSeconds": RANGE_SECONDS, "checks": checks})
    }

    fn rollout(&self) -> Value {
        let steps = self.steps.clone().unwrap_or(vec![vec![json!(1)], vec![json!("100%")]]);
        let step = |it: &Vec<Value>| json!({"replicas": it[0], "traffic": it.get(1), "pause": {"duration": 0}});
        let mut settings = json!({"steps": Vec::from_iter(steps.iter().map(step))});
        if steps.iter().any(|it| it.len() > 1) {
            settings["trafficRoutings"] =
                json!([{"service": "web", "ingress": {"name": "web"}, "gracePeriodSeconds": 1}]);
        }
        if let Some(Style::Canary) = self.style {
            settings["enableExtraWorkloadForCanary"] = true.into();
        }
        let strategy = if let Some(Style::BlueGreen) = self.style { "blueGreen" } else { "canary" };
        let workload = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
        json!({"workloadRef": workload, "onFailure": "RollBack", "strategy": {strategy: settings}})
    }

    fn template(&self, version: &str) -> Value {
        json!({
            "metadata": {"labels": {"app": "web", "exporter": self.exporter()}},
            "spec": {"containers": [{"name": "main", "image": format!("web:{version}")}]},
        })
    }

    async fn set_up(&self, cluster: &Cluster, name: &str, exporter_address: &str) {
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        cluster.send("POST", "/api/v1/namespaces", &namespace).await.unwrap();
        let deployment = json!({"replicas": self.replicas(), "selector": {"matchLabels": {"app": "web"}},
            "template": self.template("first")});
        let service = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
        let path = json!({"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}});
        let ingress = json!({"ingressClassName": "nginx", "rules": [{"host": "web.example", "http": {"paths": [path]}}]});
        for (api, kind, resource, spec) in [
            ("apps/v1", "Deployment", "deployments", deployment),
            ("v1", "Service", "services", service),
            ("networking.k8s.io/v1", "Ingress", "ingresses", ingress),
            ("sluice.dev/v1alpha1", "RolloutCheck", "rolloutchecks", self.check(exporter_address)),
            ("rollouts.kruise.io/v1beta1", "Rollout", "rollouts", self.rollout()),
        ] {
            let mut object =
                json!({"apiVersion": api, "kind": kind, "metadata": {"name": "web"}, "spec": spec});
            if kind == "Rollout" {
                object["metadata"]["annotations"] = json!({"sluice.dev/check": "web"});
            }
            let root = if api == "v1" { "api" } else { "apis" };
            let path = format!("/{root}/{api}/namespaces/{name}/{resource}");
            cluster.send("POST", &path, &object).await.unwrap();
        }
    }

    fn runs(&self, namespace: &Namespace, wanted: &str) -> bool {
        namespace.get("rollouts", "web")["status"]["phase"] == "Healthy"
            && namespace.endpoints("web").len() == self.replicas()
            && namespace.pods().all(|pod| version(pod) == wanted)
    }

    fn has_shown_all(&self, namespace: &Namespace) -> bool {
        let was_measured = |(check, wanted): (&String, &f64)| {
            let results =
                namespace.results.iter().filter(|it| it.0.starts_with(&format!("1 {check} ")));
            results.flat_map(|it| it.1).any(|value| (value - wanted).abs() <= 0.01 * wanted)
        };
        self.shows.iter().all(|it| namespace.results.contains_key(it))
            && self.values.iter().all(was_measured)
    }

    fn end(&self, namespace: &Namespace) -> Option<End> {
        let rollout = namespace.get("rollouts", "web");
        let check = &rollout["status"]["check"];
        if self.runs(namespace, &self.version) && has_condition(rollout, "Succeeded") {
            Some(End::Released)
        } else if self.runs(namespace, "first") && check["verdict"] == "Failed" {
            Some(End::RolledBack)
        } else {
            // Any story may be held for a while on a loaded machine.
            let is_held = check["step"] == 1 && check["verdict"] == "Inconclusive";
            (self.ends == End::Held && is_held && self.has_shown_all(namespace))
                .then_some(End::Held)
        }
    }

    /// Releases the version, and says what went otherwise than it should.
    async fn play(&self, cluster: &Cluster, world: &World, name: &str) -> Option<String> {
        let mut template = self.template(&self.version);
        if self.crashes {
            template["metadata"]["annotations"] =
                json!({"simcluster.sluice.dev/crash-after": "14s"});
        }
        let path = format!("/apis/apps/v1/namespaces/{name}/deployments/web");
        cluster.send("PATCH", &path, &json!({"spec": {"template": template}})).await.unwrap();
        let deadline = Instant::now() + PATIENCE;
        let end = async || loop {
            let end = self.end(&world.lock().unwrap()[name]);
            if end.is_some() || Instant::now() > deadline {
                return end;
            }
            sleep(Duration::from_millis(500)).await;
        };
        if end().await == Some(End::Held) {
            sleep(HOLD).await;
        }
        let end = end().await;
        let namespace = &world.lock().unwrap()[name];
        (end != Some(self.ends) || !self.has_shown_all(namespace)).then(|| {
            let status = &namespace.get("rollouts", "web")["status"];
            let checks = status["check"]["checks"].as_array().into_iter().flatten();
            let messages = Vec::from_iter(checks.map(|it| text(&it["message"]))).join("\n  ");
            let results =
                Vec::from_iter(namespace.results.iter().map(|(it, values)| (it, values.last())));
            format!("{name} ended {end:?}: {}\n  {messages}\n  {results:?}", status["message"])
        })
    }
}

#[test]
fn the_examples_are_the_checks_of_the_guide() {
    let [presets, own, _] = guide();
    for (check, example) in [
        (presets, include_str!("../../../../../examples/rolloutcheck.yaml")),
        (own, include_str!("../../../../../examples/rolloutcheck-queries.yaml")),
    ] {
        assert_eq!(resources::checks::validate(&check), []);
        assert_eq!(resources::parse(example).unwrap(), [check]);
    }
}

#[tokio::test]
#[ignore = "needs prometheus"]
async fn the_guides_checks_pass_good_versions_and_stop_bad_ones_in_every_style() {
    let stories = resources::parse(include_str!("stories.yaml")).unwrap().remove(0);
    let stories: BTreeMap<String, Story> = serde_json::from_value(stories).unwrap();
    let mut stack = Stack::new();
    let cluster = Cluster::start(&mut stack).await;
    let (address, probes) = (free_address().await, free_address().await);
    let _operator = Running::start(stack.sluice(&format!(
        "operator --leader-elect=false --metrics-bind-address 0 --health-probe-bind-address {probes} \
         --webhook-bind-address 127.0.0.1:0 --webhook-url https://127.0.0.1:0 \
         --prometheus-url http://{address} --check-allow 127.0.0.1"
    )));
    until_answered(&format!("http://{probes}/readyz"), "").await;
    let world = world::watch(&cluster.client);
    let exporter = exporter::serve(world.clone()).await;
    let job = json!({"job_name": "pods", "scrape_interval": "1s", "static_configs": [{"targets": [exporter]}]});
    stack.write("prometheus.yaml", &json!({"scrape_configs": [job]}).to_string());
    let _prometheus = prometheus(&stack, &address);

    for (name, story) in &stories {
        story.set_up(&cluster, name, &exporter).await;
    }
    for (name, story) in &stories {
        let runs = |namespace: &Namespace| story.runs(namespace, "first");
        eventually(name, async || world.lock().unwrap().get(name).is_some_and(runs)).await;
    }
    until_answered(&format!("http://{address}/api/v1/query?query=response_total"), "inbound").await;
    sleep(HISTORY).await;

    let played = join_all(stories.iter().map(|(name, it)| it.play(&cluster, &world, name))).await;
    let wrong = Vec::from_iter(played.into_iter().flatten());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

async fn until_answered(url: &str, with: &str) {
    let client = outbound::Client::new().unwrap();
    eventually(url, async || {
        let answer = client.send(http::Request::get(url).body("").unwrap(), PATIENCE).await;
        answer.is_ok_and(|it| {
            it.status().is_success() && String::from_utf8_lossy(it.body()).contains(with)
        })
    })
    .await;
}
