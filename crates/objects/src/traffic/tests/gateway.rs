use serde_json::{Value, json};

use super::{Part, Site, backend, by_header, rule, sides};

fn twenty() -> Value {
    json!([{"traffic": "20%"}])
}

fn tester() -> Value {
    json!([{"matches": [by_header("user", "tester")]}])
}

fn web() -> Value {
    rule("/", &[backend("web", 1)])
}

fn route_rules(site: &mut Site) -> &mut Vec<Value> {
    site.edit(Part::HttpRoute)["spec"]["rules"].as_array_mut().unwrap()
}

#[test]
fn a_share_is_taken_from_the_stable_service_alone() {
    let mut elsewhere = backend("web", 1);
    elsewhere["namespace"] = json!("other");
    let rules = json!([
        rule("/", &[backend("web", 7)]),
        rule("/both", &[backend("web", 30), backend("legacy", 10)]),
        rule("/far", &[elsewhere]),
        rule("/off", &[backend("web", 0), backend("legacy", 5)]),
    ]);
    let mut site = Site::with_route(&rules, &twenty());
    site.step(1);
    let expected =
        ["web=80 web-canary=20", "web=24 legacy=10 web-canary=6", "web=1", "web=0 legacy=5"];
    assert_eq!(site.weights(), expected);
}

#[test]
fn matches_narrow_a_copy_of_each_rule() {
    let mut own = web();
    (own["name"], own["retry"]) = (json!("all"), json!({"attempts": 2}));
    let changes = |set: Value| json!([{"type": "RequestHeaderModifier", "requestHeaderModifier": {"set": set}}]);
    own["filters"] = changes(json!([{"name": "Track", "value": "a"}, {"name": "b", "value": "b"}]));
    let mut taken = rule("/api", &[backend("api", 1)]);
    taken["name"] = json!("all-canary");
    let track = json!({"name": "track", "value": "canary"});
    let path = json!({"path": {"type": "Exact", "value": "/beta"}});
    let step = json!({
        "traffic": "10%", "matches": [by_header("user", "tester"), path], "requestHeaderModifier": {"set": [track]},
    });
    let share = json!({"traffic": "10%", "requestHeaderModifier": {"set": [track]}});
    let mut site = Site::with_route(&json!([own, taken]), &json!([step, share]));
    site.step(2);
    assert_eq!(site.weights(), ["web=90 web-canary=10", "api=1"]);
    assert_eq!(site.rules()[0]["backendRefs"][1]["filters"], changes(json!([track])));
    site.step(1);
    assert_eq!(site.weights(), ["web=1", "api=1", "web-canary=1"]);
    let mut narrowed = by_header("user", "tester");
    narrowed["path"] = own["matches"][0]["path"].clone();
    let copy = json!({
        "name": "all-canary-2", "retry": {"attempts": 2}, "matches": [path, narrowed],
        "filters": changes(json!([{"name": "b", "value": "b"}, track])),
        "backendRefs": [backend("web-canary", 1)],
    });
    assert_eq!(site.rules()[2], copy);
    assert_eq!(site.ask(|it| it.found()).split, site.spec().steps[0]);
}

#[test]
fn a_rule_that_rewrites_its_prefix_gets_a_copy_for_each_match() {
    let mut own = web();
    let path = json!({"type": "ReplacePrefixMatch", "replacePrefixMatch": "/v2"});
    own["filters"] = json!([{"type": "URLRewrite", "urlRewrite": {"path": path}}]);
    let steps = json!([{"matches": [by_header("a", "1"), by_header("b", "2")]}]);
    let mut site = Site::with_route(&json!([own]), &steps);
    site.step(1);
    assert_eq!(site.weights(), ["web=1", "web-canary=1", "web-canary=1"]);
}

#[test]
fn an_edited_weight_is_read_in_the_users_scale() {
    let check = |traffic: &str, edits: &[(usize, u64)], during: &str, after: &str| {
        let rules = json!([rule("/", &[backend("web", 90), backend("legacy", 10)])]);
        let mut site = Site::with_route(&rules, &json!([{"traffic": traffic}]));
        site.step(1);
        for (at, weight) in edits {
            route_rules(&mut site)[0]["backendRefs"][*at]["weight"] = json!(weight);
        }
        let mut repaired = site.clone();
        repaired.step(1);
        assert_eq!(repaired.weights(), [during]);
        for mut site in [site, repaired] {
            site.restore();
            assert_eq!(site.weights(), [after]);
        }
    };
    check("20%", &[(1, 90)], "web=72 legacy=90 web-canary=18", "web=90 legacy=90");
    check("5%", &[(1, 90)], "web=8550 legacy=9000 web-canary=450", "web=90 legacy=90");
    check("5%", &[(1, 10)], "web=8550 legacy=1000 web-canary=450", "web=90 legacy=10");
    check("20%", &[(0, 50), (1, 50)], "web=40 legacy=50 web-canary=10", "web=50 legacy=50");
    check("20%", &[(2, 0)], "web=72 legacy=10 web-canary=18", "web=90 legacy=10");
}

