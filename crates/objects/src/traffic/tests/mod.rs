//! The providers, through the [`Router`] and a store that applies its writes.

mod destinations;
mod entries;
mod evaluator;
mod gateway;
mod generated;
mod grpc;
mod ingress;
mod istio;
mod preview;
mod properties;
mod reader;
mod review;
mod route_status;
mod scripts;
mod service;

use engine::traffic::{CanaryPods, Routing, Split, Targets, TrafficSpec};
use resources::rollout::Rollout;
use serde_json::{Value, json};

use super::script::Scripts;
use super::{Change, Objects, Owner, Part, Router, Write, items};

#[derive(Clone)]
struct Site {
    rollout: Rollout,
    objects: Objects,
}

impl Site {
    /// Service `web` behind an HTTPRoute with these rules.
    fn with_route(rules: &Value, steps: &Value) -> Self {
        let mut site = Self::new(json!({"gateway": {"httpRouteName": "shop"}}), steps);
        let spec = json!({"parentRefs": [{"name": "edge"}], "rules": rules});
        site.objects.insert(Part::HttpRoute, object("shop", &spec));
        site
    }

    fn new(mut routing: Value, steps: &Value) -> Self {
        routing["service"] = json!("web");
        let mut steps = steps.clone();
        steps.as_array_mut().unwrap().iter_mut().for_each(|step| step["replicas"] = json!(1));
        let mut rollout = object(
            "release",
            &json!({
                "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
                "strategy": {"canary": {"steps": steps, "trafficRoutings": [routing]}},
            }),
        );
        (rollout["apiVersion"], rollout["kind"]) =
            (json!("rollouts.kruise.io/v1beta1"), json!("Rollout"));
        let service = object("web", &json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}));
        Self {
            rollout: serde_json::from_value(rollout).unwrap(),
            objects: [(Part::Service, service)].into(),
        }
    }

    fn spec(&self) -> TrafficSpec {
        resources::rollout::traffic::read(&self.rollout).unwrap().unwrap()
    }

    fn ask<T>(&self, what: impl FnOnce(Router<'_>) -> T) -> T {
        let targets: Targets = self.spec().entries.remove(0);
        what(Router {
            owner: Owner::Rollout(&self.rollout),
            targets: &targets,
            objects: &self.objects,
            scripts: Scripts::NONE,
        })
    }

    fn problem(&self) -> String {
        self.ask(|it| it.problem(&self.spec().steps)).map(|it| it.message).unwrap_or_default()
    }

    /// Carries out the writes, after which there must be no more. Returns the objects written.
    fn route(&mut self, routing: &Routing) -> Vec<Part> {
        let writes = self.ask(|it| it.writes(routing));
        for Write { part, change, .. } in &writes {
            match change {
                Change::Create(new) => {
                    let mut new = new.clone();
                    (new["metadata"]["uid"], new["metadata"]["resourceVersion"]) =
                        (json!("new"), json!("1"));
                    self.objects.insert(*part, new);
                }
                Change::Patch(patch) => {
                    assert_eq!(patch["metadata"]["resourceVersion"], "1");
                    json_patch::merge(self.edit(*part), patch);
                }
                Change::Delete => drop(self.objects.remove(part)),
            }
        }
        assert_eq!(self.ask(|it| it.writes(routing)), [], "routing twice");
        writes.iter().map(|it| it.part).collect()
    }

    /// Routes a step, from 1.
    fn step(&mut self, step: usize) -> Vec<Part> {
        self.route(&routing(self.spec().steps[step - 1]))
    }

    fn restore(&mut self) -> Vec<Part> {
        self.route(&Routing::default())
    }

    fn edit(&mut self, part: Part) -> &mut Value {
        self.objects.get_mut(&part).unwrap()
    }

    fn rules(&self) -> &[Value] {
        items(&self.objects[&Part::HttpRoute]["spec"]["rules"])
    }

    /// The backends of each rule, as `name=weight`.
    fn weights(&self) -> Vec<String> {
        let backend = |it: &Value| format!("{}={}", it["name"].as_str().unwrap(), it["weight"]);
        let rule =
            |it: &Value| Vec::from_iter(items(&it["backendRefs"]).iter().map(backend)).join(" ");
        self.rules().iter().map(rule).collect()
    }
}

fn routing(split: Option<Split>) -> Routing {
    Routing { pin: Some("old".into()), canary: Some(CanaryPods::Revision("new".into())), split }
}

fn object(name: &str, spec: &Value) -> Value {
    let metadata = json!({"namespace": "shop", "name": name, "uid": name, "resourceVersion": "1"});
    json!({"metadata": metadata, "spec": spec})
}

/// Those of a Service in an HTTPRoute.
fn sides(service: &str) -> super::gateway::Sides {
    let targets = Targets { service: service.to_owned(), ..Targets::default() };
    super::gateway::Sides::of(&object("shop", &Value::Null), Part::HttpRoute, &targets)
}

fn backend(name: &str, weight: u64) -> Value {
    json!({"group": "", "kind": "Service", "name": name, "port": 80, "weight": weight})
}

fn rule(path: &str, backends: &[Value]) -> Value {
    json!({"matches": [{"path": {"type": "PathPrefix", "value": path}}], "backendRefs": backends})
}

fn by_header(name: &str, value: &str) -> Value {
    json!({"headers": [{"name": name, "value": value, "type": "Exact"}]})
}
