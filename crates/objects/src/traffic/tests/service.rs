use engine::traffic::{CanaryPods, Routing};
use serde_json::json;

use super::{Part, Site, backend, object, routing, rule};

fn site() -> Site {
    Site::with_route(&json!([rule("/", &[backend("web", 1)])]), &json!([{"traffic": "20%"}]))
}

#[test]
fn no_route_ever_names_a_missing_service() {
    let mut site = site();
    let before = site.objects.clone();
    assert_eq!(site.step(1), [Part::CanaryService, Part::Service, Part::HttpRoute]);
    assert_eq!(site.ask(|it| it.found()), routing(site.spec().steps[0]));
    assert_eq!(site.restore(), [Part::Service, Part::HttpRoute, Part::CanaryService]);
    assert_eq!(site.objects, before);
}

#[test]
fn each_kind_is_pinned_by_its_label_and_any_pin_is_removed() {
    for (version, kind, label) in [
        ("apps/v1", "Deployment", "pod-template-hash"),
        ("apps.kruise.io/v1alpha1", "CloneSet", "pod-template-hash"),
        ("apps/v1", "StatefulSet", "controller-revision-hash"),
        ("apps.kruise.io/v1beta1", "StatefulSet", "controller-revision-hash"),
    ] {
        let mut site = site();
        let named = &mut site.rollout.spec.workload_ref;
        (named.api_version, named.kind) = (version.to_owned(), kind.to_owned());
        site.step(1);
        let selector = |site: &Site, part| site.objects[&part]["spec"]["selector"].clone();
        assert_eq!(selector(&site, Part::Service), json!({"app": "web", label: "old"}));
        assert_eq!(selector(&site, Part::CanaryService), json!({"app": "web", label: "new"}));
        site.rollout.spec.workload_ref.kind = "Gone".to_owned();
        site.restore();
        assert_eq!(selector(&site, Part::Service), json!({"app": "web"}));
    }
}

#[test]
fn the_canary_service_is_internal_and_follows_the_ports() {
    let mut site = site();
    let stable = site.edit(Part::Service);
    stable["spec"] = json!({
        "type": "LoadBalancer", "clusterIP": "10.0.0.1", "externalTrafficPolicy": "Local", "future": 1,
        "selector": {"app": "web"}, "ports": [{"port": 80, "nodePort": 30080}],
    });
    site.step(1);
    let canary = &site.objects[&Part::CanaryService];
    let selector = json!({"app": "web", "pod-template-hash": "new"});
    let spec =
        json!({"type": "ClusterIP", "future": 1, "selector": selector, "ports": [{"port": 80}]});
    assert_eq!(canary["spec"], spec);

    site.edit(Part::Service)["spec"]["ports"] = json!([{"port": 81}]);
    site.route(&Routing { canary: Some(CanaryPods::All), ..Routing::default() });
    let spec = &site.objects[&Part::CanaryService]["spec"];
    assert_eq!(
        (&spec["selector"], &spec["ports"]),
        (&json!({"app": "web"}), &json!([{"port": 81}]))
    );
}

#[test]
fn patched_labels_replace_those_in_the_canary_selector() {
    let mut site = site();
    let mut rollout = json!(site.rollout);
    let canary = &mut rollout["spec"]["strategy"]["canary"];
    canary["enableExtraWorkloadForCanary"] = json!(true);
    canary["patchPodTemplateMetadata"] = json!({"labels": {"track": "canary", "other": "x"}});
    site.rollout = serde_json::from_value(rollout).unwrap();
    site.edit(Part::Service)["spec"]["selector"]["track"] = json!("stable");
    site.step(1);
    let expected = json!({"app": "web", "track": "canary", "pod-template-hash": "new"});
    assert_eq!(site.objects[&Part::CanaryService]["spec"]["selector"], expected);
}

#[test]
fn a_users_service_of_that_name_is_neither_changed_nor_routed_to() {
    let mut site = site();
    site.objects.insert(Part::CanaryService, object("web-canary", &json!({})));
    assert!(site.problem().starts_with("Service web-canary is not this Rollout's"));
    assert_eq!(site.step(1), [Part::Service]);
    assert_eq!(site.restore(), [Part::Service]);
}

#[test]
fn a_restored_canary_service_gets_its_owners_back() {
    let mut site = site();
    site.step(1);
    let before = site.objects.clone();
    site.edit(Part::CanaryService)["metadata"]["ownerReferences"] = json!([]);
    assert_eq!(site.step(1), [Part::CanaryService]);
    assert_eq!(site.objects, before);
}

#[test]
fn what_is_missing_or_unfit_is_named_and_the_rest_is_done() {
    let mut site = site();
    site.edit(Part::Service)["spec"]["selector"] = json!({});
    assert!(site.problem().starts_with("Service web has no selector"));
    assert_eq!(site.step(1), []);

    let mut site = self::site();
    site.step(1);
    site.objects.remove(&Part::Service);
    assert!(site.problem().starts_with("Service web does not exist"));
    assert_eq!(site.step(1), []);
    assert_eq!(site.restore(), [Part::HttpRoute, Part::CanaryService]);
}

#[test]
fn the_pin_is_kept_only_while_the_selector_stays() {
    let mut site = Site::with_route(&json!([]), &json!([{"traffic": "20%"}]));
    site.route(&routing(None));
    let pinned = &site.objects[&Part::Service];
    let applied = |app: &str| {
        let mut new = pinned.clone();
        new["spec"]["selector"] = json!({"app": app});
        crate::traffic::with_pin_kept(pinned, &new)
    };
    assert_eq!(applied("web").as_ref(), Some(pinned));
    assert_eq!(applied("maintenance"), None);
}