#[test]
fn a_backend_that_is_added_meanwhile_has_the_users_scale() {
    let mut site = Site::with_route(&json!([rule("/", &[backend("web", 300)])]), &twenty());
    site.step(1);
    route_rules(&mut site)[0]["backendRefs"].as_array_mut().unwrap().insert(0, backend("new", 100));
    site.restore();
    assert_eq!(site.weights(), ["new=100 web=300"]);
}

#[test]
fn what_version_0_7_has_written_is_restored() {
    let check = |rules: Value, record: Value, expected: &str| {
        let mut site = Site::with_route(&rules, &twenty());
        site.edit(Part::HttpRoute)["metadata"]["annotations"] =
            json!({"sluice.dev/canary-routes": json!({"web": record}).to_string()});
        site.restore();
        assert_eq!(site.weights(), [expected]);
    };
    let identity = |rule: &Value| resources::canonical::fingerprint(&rule["matches"]);
    for (legacy, expected) in [(100, "web=90 legacy=10"), (90, "web=90 legacy=90")] {
        let split = rule(
            "/",
            &[backend("web", 720), backend("legacy", legacy), backend("web-canary", 180)],
        );
        let weights = json!({"rule": identity(&split), "own": [90, 10], "scaled": [900, 100]});
        check(json!([split]), json!({"weights": [weights]}), expected);
    }
    let copy = rule("/beta", &[backend("web-canary", 1)]);
    check(json!([web(), copy]), json!({"step": 1, "added": [identity(&copy)]}), "web=1");
}

#[test]
fn the_largest_share_is_found_and_only_none_or_all_is_0_or_100() {
    let rules = json!([web(), rule("/api", &[backend("web", 1)])]);
    let mut site = Site::with_route(&rules, &twenty());
    site.step(1);
    route_rules(&mut site)[0]["backendRefs"][1]["weight"] = json!(0);
    let mut found = |backends: &[Value]| {
        route_rules(&mut site)[1] = rule("/api", backends);
        site.ask(|it| it.found()).split.unwrap().weight.unwrap()
    };
    for (stable, canary, share) in [(1, 0, 0), (999, 1, 1), (1, 2, 67), (1, 999, 99), (0, 1, 100)] {
        assert_eq!(found(&[backend("web", stable), backend("web-canary", canary)]), share);
    }
    assert_eq!(found(&[backend("web-canary", 1)]), 100);
}

#[test]
fn a_rule_of_the_users_with_the_matches_of_a_shield_stays() {
    let mut export = rule("/", &[backend("export", 1)]);
    export["matches"][0]["queryParams"] = by_header("format", "json")["headers"].clone();
    let mut site = Site::with_route(&json!([web(), export]), &tester());
    site.step(1);
    assert_eq!(site.weights(), ["web=1", "export=1", "web-canary=1", "export=1"]);
    let mut new = site.rules()[3].clone();
    new["backendRefs"][0]["name"] = json!("new");
    let mut applied = site.clone();
    *route_rules(&mut applied) = vec![web(), export, new.clone()];
    route_rules(&mut site).push(new);
    for mut site in [site, applied] {
        site.restore();
        assert_eq!(site.weights(), ["web=1", "export=1", "new=1"]);
    }
}

#[test]
fn an_apply_that_leaves_the_annotation_is_the_users_route() {
    let mut site = Site::with_route(&json!([web()]), &twenty());
    site.step(1);
    *route_rules(&mut site) = vec![rule("/", &[backend("web", 100)])];
    assert_eq!(site.ask(|it| it.found()).split, None);
    let mut repaired = site.clone();
    assert_eq!(repaired.step(1), [Part::HttpRoute]);
    for mut site in [site, repaired] {
        site.restore();
        assert_eq!(site.weights(), ["web=100"]);
        assert_eq!(site.objects[&Part::HttpRoute]["metadata"].get("annotations"), None);
    }
}

#[test]
fn a_rule_of_the_users_to_the_canary_service_is_never_removed() {
    let preview = rule("/preview", &[backend("web-canary", 1)]);
    let mut site = Site::with_route(&json!([web(), preview]), &tester());
    assert!(site.problem().starts_with("HTTPRoute shop names Service web-canary itself"));
    assert_eq!(site.step(1), [Part::Service]);

    let mut site = Site::with_route(&json!([web()]), &tester());
    site.step(1);
    route_rules(&mut site).push(preview);
    site.restore();
    assert_eq!(site.rules(), [web(), rule("/preview", &[backend("web", 1)])]);
}

