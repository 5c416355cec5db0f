//! A step changes which version a request reaches, and nothing else.

use std::collections::BTreeMap;

use fastrand::Rng;
use resources::rollout::traffic::StepRules;
use serde_json::{Value, json};

use super::evaluator::{Destination, Gateway, Request};
use super::{backend, by_header, object, rule, sides};
use crate::traffic::Share;
use crate::traffic::gateway::{restored, routed, split};

const PREFIXES: [&str; 9] =
    ["/", "/", "/", "/api", "/api", "/api/", "/api/x", "/api/orders", "/admin"];
const PATTERNS: [&str; 3] = ["^/api/orders/[0-9]+$", "^/(api|admin)/x$", "^/cart$|^/apis$"];
const PATHS: [&str; 10] = [
    "/",
    "/api",
    "/apis",
    "/api/x",
    "/api/y",
    "/api/orders",
    "/api/orders/7",
    "/admin",
    "/admin/x",
    "/cart",
];

fn pick<T: Copy>(rng: &mut Rng, all: &[T]) -> T {
    all[rng.usize(..all.len())]
}

fn by_path(kind: &str, value: &str) -> Value {
    json!({"path": {"type": kind, "value": value}})
}

fn sets_auth(value: &str) -> Value {
    let changes = json!({"set": [{"name": "x-auth", "value": value}]});
    json!({"type": "RequestHeaderModifier", "requestHeaderModifier": changes})
}

fn random_match(rng: &mut Rng) -> Value {
    let mut one = match rng.u8(..20) {
        0 => by_path("RegularExpression", pick(rng, &PATTERNS)),
        1..4 => by_path("Exact", pick(rng, &PATHS[1..])),
        _ => by_path("PathPrefix", pick(rng, &PREFIXES)),
    };
    for (list, names) in [("headers", [pick(rng, &["a", "A"]), "b"]), ("queryParams", ["p", "q"])] {
        let mut all = Vec::new();
        for name in names {
            let (kind, value) = match rng.u8(..40) {
                0 => ("RegularExpression", pick(rng, &["^[12]$", "^[23]$"])),
                1..9 => ("Exact", pick(rng, &["1", "1", "2"])),
                _ => continue,
            };
            all.push(json!({"name": name, "type": kind, "value": value}));
            one[list] = json!(all);
        }
    }
    one
}

fn random_rule(rng: &mut Rng) -> Value {
    let mut matches: Vec<Value> = (0..pick(rng, &[1, 1, 2])).map(|_| random_match(rng)).collect();
    if rng.u8(..5) == 0 {
        matches[0]["method"] = json!(pick(rng, &["GET", "POST"]));
    }
    let path = match matches.len() == 1 && matches[0]["path"]["type"] == "PathPrefix" {
        true => {
            json!({"type": "ReplacePrefixMatch", "replacePrefixMatch": pick(rng, &["/", "/v2"])})
        }
        false => json!({"type": "ReplaceFullPath", "replaceFullPath": "/moved"}),
    };
    let filters = match rng.u8(..8) {
        0 => {
            let redirect = json!({"type": "RequestRedirect", "requestRedirect": {"path": path}});
            return json!({"matches": matches, "filters": [redirect]});
        }
        1 | 2 => json!([{"type": "URLRewrite", "urlRewrite": {"path": path}}]),
        3..6 => json!([sets_auth(&rng.u8(..).to_string())]),
        _ => json!([]),
    };
    let mut backends = Vec::new();
    for least in [1, 0].into_iter().take(pick(rng, &[1, 1, 2])) {
        let mut one = backend(pick(rng, &["web", "web", "api", "cart"]), rng.u64(least..4));
        one["port"] = json!(rng.u8(80..82));
        backends.push(one);
    }
    json!({"matches": matches, "filters": filters, "backendRefs": backends})
}

/// Each Service has a rule for its prefix.
fn random_route(rng: &mut Rng, services: &[(&str, &str)]) -> Value {
    let mut rules: Vec<Value> =
        (0..rng.usize(1..7 - services.len())).map(|_| random_rule(rng)).collect();
    for (service, prefix) in services {
        rules.insert(rng.usize(..=rules.len()), rule(prefix, &[backend(service, 1)]));
    }
    object("shop", &json!({"rules": rules}))
}

fn matching(matches: &[Value]) -> Share {
    let matches = serde_json::from_value(json!(matches)).unwrap();
    Share { weight: None, step: Some(1), rules: StepRules { matches, header_changes: None } }
}

fn random_step(rng: &mut Rng) -> Share {
    let mut matches: Vec<Value> =
        (0..pick(rng, &[0, 1, 1, 1, 2])).map(|_| random_match(rng)).collect();
    if !matches.is_empty() && rng.u8(..3) == 0 {
        matches[0] = by_header("user", "1");
    }
    let mut share = matching(&matches);
    share.weight = matches.is_empty().then(|| pick(rng, &[0, 5, 50, 100]));
    if rng.bool() {
        let changes = json!({"set": [{"name": "track", "value": "new"}]});
        share.rules.header_changes = serde_json::from_value(changes).unwrap();
    }
    share.step = share.step.filter(|_| !share.rules.is_empty());
    share
}

fn random_request(rng: &mut Rng) -> Request {
    let values = ["1", "1", "1", "2", "3", "4"];
    Request {
        method: pick(rng, &["GET", "POST"]),
        path: pick(rng, &PATHS),
        headers: ["a", "b", "user"].map(|name| (name, pick(rng, &values))).into(),
        query: ["p", "q"].map(|name| (name, pick(rng, &values))).into(),
    }
}

