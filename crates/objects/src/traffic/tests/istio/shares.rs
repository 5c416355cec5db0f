//! A share by host.

use engine::traffic::{Routing, Split};
use serde_json::json;

use super::{DELEGATE, ROUTE, object, simple, site, to};

#[test]
fn the_new_pods_get_their_share_of_what_the_service_gets() {
    for (own, routed) in [
        ("web", "web=80 web-canary=20"),
        ("web=100 web-canary=0", "web=80 web-canary=0 web-canary=20"),
        ("web=100 web-canary", "web=80 web-canary web-canary=20"),
        ("web/a=50 web/b=50", "web/a=40 web/b=40 web-canary/a=10 web-canary/b=10"),
        ("web=1", "web=80 web-canary=20"),
        ("web=0", "web=80 web-canary=20"),
        ("web=10 other=90", "web=8 other=90 web-canary=2"),
        ("web=1 other=2 idle", "web=80 other=200 idle web-canary=20"),
        ("web.shop.svc.corp", "web.shop.svc.corp=80 web-canary.shop.svc.corp=20"),
    ] {
        let site = simple(own).with_subsets(&json!([{"name": "a"}, {"name": "b"}]));
        assert_eq!(site.at_first_step().destinations(ROUTE), [routed]);
    }
}

#[test]
fn every_rule_to_the_service_is_split_and_no_other() {
    let others = ["web.other.svc.cluster.local", "web.example.com", "web=0 other=1", "web-canary"];
    let mut rules = Vec::from_iter(others.map(|it| json!({"route": to(it)})));
    rules.push(json!({"redirect": {"uri": "/new"}}));
    rules.push(json!({"match": [{"uri": {"prefix": "/"}}], "route": to("web")}));
    let changes = json!({"set": [{"name": "x-lane", "value": "new"}]});
    let mut site =
        site(&json!(rules), &json!([{"traffic": "20%", "requestHeaderModifier": changes}]));
    site.edit(ROUTE)["spec"]["tls"] =
        json!([{"match": [{"sniHosts": ["web"]}], "route": to("web")}]);
    site.edit(ROUTE)["spec"]["tcp"] = json!([{"route": to("web")}]);
    let mut routed = site.at_first_step();
    assert_eq!(routed.http().as_array().unwrap()[..5], rules[..5]);
    assert_eq!(routed.destinations(ROUTE)[5..], ["web=80 web-canary=20"; 3]);
    assert_eq!(
        routed.edit(ROUTE)["spec"]["tcp"][0]["route"],
        to("web=80 web-canary=20"),
        "no headers"
    );
}

#[test]
fn the_canary_keeps_port_and_headers_and_alone_gets_those_of_the_step() {
    let headers = json!({"request": {"set": {"a": "1", "B": "1"}}, "response": {"remove": ["c"]}});
    let own = json!({"destination": {"host": "web", "port": {"number": 81}}, "headers": headers});
    let changes = json!({"add": [{"name": "d", "value": "2"}], "remove": ["b"]});
    let steps = json!([{"traffic": "20%", "requestHeaderModifier": changes}]);
    let mut site = site(&json!([{"route": [own]}]), &steps);
    let route = site.at_first_step().http()[0]["route"].take();
    assert_eq!(route[0]["headers"], headers);
    assert_eq!(route[1]["destination"]["port"]["number"], 81);
    let request = json!({"set": {"a": "1"}, "add": {"d": "2"}, "remove": ["b"]});
    assert_eq!(route[1]["headers"], json!({"request": request, "response": headers["response"]}));

    site.http()[0]["headers"] = json!({"request": {"remove": ["D"]}});
    site.is_refused_for("changes the header D for a whole rule");
    site.step(1);
    assert_eq!(site.ask(|it| it.found()).split, Some(Split::share(20)), "only the weight");
}

#[test]
fn the_ends_of_the_scale_read_back() {
    let mut site = simple("web");
    for (percent, routed) in [(100, "web=0 web-canary=100"), (0, "web")] {
        let routing = super::super::routing(Some(Split::share(percent)));
        site.route(&routing);
        assert_eq!(site.destinations(ROUTE), [routed]);
        assert_eq!(site.ask(|it| it.found()), routing);
    }
}

#[test]
fn a_delegate_is_split_for_as_long_as_it_is_one() {
    let mut site = site(&json!([{"delegate": {"name": "inner"}}]), &json!([{"traffic": "20%"}]));
    site.objects.insert(DELEGATE, object("inner", &json!({"http": [{"route": to("web")}]})));
    let mut routed = site.at_first_step();
    assert_eq!(routed.destinations(DELEGATE), ["web=80 web-canary=20"]);
    assert_eq!(routed.objects[&ROUTE], site.objects[&ROUTE]);

    routed.http()[0]["delegate"]["namespace"] = json!("other");
    routed.is_refused_for("no delegate in this namespace");
    routed.step(1);
    assert_eq!(routed.objects[&DELEGATE], site.objects[&DELEGATE]);
}

#[test]
fn what_cannot_be_split_is_refused_and_left_alone() {
    for (own, words) in [
        ("web.shop", "the host web or web.shop.svc.cluster.local"),
        ("web=90 web-canary=10", "gives web-canary a share itself"),
        ("web/v1", "names the subset v1, which no DestinationRule"),
        ("web=1 other=2000000000", "weights too fine"),
    ] {
        let mut site = simple(own);
        site.is_refused_for(words);
        assert_eq!(site.ask(|it| it.found()), Routing::default());
        assert_eq!(site.restore(), []);
    }
    let mut site = simple("web");
    site.objects.remove(&ROUTE);
    site.is_refused_for("VirtualService shop does not exist");
}

/// `lint` reads files that no API server has checked.
#[test]
fn no_malformed_field_causes_a_panic() {
    fn pointers(value: &serde_json::Value, at: &str, all: &mut Vec<String>) {
        all.push(at.to_owned());
        let fields = value.as_object().into_iter().flatten().map(|(key, it)| (key.clone(), it));
        let items = super::items(value).iter().enumerate().map(|(key, it)| (key.to_string(), it));
        fields.chain(items).for_each(|(key, it)| pointers(it, &format!("{at}/{key}"), all));
    }
    let mut rule = json!({"route": to("web/a=1 other=2"), "rewrite": {"uri": "/"}});
    rule["match"] = json!([{"uri": {"prefix": "/a"}, "headers": {"b": {"exact": "1"}}}]);
    rule["route"][0]["headers"] = json!({"request": {"set": {"c": "1"}}});
    let matches = json!([{"path": {"value": "/a/b"}, "headers": [{"name": "b", "value": "1"}]}]);
    let steps = json!([{"matches": matches, "requestHeaderModifier": {"remove": ["c"]}}, {"traffic": "5%"}]);
    let site = site(&json!([rule]), &steps).without_canary_service();
    let site = site.with_subsets(&json!([{"name": "a", "labels": {"d": "1"}}]));
    for part in [ROUTE, super::POLICY] {
        let mut all = Vec::new();
        pointers(&site.objects[&part]["spec"], "/spec", &mut all);
        for pointer in all {
            let mut site = site.clone();
            *site.edit(part).pointer_mut(&pointer).unwrap() = json!("odd");
            site.problem();
            for split in site.spec().steps {
                let writes = site.ask(|it| it.writes(&super::super::routing(split)));
                assert!(writes.iter().all(|it| it.part != super::POLICY), "{pointer}");
            }
        }
    }
}