#[test]
fn what_openkruise_has_left_is_found_and_removed() {
    let mut site = Site::with_route(&json!([web()]), &twenty());
    site.step(1);
    route_rules(&mut site).push(rule("/beta", &[backend("web-canary", 1)]));
    for part in [Part::HttpRoute, Part::CanaryService] {
        site.edit(part)["metadata"]["annotations"] = json!({});
    }
    assert_eq!(site.ask(|it| it.found()).split, site.spec().steps[0]);
    site.restore();
    assert_eq!(site.weights(), ["web=100"]);
    assert!(!site.objects.contains_key(&Part::CanaryService));
}

#[test]
fn the_releases_of_two_services_share_a_route() {
    use crate::traffic::gateway::{restored, routed};
    let site = Site::with_route(&json!([web(), rule("/api", &[backend("api", 2)])]), &tester());
    let mut share = site.ask(|it| it.share(site.spec().steps[0].unwrap()));
    share.weight = Some(20);
    let own = &site.objects[&Part::HttpRoute];
    let route = |it: &Value, service| {
        routed(&restored(it, &sides(service)), &sides(service), &share).unwrap()
    };
    let both = route(&route(own, "web"), "api");
    assert_eq!([&route(&both, "web"), &route(&both, "api")], [&both; 2]);
    assert_eq!(restored(&both, &sides("web")), route(own, "api"));
    assert_eq!(&restored(&restored(&both, &sides("web")), &sides("api")), own);
}

#[test]
fn what_a_route_cannot_express_is_found_in_advance() {
    fn check(rules: &Value, steps: &Value, says: &str) {
        let problem = Site::with_route(rules, steps).problem();
        assert!(problem.starts_with("HTTPRoute shop ") && problem.contains(says), "{problem}");
    }
    let many = |count| (0..count).map(|it| rule(&format!("/{it}"), &[backend("web", 1)])).collect();
    assert_eq!(Site::with_route(&many(8), &tester()).problem(), "");
    check(&many(9), &json!([twenty()[0], tester()[0]]), "step 2: it would have 18 rules");
    check(&json!([rule("/", &vec![backend("web", 1); 9])]), &twenty(), "18 backends");
    check(&json!([rule("/", &[backend("api", 1)])]), &twenty(), "no backend with a weight");
    check(&json!([rule("/", &[backend("web", 10_001), backend("api", 1)])]), &twenty(), "too fine");
    let scripts = json!([{"matches": [{"path": {"type": "RegularExpression", "value": ".*js"}}]}]);
    check(&json!([rule("/app", &[backend("web", 1)])]), &scripts, "both the paths /app and .*js");
    let mut own = web();
    own["matches"][0]["headers"] = by_header("User", "admin")["headers"].clone();
    check(&json!([own]), &tester(), "no rule that a matching request could take");
    own["matches"][0]["headers"][0]["type"] = json!("RegularExpression");
    own["matches"][0]["headers"][0]["value"] = json!("test");
    check(&json!([own]), &tester(), "matches user too");
}

#[test]
fn the_route_is_the_users_if_an_edit_leaves_no_room_for_the_matches() {
    let steps = json!([{"matches": [by_header("a", "1")]}]);
    let mut site = Site::with_route(&json!([web()]), &steps);
    site.step(1);
    route_rules(&mut site).extend((0..8).map(|it| rule(&format!("/{it}"), &[backend("web", 1)])));
    site.step(1);
    assert_eq!(site.weights(), ["web=1"; 9]);
}

#[test]
fn a_gateway_is_waited_for_only_where_the_release_is_the_cause() {
    let check = |parent: &str, seen: u32, condition: [&str; 3], says: Option<&str>| {
        let mut site =
            Site::with_route(&json!([web(), rule("/api", &[backend("api", 1)])]), &twenty());
        site.step(1);
        assert_eq!(site.ask(|it| it.unconfirmed()), None, "without a status");
        let [kind, reason, message] = condition;
        let condition = json!({
            "type": kind, "status": "False", "reason": reason, "message": message, "observedGeneration": seen,
        });
        let route = site.edit(Part::HttpRoute);
        route["metadata"]["generation"] = json!(2);
        route["status"] =
            json!({"parents": [{"parentRef": {"name": parent}, "conditions": [condition]}]});
        assert_eq!(site.ask(|it| it.unconfirmed()).as_deref(), says);
    };
    let other = ["ResolvedRefs", "BackendNotFound", "no api"];
    check("edge", 1, other, Some("Gateway edge has not seen the latest change of HTTPRoute shop"));
    check("former", 1, other, None);
    check("edge", 2, other, None);
    check("edge", 2, ["Accepted", "NotAllowedByListeners", ""], None);
    let says = "Gateway edge reports BackendNotFound for HTTPRoute shop: no web-canary";
    check("edge", 2, ["ResolvedRefs", "BackendNotFound", "no web-canary"], Some(says));
}