/// Moves what the step selects to the canary Service.
fn release(parts: &mut BTreeMap<Destination, f64>, request: &Request, service: &str, step: &Share) {
    let fits = step.rules.matches.iter().any(|it| request.fits(&json!(it)));
    let moved = if fits { 1.0 } else { f64::from(step.weight.unwrap_or(0)) / 100.0 };
    for (old, part) in parts.clone().into_iter().filter(|(it, _)| it.service == service) {
        let mut new = Destination { service: format!("{service}-canary"), ..old.clone() };
        let changes = step.rules.header_changes.iter().flat_map(|it| &it.set);
        new.set_headers.extend(changes.map(|it| (it.name.clone(), it.value.clone())));
        parts.extend([(old, part * (1.0 - moved)), (new, part * moved)]);
    }
    parts.retain(|_, part| *part > 0.0);
}

fn compare(rng: &mut Rng, own: &Value, now: &Value, steps: &[(&str, &Share)]) {
    for request in (0..100).map(|_| random_request(rng)) {
        for gateway in [Gateway::Conformant, Gateway::Traefik] {
            let (mut wanted, got) = (gateway.send(own, &request), gateway.send(now, &request));
            for (service, step) in steps {
                release(&mut wanted, &request, service, step);
            }
            assert!(
                wanted.keys().eq(got.keys())
                    && wanted.iter().all(|(to, part)| (got[to] - part).abs() < 1e-9),
                "{gateway:?} sends {request:?}\nto {got:?}\nnot {wanted:?}\nin {now}"
            );
        }
    }
}

/// Routes a step of `web`, and checks every destination and the way back.
fn check(rng: &mut Rng, own: &Value, step: &Share) -> Result<(), String> {
    let now = routed(own, &sides("web"), step)?;
    compare(rng, own, &now, &[("web", step)]);
    assert_eq!(&restored(&now, &sides("web")), own);
    Ok(())
}

/// Whether the step was refused because none of its requests reaches the Service.
fn selects_nothing(why: &str) -> bool {
    why.contains("no rule that a matching request could take")
}

#[test]
fn only_the_version_changes_and_few_steps_are_refused() {
    let (mut accepted, mut refused) = (0, 0);
    for mut rng in (0..500).map(Rng::with_seed) {
        let (own, step) = (random_route(&mut rng, &[("web", "/")]), random_step(&mut rng));
        match check(&mut rng, &own, &step) {
            Ok(()) => accepted += 1,
            Err(why) if selects_nothing(&why) => compare(&mut rng, &own, &own, &[("web", &step)]),
            Err(why) => {
                assert_ne!(
                    json!(step.rules.matches),
                    json!([by_header("user", "1")]),
                    "{why}: {own}"
                );
                refused += 1;
            }
        }
    }
    assert!(accepted > 400 && refused * 15 < accepted, "{accepted} accepted, {refused} refused");
}

#[test]
fn two_releases_agree_on_one_route_and_end_in_any_order() {
    let mut accepted = 0;
    for mut rng in (0..100).map(Rng::with_seed) {
        let own = random_route(&mut rng, &[("web", "/"), ("api", "/api")]);
        let (web, api) = (random_step(&mut rng), random_step(&mut rng));
        let mut steps = [("web", &web), ("api", &api)];
        rng.shuffle(&mut steps);
        let write = |route: &Value, (service, step): (&str, &Share)| {
            routed(&restored(route, &sides(service)), &sides(service), step)
        };
        let [Ok(first), Ok(second)] = steps.map(|it| write(&own, it)) else { continue };
        let Ok(both) = write(&first, steps[1]) else { continue };
        accepted += 1;
        compare(&mut rng, &own, &both, &steps);
        for ((service, step), other_alone) in steps.into_iter().zip([second, first]) {
            assert_eq!(write(&both, (service, step)).as_ref(), Ok(&both));
            assert_eq!(split(&both, &sides(service)).unwrap().weight, step.weight);
            assert_eq!(restored(&both, &sides(service)), other_alone);
        }
    }
    assert!(accepted > 60, "{accepted} accepted");
}

#[test]
fn a_request_keeps_the_port_filters_and_service_of_its_rule() {
    let [mut admin, mut api, root] =
        ["/admin", "/api", "/"].map(|it| rule(it, &[backend("web", 1)]));
    admin["backendRefs"][0]["port"] = json!(81);
    api["filters"] = json!([sets_auth("public")]);
    let [cart, mut export] = ["/cart", "/"].map(|it| rule(it, &[backend("cart", 1)]));
    export["matches"][0]["queryParams"] = by_header("q", "1")["headers"].clone();
    let own = object("shop", &json!({"rules": [admin, api, cart, export, root]}));
    let mut everywhere = by_path("PathPrefix", "/");
    everywhere["headers"] = by_header("user", "1")["headers"].clone();
    for step in [
        by_path("PathPrefix", "/api/orders"),
        by_path("PathPrefix", "/api"),
        by_path("Exact", "/admin/x"),
        by_path("RegularExpression", "^/admin(/.*)?$"),
        by_path("RegularExpression", "/api/(x|y)"),
        by_header("user", "1"),
        everywhere,
    ] {
        check(&mut Rng::with_seed(0), &own, &matching(&[step])).unwrap();
    }
}

#[test]
fn a_query_parameter_wins_in_a_long_route() {
    let mut rules = vec![rule("/", &[backend("web", 1)])];
    rules.extend((0..12).map(|it| rule(&format!("/{it}"), &[backend("cart", 1)])));
    let step = matching(&[json!({"queryParams": by_header("q", "1")["headers"]})]);
    check(&mut Rng::with_seed(0), &object("shop", &json!({"rules": rules})), &step).unwrap();
}
