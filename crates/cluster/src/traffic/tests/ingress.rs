use engine::traffic::Split;
use serde_json::{Value, json};

use super::{Part, Site, by_header, object, routing};

const NGINX: &str = "nginx.ingress.kubernetes.io/";

fn path(path: &str, service: &str) -> Value {
    json!({"path": path, "pathType": "Prefix", "backend": {"service": {"name": service, "port": {"number": 80}}}})
}

fn site(class: &str, steps: &Value) -> Site {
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
        assert!(!site.objects.contains_key(&Part::CanaryIngress));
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
    assert!(site.problem().starts_with("Ingress shop-canary is not this Rollout's"));
    assert!(!site.step(1).contains(&Part::CanaryIngress));
    assert!(!site.restore().contains(&Part::CanaryIngress));
    site.objects.remove(&Part::CanaryIngress);
    site.edit(Part::Ingress)["spec"]["rules"] = json!([]);
    assert!(site.problem().starts_with("Ingress shop has no path that leads to Service web"));
}
