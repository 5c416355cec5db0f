//! A user's VirtualServices and DestinationRules for the Service `web`, and requests to try them with.

use super::workloads::ELSEWHERE;
use super::{ISTIO, Mode, object, pick, sprinkle};
use crate::shell::text;
use fakeservices::istio::{Protocol, Request};
use fastrand::Rng;
use serde_json::{Value, json};

const PATHS: [&str; 9] =
    ["/", "/api", "/api/v2", "/api/v2/items", "/api/7", "/apiary", "/API/v2", "/cart", "/cart/7"];

pub(super) struct Routes {
    /// The VirtualService `web` is the first.
    pub(super) objects: Vec<Value>,
    /// The first is an ordinary one.
    pub(super) requests: Vec<Request>,
}

struct Generator<'a> {
    rng: &'a mut Rng,
    namespace: &'a str,
    has_subsets: bool,
}

pub(super) fn generate(rng: &mut Rng, namespace: &str, mode: Mode) -> Routes {
    let mut generator = Generator { has_subsets: rng.bool(), rng, namespace };
    let mut objects = generator.virtual_services();
    objects.extend(generator.destination_rules(mode));
    let plain = Request::get(namespace, "web", "/");
    let mut requests = vec![plain.clone()];
    requests.extend(PATHS.repeat(3).into_iter().map(|path| generator.request(path)));
    for (protocol, port) in [(Protocol::Tcp, 900), (Protocol::Tls, 443)] {
        if objects[0]["spec"][protocol.list()].is_array() {
            requests.push(Request { protocol, port, ..plain.clone() });
        }
    }
    Routes { objects, requests }
}

