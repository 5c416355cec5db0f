use engine::traffic::Split;
use serde_json::{Value, json};

use super::{Part, Site, backend, by_header, object, routing, rule};

const NGINX: &str = "nginx.ingress.kubernetes.io/";

fn path(path: &str, service: &str) -> Value {
    json!({"path": path, "pathType": "Prefix", "backend": {"service": {"name": service, "port": {"number": 80}}}})
}

pub(super) fn site(class: &str, steps: &Value) -> Site {
    let mut site = Site::new(json!({"ingress": {"name": "shop", "classType": class}}), steps);
    let spec = json!({
        "ingressClassName": "edge", "tls": [{"secretName": "tls"}],
        "defaultBackend": path("", "web")["backend"],
        "rules": [
            {"host": "a.example", "http": {"paths": [path("/", "web"), path("/api", "api")]}},
            {"host": "b.example", "http": {"paths": [path("/", "api")]}},
        ],
    });
    site.objects.insert(Part::Ingress, object("shop", &spec));
    site
}

/// The canary Ingress's annotations with this prefix, without it.
fn annotations(site: &Site, prefix: &str) -> Value {
    let all = site.objects[&Part::CanaryIngress]["metadata"]["annotations"].as_object().unwrap();
    all.iter().filter_map(|(key, value)| Some((key.strip_prefix(prefix)?, value.clone()))).collect()
}

#[test]
fn each_step_replaces_the_annotations_of_the_last() {
    let pattern =
        json!({"headers": [{"name": "user", "value": "a.*", "type": "RegularExpression"}]});
    let steps = json!([
        {"matches": [by_header("user", "a"), by_header("canary-by-cookie", "beta")]},
        {"traffic": "5%", "matches": [pattern]},
        {"traffic": "50%"},
    ]);
    let expected = [
        json!({"canary": "true", "canary-by-header": "user", "canary-by-header-value": "a", "canary-by-cookie": "beta"}),
        json!({"canary": "true", "canary-weight": "5", "canary-by-header": "user", "canary-by-header-pattern": "a.*"}),
        json!({"canary": "true", "canary-weight": "50"}),
    ];
    for (class, prefix) in
        [("nginx", NGINX), ("higress", NGINX), ("aliyun-alb", "alb.ingress.kubernetes.io/")]
    {
        let mut site = site(class, &steps);
        let before = site.objects.clone();
        for (index, mut expected) in expected.clone().into_iter().enumerate() {
            site.step(index + 1);
            if class == "aliyun-alb" {
                expected["order"] = json!("1");
            }
            assert_eq!(annotations(&site, prefix), expected, "{class}");
            assert_eq!(site.ask(|it| it.found()).split, site.spec().steps[index]);
        }
        assert_eq!(site.route(&routing(Some(Split::CLOSED))), [Part::CanaryIngress]);
        if class == "aliyun-alb" {
            let closed = json!({"canary": "true", "canary-weight": "0", "order": "1"});
            assert_eq!(annotations(&site, prefix), closed, "for its readiness gates");
        } else {
            assert!(!site.objects.contains_key(&Part::CanaryIngress));
        }
        site.restore();
        assert_eq!(site.objects, before);
    }
}

#[test]
fn mse_also_matches_queries_and_sets_headers() {
    let set = json!([{"name": "a", "value": "1"}, {"name": "b", "value": "2"}]);
    let query = json!({"queryParams": [{"name": "q", "value": "x"}]});
    let mut site =
        site("mse", &json!([{"matches": [query], "requestHeaderModifier": {"set": set}}]));
    site.edit(Part::Ingress)["metadata"]["annotations"] =
        json!({"mse.ingress.kubernetes.io/service-subset": "base"});
    site.step(1);
    let expected = json!({"canary": "true", "canary-by-query": "q", "canary-by-query-value": "x"});
    assert_eq!(annotations(&site, NGINX), expected);
    let expected = json!({"request-header-control-update": "a 1\nb 2", "service-subset": "gray"});
    assert_eq!(annotations(&site, "mse.ingress.kubernetes.io/"), expected);
}

#[test]
fn it_has_the_paths_to_the_service_and_follows_edits() {
    let mut site = site("nginx", &json!([{"traffic": "5%"}]));
    site.edit(Part::Ingress)["metadata"]["annotations"] =
        json!({format!("{NGINX}rewrite-target"): "/", "cert-manager.io/issuer": "ca"});
    site.step(1);
    let rules = json!([{"host": "a.example", "http": {"paths": [path("/", "web-canary")]}}]);
    let spec = json!({"ingressClassName": "edge", "tls": [{"secretName": "tls"}], "rules": rules});
    assert_eq!(site.objects[&Part::CanaryIngress]["spec"], spec);
    assert_eq!(annotations(&site, NGINX)["rewrite-target"], "/");
    assert_eq!(annotations(&site, "cert-manager.io/"), json!({}));

    site.edit(Part::CanaryIngress)["metadata"]["annotations"]["other.example/state"] = json!("x");
    assert_eq!(site.step(1), [], "another controller's annotation");
    site.edit(Part::Ingress)["metadata"]["annotations"] = json!({});
    site.edit(Part::Ingress)["spec"]["rules"][0]["host"] = json!("c.example");
    assert_eq!(site.step(1), [Part::CanaryIngress]);
    assert_eq!(site.objects[&Part::CanaryIngress]["spec"]["rules"][0]["host"], "c.example");
    assert_eq!(annotations(&site, NGINX), json!({"canary": "true", "canary-weight": "5"}));
}

