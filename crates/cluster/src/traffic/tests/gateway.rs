use serde_json::{Value, json};

use super::{Part, Site, backend, by_header, rule};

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
        ["web=80 web-canary=20", "web=240 legacy=100 web-canary=60", "web=1", "web=0 legacy=5"];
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
fn weights_that_the_user_has_edited_stay() {
    let rules = json!([rule("/", &[backend("web", 3), backend("legacy", 1)])]);
    let mut site = Site::with_route(&rules, &twenty());
    site.step(1);
    route_rules(&mut site)[0]["backendRefs"][1]["weight"] = json!(300);
    site.step(1);
    assert_eq!(site.weights(), ["web=80 legacy=100 web-canary=20"]);
    site.restore();
    assert_eq!(site.weights(), ["web=300 legacy=300"]);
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
    let route = |it: &Value, service| routed(&restored(it, service), service, &share).unwrap();
    let both = route(&route(own, "web"), "api");
    assert_eq!([&route(&both, "web"), &route(&both, "api")], [&both; 2]);
    assert_eq!(restored(&both, "web"), route(own, "api"));
    assert_eq!(&restored(&restored(&both, "web"), "api"), own);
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
    check(&json!([web()]), &json!([{"matches": web()["matches"]}]), "the same match");
    let mut own = web();
    own["matches"][0]["headers"] = by_header("User", "admin")["headers"].clone();
    check(&json!([own]), &tester(), "no rule that a matching request could take");
    own["matches"][0]["headers"][0]["type"] = json!("RegularExpression");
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
