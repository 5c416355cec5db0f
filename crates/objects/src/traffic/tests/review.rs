//! What would keep a share from working.

use super::*;
use crate::cached::CachedBudget;
use crate::traffic::Router;
use crate::traffic::review::{Review, Surroundings, Workload};
use crate::traffic::script::{Scripts, Sources};

const NGINX: &str = "k8s.io/ingress-nginx";
const TRAEFIK: &str = "traefik.io/ingress-controller";

/// Refusals, warnings, and whether the share is unverified.
type Outcome = (usize, usize, bool);
const FINE: Outcome = (0, 0, false);
const DOUBTED: Outcome = (0, 1, true);
const REFUSED: Outcome = (1, 0, true);

fn outcome(site: &Site, around: &Surroundings<'_>) -> Outcome {
    let review = site.ask(|router| Review::of(&router, &site.spec().steps, around));
    (review.refusals.len(), review.warnings.len(), review.unverified)
}

fn share() -> Value {
    json!([{"traffic": "5%"}])
}

fn behind_ingress(class_type: &str, steps: &Value) -> Site {
    let mut site = Site::new(json!({"ingress": {"name": "shop", "classType": class_type}}), steps);
    site.objects.insert(Part::Ingress, object("shop", &json!({"ingressClassName": "edge"})));
    site
}

/// IngressClasses by name and controller. All but `edge` are defaults.
fn classes(all: &[(&str, &str)]) -> Surroundings<'static> {
    let class = |(name, controller): &(&str, &str)| {
        let mut class = object(name, &json!({"controller": controller}));
        class["metadata"]["annotations"]["ingressclass.kubernetes.io/is-default-class"] =
            json!((*name != "edge").to_string());
        class
    };
    Surroundings { classes: Some(all.iter().map(class).collect()), ..Surroundings::default() }
}

#[test]
fn a_controller_that_ignores_canaries_is_refused_unless_the_class_is_named() {
    for (class_type, controller, expected) in [
        ("", NGINX, FINE),
        ("", "k8s.io/internal-ingress-nginx", FINE),
        ("", TRAEFIK, REFUSED),
        ("nginx", TRAEFIK, DOUBTED),
        ("", "nginx.org/ingress-controller", REFUSED),
        ("", "ingress.k8s.alibabacloud/alb", REFUSED),
        ("aliyun-alb", "ingress.k8s.alibabacloud/alb", FINE),
        ("aliyun-alb", NGINX, DOUBTED),
        ("", "example.org/own", DOUBTED),
    ] {
        let found =
            outcome(&behind_ingress(class_type, &share()), &classes(&[("edge", controller)]));
        assert_eq!(found, expected, "{class_type} {controller}");
    }
    assert_eq!(outcome(&behind_ingress("", &share()), &Surroundings::default()), (0, 0, true));
    assert_eq!(outcome(&behind_ingress("", &json!([{}])), &classes(&[("edge", TRAEFIK)])), FINE);
}

#[test]
fn the_class_may_come_from_the_annotation_or_the_default() {
    for (legacy, all, expected) in [
        (None, vec![("edge", NGINX), ("main", TRAEFIK)], REFUSED),
        (Some("edge"), vec![("edge", NGINX), ("main", TRAEFIK)], FINE),
        (None, vec![("second", NGINX), ("main", TRAEFIK)], DOUBTED),
        (None, vec![("edge", NGINX)], DOUBTED),
        (Some("gone"), vec![("main", NGINX)], DOUBTED),
        (Some("gce"), vec![], REFUSED),
        (Some("traefik"), vec![("traefik", NGINX)], FINE),
    ] {
        let mut site = behind_ingress("", &share());
        *site.edit(Part::Ingress) =
            json!({"metadata": {"annotations": {"kubernetes.io/ingress.class": legacy}}});
        assert_eq!(outcome(&site, &classes(&all)), expected, "{legacy:?} {all:?}");
    }
}