impl Generator<'_> {
    fn virtual_services(&mut self) -> Vec<Value> {
        let (mut http, mut objects) = (Vec::new(), Vec::new());
        for index in 0..self.rng.u8(..4) {
            let mut rule = self.http_rule();
            rule["match"] = self.matches();
            if self.rng.u8(..3) == 0 && rule.as_object_mut().unwrap().remove("route").is_some() {
                let name = format!("part-{index}");
                rule["delegate"] = json!({"name": name});
                sprinkle(
                    self.rng,
                    &mut rule["delegate"],
                    2,
                    &json!({"namespace": [self.namespace]}),
                );
                let mut inner = [self.forwarding(), self.forwarding()];
                inner[0]["match"] = self.matches();
                objects.push(self.object("VirtualService", &name, &json!({"http": inner})));
            }
            http.push(rule);
        }
        let mut last = self.forwarding();
        last["route"][0]["destination"] = self.web();
        sprinkle(self.rng, &mut last, 3, &json!({"match": [[{"uri": {"prefix": "/"}}]]}));
        http.push(last);

        let mut spec = json!({"hosts": [self.host()], "gateways": ["mesh", "edge"], "http": http});
        if self.rng.bool() {
            spec["tcp"] = json!([{"match": [{"port": 900}], "route": self.route()}]);
        }
        if self.rng.bool() {
            spec["hosts"] = json!([self.long_host()]);
            let sni = json!({"port": 443, "sniHosts": spec["hosts"]});
            spec["tls"] = json!([{"match": [sni], "route": self.route()}]);
        }
        objects.insert(0, self.object("VirtualService", "web", &spec));
        objects
    }

    fn http_rule(&mut self) -> Value {
        match self.rng.u8(..10) {
            0 => json!({"redirect": {"uri": "/moved"}}),
            1 => json!({"directResponse": {"status": 410}}),
            _ => self.forwarding(),
        }
    }

    fn forwarding(&mut self) -> Value {
        let mut route = self.route();
        for it in &mut route {
            sprinkle(
                self.rng,
                &mut it["destination"],
                3,
                &json!({"port": [{"number": 80}, {"number": 81}]}),
            );
            let headers = json!({"headers": [
                {"request": {"set": {"x-side": "left"}}},
                {"request": {"remove": ["x-user"]}, "response": {"add": {"x-from": "here"}}},
            ]});
            sprinkle(self.rng, it, 4, &headers);
        }
        let mut rule = json!({"route": route});
        let settings = json!({
            "name": ["main", "other"],
            "rewrite": [{"uri": "/inner/"}, {"authority": "inner.example"}],
            "timeout": ["5s", "9s"],
            "retries": [{"attempts": 2}],
            "mirror": [{"host": "web-api"}],
            "headers": [{"request": {"set": {"x-env": "live"}}}, {"response": {"remove": ["server"]}}],
        });
        sprinkle(self.rng, &mut rule, 4, &settings);
        rule
    }

    fn matches(&mut self) -> Value {
        let uris = json!([
            {"prefix": "/api"}, {"prefix": "/api"}, {"prefix": "/api/v2"}, {"prefix": "/cart"},
            {"exact": "/api/v2"}, {"regex": "/[a-z]+/[0-9]"},
        ]);
        let others = json!({
            "headers": [
                {"x-user": {"exact": "ann"}}, {"x-user": {"prefix": "a"}}, {"x-user": {"regex": "b.b"}},
                {"x-user": {}},
            ],
            "withoutHeaders": [{"x-user": {"exact": "bob"}}],
            "queryParams": [{"beta": {"exact": "1"}}],
            "method": [{"exact": "GET"}],
            "port": [80],
            "gateways": [["edge"], ["mesh"]],
            "sourceNamespace": [self.namespace],
            "ignoreUriCase": [true],
        });
        let entries = (0..self.rng.u8(1..3)).map(|_| {
            let mut entry = match self.rng.u8(..4) {
                0 => json!({"headers": pick(self.rng, &others["headers"])}),
                _ => json!({"uri": pick(self.rng, &uris)}),
            };
            sprinkle(self.rng, &mut entry, 10, &others);
            entry
        });
        entries.collect()
    }

    /// The first destination always gets requests.
    fn route(&mut self) -> Vec<Value> {
        let count = self.rng.choice([1, 1, 2, 3]).unwrap();
        let route = (0..count).map(|index| {
            let destination = match self.rng.u8(..6) {
                0 => json!({"host": "web-api"}),
                1 => json!({"host": format!("web.{ELSEWHERE}.svc.cluster.local")}),
                _ => self.web(),
            };
            let mut it = json!({"destination": destination});
            if (index == 0 && count > 1) || self.rng.bool() {
                it["weight"] = pick(self.rng, &json!([1, 3, 10, 50, 90, 100, 997]));
            } else {
                sprinkle(self.rng, &mut it, 3, &json!({"weight": [0]}));
            }
            it
        });
        let mut route = Vec::from_iter(route);
        // As Argo Rollouts and Flagger leave it.
        if count > 1 && self.rng.u8(..6) == 0 {
            route.push(json!({"destination": {"host": "web-canary"}, "weight": 0}));
        }
        route
    }

    fn web(&mut self) -> Value {
        let mut destination = json!({"host": self.host()});
        if self.has_subsets && self.rng.u8(..4) > 0 {
            destination["subset"] = pick(self.rng, &json!(["main", "all"]));
        }
        destination
    }

    fn host(&mut self) -> String {
        if self.rng.bool() { "web".to_owned() } else { self.long_host() }
    }

    fn long_host(&self) -> String {
        format!("web.{}.svc.cluster.local", self.namespace)
    }

    fn destination_rules(&mut self, mode: Mode) -> Vec<Value> {
        let mut rules = Vec::new();
        let mut spec = json!({"host": self.host()});
        match self.rng.u8(..5) {
            0 => {}
            1 => {
                let host = format!("*.{}.svc.cluster.local", self.namespace);
                rules.push(("all", json!({"host": host, "trafficPolicy": self.policy()})));
            }
            2 => {
                rules
                    .push(("limits", json!({"host": self.host(), "trafficPolicy": self.policy()})));
            }
            _ => spec["trafficPolicy"] = self.policy(),
        }
        if self.has_subsets {
            spec["subsets"] = json!([
                {"name": "main", "labels": {"track": "main"}, "trafficPolicy": self.policy()},
                {"name": "all", "labels": {"app": "web"}},
            ]);
        }
        if mode == Mode::Subsets || spec.as_object().unwrap().len() > 1 {
            rules.push(("web", spec));
        }
        rules.iter().map(|(name, spec)| self.object("DestinationRule", name, spec)).collect()
    }

    fn policy(&mut self) -> Value {
        let [pool, of_port] =
            [(); 2].map(|()| json!({"tcp": {"maxConnections": self.rng.u16(1..)}}));
        let mut policy = json!({"connectionPool": pool});
        let more = json!({
            "tls": [{"mode": "ISTIO_MUTUAL"}],
            "portLevelSettings": [[{"port": {"number": 81}, "connectionPool": of_port}]],
        });
        sprinkle(self.rng, &mut policy, 2, &more);
        policy
    }

    fn request(&mut self, path: &str) -> Request {
        let mut request = Request::get(self.namespace, "web", path);
        let mut headers = json!({});
        let choices = json!({"x-user": ["ann", "ann", "amy", "bob"], "x-tester": ["yes"]});
        sprinkle(self.rng, &mut headers, 2, &choices);
        for (name, value) in headers.as_object().unwrap() {
            request = request.header(name, text(value));
        }
        if self.rng.bool() {
            request.query.insert("beta".to_owned(), self.rng.u8(1..3).to_string());
        }
        match self.rng.u8(..7) {
            0 => request.method = "POST".to_owned(),
            1 => request.port = 81,
            2 => request.gateway = "edge".to_owned(),
            _ => {}
        }
        request
    }

    fn object(&self, kind: &str, name: &str, spec: &Value) -> Value {
        object(ISTIO, kind, self.namespace, name, spec)
    }
}
