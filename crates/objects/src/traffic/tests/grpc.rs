//! In a GRPCRoute too, a step changes which version a call reaches, and nothing else.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use fastrand::Rng;
use serde_json::{Value, json};

use super::{Part, Site, backend, by_header, items, object};

const SERVICES: [&str; 3] = ["shop.Cart", "shop.Inventory", "other"];
const METHODS: [&str; 4] = ["Get", "GetAll", "Checkout", "Other"];

fn site(rules: &Value, step: &Value) -> Site {
    let mut site = Site::new(json!({"gateway": {"grpcRouteName": "shop"}}), &json!([step]));
    let spec = json!({"parentRefs": [{"name": "edge"}], "rules": rules});
    site.objects.insert(Part::GrpcRoute, object("shop", &spec));
    site
}

fn rules(site: &Site) -> &[Value] {
    items(&site.objects[&Part::GrpcRoute]["spec"]["rules"])
}

#[test]
fn a_path_becomes_a_service_and_a_method() {
    for (path, method) in [
        (json!({"value": "/shop.Cart/"}), json!({"type": "Exact", "service": "shop.Cart"})),
        (
            json!({"type": "Exact", "value": "/shop.Cart/Get"}),
            json!({"type": "Exact", "service": "shop.Cart", "method": "Get"}),
        ),
    ] {
        let own = json!([{"backendRefs": [backend("web", 1)]}]);
        let mut site = site(&own, &json!({"matches": [{"path": path}]}));
        site.step(1);
        let copy =
            json!({"matches": [{"method": method}], "backendRefs": [backend("web-canary", 1)]});
        assert_eq!(rules(&site), [own[0].clone(), copy]);
    }
}

#[test]
fn a_name_is_not_joined_with_a_pattern() {
    let method = json!({"type": "RegularExpression", "method": "Get.*"});
    let own = json!([{"matches": [{"method": method}], "backendRefs": [backend("web", 1)]}]);
    let problem = site(&own, &json!({"matches": [{"path": {"value": "/shop.Cart"}}]})).problem();
    assert!(problem.starts_with("GRPCRoute shop cannot route step 1: it would need"), "{problem}");
    let mut site = site(&own, &json!({"matches": [by_header("tester", "1")]}));
    site.step(1);
    assert_eq!(rules(&site)[1]["matches"][0]["method"], method);
}

#[test]
fn a_change_waits_for_the_gateway() {
    let mut site = site(&json!([{"backendRefs": [backend("web", 1)]}]), &json!({"traffic": "5%"}));
    let route = site.edit(Part::GrpcRoute);
    route["metadata"]["generation"] = json!(2);
    route["status"]["parents"] =
        json!([{"parentRef": {"name": "edge"}, "conditions": [{"observedGeneration": 1}]}]);
    let waits = site.ask(|it| it.unconfirmed()).unwrap();
    assert_eq!(waits, "Gateway edge has not seen the latest change of GRPCRoute shop");
    let entry = json!({"service": "web", "grpcRoute": "shop", "grpcRouteGeneration": 2});
    site.rollout.status = serde_json::from_value(json!({"traffic": {"moreEntries": [entry]}})).ok();
    assert!(site.ask(|it| it.unconfirmed().is_none() && it.stale_status().is_some()));
}

#[derive(Debug)]
struct Call {
    service: &'static str,
    method: &'static str,
    headers: &'static [&'static str],
    /// Traefik takes the longest match, and a method for a prefix.
    by_traefik: bool,
}

impl Call {
    fn all() -> Vec<Self> {
        let mut all = Vec::new();
        for (service, method) in SERVICES.into_iter().flat_map(|it| METHODS.map(|m| (it, m))) {
            for headers in [&[][..], &["tester"], &["eu"], &["tester", "eu"]] {
                all.extend([false, true].map(|by_traefik| Self {
                    service,
                    method,
                    headers,
                    by_traefik,
                }));
            }
        }
        all
    }