#[test]
fn a_dropped_rule_is_refused_until_its_step_is_over() {
    for (controller, value) in [(NGINX, "ann@shop.test"), ("higress.io/higress-controller", "ann")]
    {
        let first = json!({"traffic": "5%", "matches": [by_header("user", value)]});
        let site = behind_ingress("", &json!([first, {"traffic": "20%"}]));
        let at =
            |step| outcome(&site, &Surroundings { step, ..classes(&[("edge", controller)]) }).0;
        assert_eq!([0, 1, 2].map(at), [1, 1, 0], "{controller}");
    }
}

#[test]
fn only_a_script_for_the_rollouts_class_makes_the_share_unverified() {
    let sources = Sources::Known(json!({"lua.traffic.routing.ingress.mse": "return {}"}));
    let scripts = Scripts { sources, results: Vec::new() };
    let around = classes(&[("edge", "k8s.io/ingress-nginx")]);
    let is_unverified = |class| {
        let site = behind_ingress(class, &share());
        site.ask(|it| Review::of(&Router { scripts: &scripts, ..it }, &site.spec().steps, &around))
            .unverified
    };
    assert_eq!(["mse", "nginx"].map(is_unverified), [true, false]);
}

#[test]
fn a_policy_for_a_routed_port_must_cover_the_canary_too() {
    let mut site = Site::with_route(&json!([rule("/", &[backend("web", 1)])]), &share());
    site.edit(Part::Service)["spec"]["ports"] =
        json!([{"name": "main", "port": 80}, {"name": "admin", "port": 81}]);
    let to = |name: &str, port: Option<&str>| json!({"kind": "Service", "name": name, "sectionName": port});
    for (references, refusals) in [
        (vec![to("web", None)], 1),
        (vec![to("web", Some("main"))], 1),
        (vec![to("web", Some("admin")), to("other", None)], 0),
        (vec![to("web", Some("main")), to("web-canary", None)], 0),
        (vec![to("web", None), to("web-canary", Some("main"))], 0),
        (vec![to("web", None), to("web-canary", Some("admin"))], 1),
        (vec![json!({"kind": "ServiceImport", "name": "web"})], 0),
    ] {
        let apart = references.iter().map(|it| object("tls", &json!({"targetRef": it}))).collect();
        for policies in [vec![object("tls", &json!({"targetRefs": references}))], apart] {
            let around = Surroundings { policies, ..Surroundings::default() };
            assert_eq!(outcome(&site, &around).0, refusals, "{references:?}");
        }
    }
}

#[test]
fn a_budget_is_warned_of_until_it_protects_the_old_pods() {
    let (batches, blue_green) = (("canary", json!({})), ("blueGreen", json!({})));
    let canary = ("canary", json!({"enableExtraWorkloadForCanary": true}));
    let mut apart = canary.clone();
    apart.1["patchPodTemplateMetadata"] = json!({"labels": {"track": "canary"}});
    let spec = json!({"template": {"metadata": {"labels": {"track": "stable"}}}});
    for ((key, settings), limit, pods, warnings) in [
        (&batches, "maxUnavailable", 2, 0),
        (&batches, "maxUnavailable", 3, 1),
        (&batches, "minAvailable", 3, 1),
        (&canary, "minAvailable", 5, 1),
        (&canary, "maxUnavailable", 1, 0),
        (&apart, "minAvailable", 5, 0),
        (&blue_green, "maxUnavailable", 1, 1),
        (&blue_green, "minAvailable", 5, 1),
        (&blue_green, "minAvailable", 8, 0),
    ] {
        let (mut site, mut all) = (Site::with_route(&json!([]), &share()), settings.clone());
        all["trafficRoutings"] = json!([{"service": "web", "gateway": {"httpRouteName": "shop"}}]);
        all["steps"] = json!([{"replicas": "50%", "traffic": "5%"}, {"replicas": 5}]);
        site.rollout.spec.strategy = serde_json::from_value(json!({*key: all})).unwrap();
        let budget = json!({limit: pods, "selector": {"matchLabels": {"track": "stable"}}});
        let budget: CachedBudget = serde_json::from_value(object("web", &budget)).unwrap();
        let workload =
            Some(Workload { title: String::new(), spec: &spec, replicas: 6, pods: Vec::new() });
        let around = Surroundings { workload, budgets: vec![&budget], ..Surroundings::default() };
        assert_eq!(outcome(&site, &around).1, warnings, "{key} {settings} {limit}: {pods}");
    }
}