#[test]
fn a_taken_name_or_no_path_to_the_service_is_a_problem() {
    let mut site = site("nginx", &json!([{"traffic": "5%"}]));
    assert_eq!(site.problem(), "");
    site.objects.insert(Part::CanaryIngress, object("shop-canary", &json!({})));
    site.objects.insert(Part::SecondCanaryIngress, object("shop.web-canary", &json!({})));
    assert!(site.problem().starts_with("Ingress shop.web-canary is not this Rollout's"));
    assert_eq!(site.step(1), [Part::CanaryService, Part::Service]);
    assert_eq!(site.restore(), [Part::Service, Part::CanaryService]);
    site.objects.remove(&Part::CanaryIngress);
    site.edit(Part::Ingress)["spec"]["rules"] = json!([]);
    assert!(site.problem().starts_with("Ingress shop has no path that leads to Service web"));
}

/// Somebody else's `shop-canary`.
fn canary_for(at: &str) -> Value {
    let rules = json!([{"host": "a.example", "http": {"paths": [path(at, "api-canary")]}}]);
    let mut other = object("shop-canary", &json!({"rules": rules}));
    other["metadata"]["annotations"] = json!({format!("{NGINX}canary"): "true"});
    other
}

#[test]
fn where_the_name_is_taken_it_gets_a_second_one_and_keeps_it() {
    let mut site = site("nginx", &json!([{"traffic": "5%"}, {"traffic": "50%"}]));
    site.objects.insert(Part::CanaryIngress, canary_for("/api"));
    assert_eq!(site.problem(), "");
    assert_eq!(site.step(1), [Part::CanaryService, Part::Service, Part::SecondCanaryIngress]);
    assert_eq!(site.objects[&Part::SecondCanaryIngress]["metadata"]["name"], "shop.web-canary");
    site.objects.remove(&Part::CanaryIngress);
    assert_eq!(site.step(2), [Part::SecondCanaryIngress]);
    assert_eq!(site.ask(|it| it.found()).split, Some(Split::share(50)));

    // A creation that seemed lost arrives after all.
    let mut late = site.objects[&Part::SecondCanaryIngress].clone();
    late["metadata"]["name"] = json!("shop-canary");
    site.objects.insert(Part::CanaryIngress, late);
    site.step(2);
    assert!(!site.objects.contains_key(&Part::SecondCanaryIngress));

    let mut targets = site.spec().entries.remove(0);
    targets.ingress.as_mut().unwrap().name = "a".repeat(246);
    assert!(Part::all(&targets).all(|(_, name)| name.len() <= 253));
}

#[test]
fn no_path_gets_a_second_canary() {
    let mut site = site("nginx", &json!([{"traffic": "5%"}]));
    site.objects.insert(Part::CanaryIngress, canary_for("/"));
    assert!(site.problem().contains("is already the canary of a path to Service web"));
    assert_eq!(site.step(1), [Part::CanaryService, Part::Service]);
    site.objects.remove(&Part::CanaryIngress);
    site.edit(Part::Ingress)["metadata"]["annotations"] = json!({format!("{NGINX}canary"): "True"});
    assert!(site.problem().starts_with("Ingress shop is a canary itself"));
    assert_eq!(site.step(1), []);
}

#[test]
fn a_total_of_weights_is_never_copied_and_counts_where_it_is_found() {
    let mut site = site("higress", &json!([{"traffic": "20%"}]));
    let total = format!("{NGINX}canary-weight-total");
    site.edit(Part::Ingress)["metadata"]["annotations"] =
        json!({&total: "1000", "higress.io/canary-weight-total": "20"});
    site.step(1);
    assert_eq!(annotations(&site, "higress.io/"), json!({}));
    site.edit(Part::CanaryIngress)["metadata"]["annotations"][&total] = json!("1000");
    assert_eq!(site.ask(|it| it.found()).split, Some(Split::share(2)));
    site.step(1);
    assert_eq!(annotations(&site, NGINX), json!({"canary": "true", "canary-weight": "20"}));
}

#[test]
fn of_an_ingress_and_an_http_route_the_larger_share_is_found() {
    let steps = json!([{"traffic": "50%"}, {"traffic": "5%"}]);
    let both = json!({"ingress": {"name": "shop"}, "gateway": {"httpRouteName": "shop"}});
    let mut both = Site::new(both, &steps);
    both.objects = site("nginx", &steps).objects;
    assert!(both.problem().ends_with("(routes in other namespaces are not served)"));
    let route = object("shop", &json!({"rules": [rule("/", &[backend("web", 1)])]}));
    both.objects.insert(Part::HttpRoute, route);
    for behind in [Part::CanaryIngress, Part::HttpRoute] {
        both.step(1);
        let earlier = both.objects[&behind].clone();
        both.step(2);
        both.objects.insert(behind, earlier);
        assert_eq!(both.ask(|it| it.found()).split, Some(Split::share(50)), "{behind:?}");
    }
}

#[test]
fn an_exact_value_is_escaped_only_for_higress() {
    for (class, value, written) in [("higress", "1.2|a+", r"1\.2\|a\+"), ("nginx", "1.2", "1.2")] {
        let mut site = site(class, &json!([{"matches": [by_header("version", value)]}]));
        site.step(1);
        assert_eq!(annotations(&site, NGINX)["canary-by-header-value"], written);
    }
}
