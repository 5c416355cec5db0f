//! Other VirtualServices of the host, and other namespaces' DestinationRules.

use serde_json::{Value, json};

use super::super::by_header;
use super::{DELEGATE, POLICY, ROUTE, Site, object, simple, site, to};
use crate::traffic::review::{Review, Surroundings};

const HOST: &str = "web.shop.svc.cluster.local";

fn verdict_at(step: u32, site: &Site, neighbours: &[&Value]) -> &'static str {
    // `lint` passes the Rollout's own objects too.
    let neighbours = neighbours.iter().copied().chain(site.objects.values()).cloned().collect();
    let around = Surroundings { neighbours, step, ..Surroundings::default() };
    let review = site.ask(|it| Review::of(&it, &site.spec().steps, &around));
    match (review.refusals.len(), review.warnings.len()) {
        (0, 0) => "fine",
        (0, 1) => "warned",
        (1, 0) => "refused",
        _ => panic!("{review:?}"),
    }
}

fn verdict(site: &Site, neighbours: &[&Value]) -> &'static str {
    verdict_at(0, site, neighbours)
}

fn foreign(namespace: &str, spec: &Value) -> Value {
    json!({"metadata": {"namespace": namespace, "name": "other"}, "spec": spec})
}

fn at_gateway(rules: &Value, wanted: &Value) -> Site {
    let mut site = site(rules, &json!([{"matches": [wanted]}, {"traffic": "20%"}]));
    let route = site.edit(ROUTE);
    route["metadata"]["creationTimestamp"] = json!("2025");
    route["spec"] = json!({"hosts": ["a.example"], "gateways": ["edge", "mesh"], "http": rules});
    site
}

fn under(prefix: &str, service: &str) -> Value {
    json!({"match": [{"uri": {"prefix": prefix}}], "route": to(service)})
}

fn sharing(created: &str, host: &str, gateway: &str, prefix: &str) -> Value {
    let spec = json!({"hosts": [host], "gateways": [gateway], "http": [under(prefix, "api")]});
    let mut other = foreign("api", &spec);
    other["metadata"]["creationTimestamp"] = json!(created);
    other
}

#[test]
fn a_copy_must_not_pass_the_rules_of_another_virtual_service() {
    let site = at_gateway(&json!([{"route": to("web")}]), &by_header("beta", "1"));
    for (other, expected) in [
        (sharing("2026", "a.example", "shop/edge", "/api"), "refused"),
        (sharing("2026", "A.example", "edge.shop.svc.cluster.local", "/api"), "refused"),
        (sharing("2024", "a.example", "shop/edge", "/api"), "fine"),
        (sharing("2024", "a.example", "shop/edge", "/"), "refused"),
        (sharing("2026", "a.example", "shop/edge", "/"), "fine"),
        (sharing("", "a.example", "shop/edge", "/api"), "warned"),
        (sharing("2026", "b.example", "shop/edge", "/api"), "fine"),
        (sharing("2026", "a.example", "edge", "/api"), "fine"),
        (sharing("2026", "a.example", "mesh", "/api"), "fine"),
    ] {
        assert_eq!(verdict(&site, &[&other]), expected, "{other}");
        assert_eq!(verdict_at(1, &site.at_first_step(), &[&other]), expected, "{other}");
        assert_eq!(verdict_at(2, &site, &[&other]), "fine", "only a share is left");
    }
}

#[test]
fn only_a_catch_all_that_the_others_requests_would_reach_is_refused() {
    let other = sharing("2026", "a.example", "shop/edge", "/api");
    let (all, testers) = (under("/", "web"), by_header("beta", "1"));
    for (rules, wanted, expected) in [
        (json!([all]), &json!({"path": {"value": "/cart"}}), "fine"),
        (json!([all]), &json!({"path": {"value": "/api/v2"}}), "refused"),
        (json!([under("/api", "api"), all]), &testers, "fine"),
        (json!([under("/api/v2", "api"), all]), &testers, "refused"),
        (json!([under("/a", "web"), under("/", "cms")]), &testers, "fine"),
        (json!([{"match": [{"gateways": ["mesh"]}], "route": to("web")}]), &testers, "fine"),
        (json!([{"delegate": {"name": "inner"}}]), &testers, "refused"),
    ] {
        let mut site = at_gateway(&rules, wanted);
        site.objects.insert(DELEGATE, object("inner", &json!({"http": [all]})));
        assert_eq!(verdict(&site, &[&other]), expected, "{rules} {wanted}");
    }
}

#[test]
fn a_policy_in_another_namespace_must_cover_the_new_pods() {
    let by_host = simple("web").with_subsets(&Value::Null);
    let mut by_subsets = by_host.clone().without_canary_service();
    by_subsets.edit(ROUTE)["spec"]["gateways"] = json!(["edge/public"]);
    let sites = [simple("web"), by_host, by_subsets];
    let [tls, same] = ["SIMPLE", "ISTIO_MUTUAL"].map(|mode| json!({"tls": {"mode": mode}}));
    let balanced = json!({"loadBalancer": {"simple": "RANDOM"}});
    for (namespace, host, export, policy, expected) in [
        ("edge", HOST, "*", &tls, ["refused", "refused", "refused"]),
        ("edge", HOST, "*", &same, ["refused", "fine", "refused"]),
        ("edge", HOST, ".", &balanced, ["warned", "warned", "refused"]),
        ("edge", "web", "*", &tls, ["fine", "fine", "fine"]),
        ("edge", "*.local", "*", &tls, ["fine", "fine", "refused"]),
        ("batch", "*.local", "*", &tls, ["fine", "fine", "warned"]),
        ("istio-system", "*.local", "*", &tls, ["fine", "fine", "fine"]),
        ("istio-system", HOST, "*", &tls, ["refused", "fine", "fine"]),
        ("istio-system", HOST, ".", &tls, ["refused", "refused", "refused"]),
    ] {
        let rule = foreign(
            namespace,
            &json!({"host": host, "exportTo": [export], "trafficPolicy": policy}),
        );
        assert_eq!(sites.each_ref().map(|it| verdict(it, &[&rule])), expected, "{rule}");
    }
}

#[test]
fn a_subset_in_another_namespace_needs_its_twin() {
    let subsets = json!([{"name": "v1"}]);
    let mut site = simple("web/v1").with_subsets(&subsets);
    let [rule, twin] = [HOST, "web-canary.shop.svc.cluster.local"]
        .map(|host| foreign("edge", &json!({"host": host, "subsets": subsets})));
    assert_eq!(verdict(&site, &[&rule]), "fine", "Sluice's copy has it");
    site.edit(POLICY)["spec"]["exportTo"] = json!(["."]);
    assert_eq!(verdict(&site, &[&rule]), "refused");
    assert_eq!(verdict(&site, &[&rule, &twin]), "fine");
    site.edit(ROUTE)["spec"]["exportTo"] = json!(["."]);
    assert_eq!(verdict(&site, &[&rule]), "fine", "its clients do not follow the route");
}
