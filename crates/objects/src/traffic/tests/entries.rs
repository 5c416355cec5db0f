//! Several entries of one Rollout on the same objects.

use engine::traffic::{Routing, Split, Targets};
use serde_json::{Value, json};

use super::{Change, Owner, Router, Site, backend, by_header, object, routing, rule};
use crate::traffic::script::Scripts;
use crate::traffic::select;

/// The Services `web` and `admin`, and some routes.
struct Namespace {
    site: Site,
    objects: Vec<Value>,
}

fn typed(api_version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    let mut object = object(name, spec);
    (object["apiVersion"], object["kind"]) = (json!(api_version), json!(kind));
    object
}

fn service(name: &str) -> Value {
    typed("v1", "Service", name, &json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}))
}

fn http_route(name: &str, rules: &[Value]) -> Value {
    typed("gateway.networking.k8s.io/v1", "HTTPRoute", name, &json!({"rules": rules}))
}

fn entry(service: &str, route: &str) -> Value {
    json!({"service": service, "gateway": {"httpRouteName": route}})
}

impl Namespace {
    fn new(entries: &[Value], more: &[Value]) -> Self {
        let steps = json!([{"matches": [by_header("tester", "1")]}, {"traffic": "20%"}]);
        let mut site = Site::new(json!({}), &steps);
        let canary = site.rollout.spec.strategy.canary.as_mut().unwrap();
        canary.common.traffic_routings = Some(entries.to_vec());
        Self { site, objects: [&[service("web"), service("admin")], more].concat() }
    }

    fn ask<T>(&self, targets: &Targets, what: impl FnOnce(Router<'_>) -> T) -> T {
        let objects = &select(targets, &Vec::from_iter(&self.objects));
        what(Router {
            owner: Owner::Rollout(&self.site.rollout),
            targets,
            objects,
            scripts: Scripts::NONE,
        })
    }

    fn problem(&self) -> String {
        let spec = self.site.spec();
        let first = spec.entries.iter().find_map(|it| self.ask(it, |it| it.problem(&spec.steps)));
        first.map(|it| it.message).unwrap_or_default()
    }

    /// Writes one entry after the other. Then each must say the routing.
    fn route(&mut self, routing: &Routing) {
        let entries = self.site.spec().entries;
        for targets in &entries {
            for write in self.ask(targets, |it| it.writes(routing)) {
                let at = self.objects.iter().position(|it| {
                    it["kind"] == write.part.kind(targets) && it["metadata"]["name"] == write.name
                });
                match write.change {
                    Change::Create(new) => self.objects.push(new),
                    Change::Patch(patch) => {
                        json_patch::merge(&mut self.objects[at.unwrap()], &patch);
                    }
                    Change::Delete => drop(self.objects.remove(at.unwrap())),
                }
            }
        }
        for targets in &entries {
            assert_eq!(
                self.ask(targets, |it| (it.writes(routing), it.found())),
                (vec![], routing.clone())
            );
        }
        assert_eq!(self.problem(), "");
    }

    /// Goes through the steps and back. Returns the objects of the last step.
    fn release(&mut self) -> Vec<Value> {
        let specs = |all: &[Value]| Vec::from_iter(all.iter().map(|it| it["spec"].clone()));
        let before = specs(&self.objects);
        self.route(&routing(Some(Split { weight: None, rules_of: Some(1) })));
        self.route(&routing(Some(Split::share(20))));
        let routed = self.objects.clone();
        self.route(&routing(None));
        self.route(&Routing::default());
        assert_eq!(specs(&self.objects), before);
        routed
    }
}

#[test]
fn entries_share_services_and_routes() {
    let rules = [rule("/", &[backend("web", 1)]), rule("/admin", &[backend("admin", 1)])];
    let mut entries = [entry("web", "shop"), entry("web", "inner"), entry("admin", "shop")];
    entries[..2].iter_mut().for_each(|it| it["previewService"] = json!("next"));
    let more = [http_route("shop", &rules), http_route("inner", &rules[..1]), service("next")];
    let routed = Namespace::new(&entries, &more).release();
    let web = rule("/", &[backend("web", 80), backend("next", 20)]);
    let admin = rule("/admin", &[backend("admin", 80), backend("admin-canary", 20)]);
    assert_eq!(routed[2]["spec"]["rules"], json!([web, admin]));
    assert_eq!(routed[3]["spec"]["rules"], json!([web]));
}

#[test]
fn each_service_of_an_ingress_gets_its_own_canary_ingress() {
    let path = |name| json!({"path": format!("/{name}"), "backend": {"service": {"name": name}}});
    let spec = json!({"rules": [{"http": {"paths": [path("web"), path("admin")]}}]});
    let ingress = typed("networking.k8s.io/v1", "Ingress", "shop", &spec);
    let mut entries =
        ["web", "admin"].map(|it| json!({"service": it, "ingress": {"name": "shop"}}));
    entries[0]["previewService"] = json!("next");
    let routed = Namespace::new(&entries, &[ingress, service("next")]).release();
    for (name, service) in [("shop-canary", "next"), ("shop.admin-canary", "admin-canary")] {
        let canary = routed.iter().find(|it| it["metadata"]["name"] == name).unwrap();
        assert_eq!(
            canary["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["name"],
            service
        );
    }
}

#[test]
fn entries_share_virtual_services_and_mix_them_with_other_routes() {
    let version = "networking.istio.io/v1beta1";
    let to = |host| json!({"match": [{"uri": {"prefix": format!("/{host}")}}], "route": [{"destination": {"host": host}}]});
    let mesh = |name| {
        typed(
            version,
            "VirtualService",
            name,
            &json!({"hosts": [name], "http": [to("web"), to("admin")]}),
        )
    };
    let by = |service, name| json!({"service": service, "customNetworkRefs": [{"apiVersion": version, "kind": "VirtualService", "name": name}]});
    let entries =
        [by("web", "outer"), by("admin", "outer"), by("web", "inner"), entry("web", "shop")];
    let policy = typed(version, "DestinationRule", "web", &json!({"host": "web"}));
    let route = http_route("shop", &[rule("/", &[backend("web", 1)])]);
    Namespace::new(&entries, &[mesh("outer"), mesh("inner"), policy, route]).release();
}

#[test]
fn a_route_without_room_for_both_services_is_refused_beforehand() {
    let together = vec![rule("/", &[backend("web", 1), backend("admin", 1)])];
    let many = (0..10).map(|at| {
        rule(&format!("/{at}"), &[backend(if at < 5 { "web" } else { "admin" }, at + 1)])
    });
    let entries = [entry("web", "shop"), entry("admin", "shop")];
    for rules in [together, many.collect()] {
        let route = [http_route("shop", &rules)];
        assert_eq!(Namespace::new(&entries[1..], &route).problem(), "");
        let problem = Namespace::new(&entries, &route).problem();
        assert!(
            problem.contains("no room for the canaries of both Service web and admin"),
            "{problem}"
        );
    }
}