    /// The rank of a match that fits.
    fn rank(&self, found: &Value, at: usize) -> Option<([usize; 3], Reverse<usize>)> {
        let [service, method] = ["service", "method"].map(|key| found["method"][key].as_str());
        let headers =
            Vec::from_iter(items(&found["headers"]).iter().map(|it| it["name"].as_str().unwrap()));
        let fits = service.is_none_or(|it| it == self.service)
            && method.is_none_or(|it| {
                it == self.method || (self.by_traefik && self.method.starts_with(it))
            })
            && headers.iter().all(|it| self.headers.contains(it));
        let mut text = vec![match service.or(method) {
            Some(_) => format!(
                "PathRegexp('/{}/{}')",
                service.unwrap_or("[^/]+"),
                method.unwrap_or("[^/]+")
            ),
            None => "PathPrefix('/')".to_owned(),
        }];
        text.extend(headers.iter().map(|name| format!("Header('{name}','1')")));
        fits.then(|| match self.by_traefik {
            true => ([text.join(" && ").len(), 0, 0], Reverse(0)),
            false => (
                [service.map_or(0, str::len), method.map_or(0, str::len), headers.len()],
                Reverse(at),
            ),
        })
    }

    /// Each `service:port` that may get it.
    fn backends(&self, rules: &[Value]) -> BTreeSet<String> {
        let rank = |at: usize| {
            items(&rules[at]["matches"]).iter().filter_map(|it| self.rank(it, at)).max()
        };
        let highest = (0..rules.len()).filter_map(rank).max();
        let winners = (0..rules.len()).filter(|at| highest.is_some() && rank(*at) == highest);
        let backends = winners.map(|at| &rules[at]["backendRefs"][0]);
        backends.map(|it| format!("{}:{}", it["name"].as_str().unwrap(), it["port"])).collect()
    }
}

fn random_rule(rng: &mut Rng, port: u16) -> Value {
    let mut found = if rng.u8(..4) == 0 { by_header("eu", "1") } else { json!({}) };
    for (key, names) in [("service", &SERVICES[..2]), ("method", &METHODS[..3])] {
        if rng.bool() {
            (found["method"]["type"], found["method"][key]) =
                (json!("Exact"), json!(rng.choice(names)));
        }
    }
    let name = if port == 1 || rng.bool() { "web" } else { "audit" };
    json!({"matches": [found], "backendRefs": [{"name": name, "port": port, "weight": 1}]})
}

#[test]
fn random_routes_send_matching_calls_to_the_canary_and_come_back() {
    let (calls, mut narrowed) = (Call::all(), 0);
    for seed in 0..150 {
        let mut rng = Rng::with_seed(seed);
        let own = Vec::from_iter((1..rng.u16(2..6)).map(|port| random_rule(&mut rng, port)));
        let path = rng.choice(["/", "/shop.Cart", "/shop.Cart/Checkout"]).unwrap();
        let needs_header = path == "/" || rng.bool();
        let mut found = if needs_header { by_header("tester", "1") } else { json!({}) };
        found["path"]["value"] = json!(path);
        let mut site = site(&json!(own), &json!({"matches": [found]}));
        if path != "/" && !site.problem().is_empty() {
            continue;
        }
        narrowed += u32::from(path != "/");
        site.step(1);
        for call in &calls {
            let fits = format!("/{}/{}", call.service, call.method).starts_with(path)
                && (!needs_header || call.headers.contains(&"tester"));
            let turned = |it: String| if fits { it.replace("web", "web-canary") } else { it };
            let expected: BTreeSet<_> = call.backends(&own).into_iter().map(turned).collect();
            let found = call.backends(rules(&site));
            assert!(
                found.is_subset(&expected),
                "seed {seed}: {call:?} reaches {found:?} {}",
                site.problem()
            );
        }
        site.restore();
        assert_eq!(rules(&site), own, "seed {seed}");
    }
    assert!(narrowed > 30, "only {narrowed} steps with a path were accepted");
}
