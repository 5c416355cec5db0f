//! Which objects are read, and where.

use engine::traffic::{NetworkRef, Targets};
use serde_json::{Value, json};

use super::{Site, object};
use crate::traffic::{Reader, select, text};

fn targets(api_version: &str, kind: &str) -> Targets {
    let named =
        NetworkRef { api_version: api_version.into(), kind: kind.into(), name: "edge".into() };
    Targets { service: "web".into(), references: vec![named], ..Targets::default() }
}

/// The paths that are read after the two Services, if each has this answer.
fn paths(targets: &Targets, answer: &Value) -> Vec<String> {
    let (mut reader, mut paths) = (Reader::new("shop", targets), Vec::new());
    while let Some(read) = reader.wanted() {
        paths.push(read.path);
        reader.store(Some(answer.clone()));
    }
    paths.split_off(2)
}

fn refusal(entry: Value) -> String {
    let site = Site::new(entry, &json!([{"traffic": "20%"}]));
    resources::rollout::traffic::read(&site.rollout).unwrap_err().message
}

#[test]
fn discovery_gives_the_plural_of_a_namespaced_kind() {
    let answer = |namespaced| {
        let all = ["policies/status", "policies"]
            .map(|name| json!({"name": name, "kind": "Policy", "namespaced": namespaced}));
        json!({"resources": all})
    };
    let (targets, prefix) = (targets("mesh.example/v1", "Policy"), "/apis/mesh.example/v1");
    let object = format!("{prefix}/namespaces/shop/policies/edge");
    assert_eq!(paths(&targets, &answer(true)), [prefix, &object]);
    assert_eq!(paths(&targets, &answer(false)), [prefix]);
}

#[test]
fn a_protected_or_malformed_kind_is_refused_and_never_read() {
    for (api_version, kind, why) in [
        ("v1", "Secret", "is not a route"),
        ("v1", "Service", "is not a route"),
        ("apps/v1", "Deployment", "is not a route"),
        ("apps.kruise.io/v1alpha1", "CloneSet", "is not a route"),
        ("networking.k8s.io/v1", "NetworkPolicy", "is not a route"),
        ("sluice.dev/v1alpha1", "RolloutCheck", "is not a route"),
        ("mesh.example/../apps/v1", "Deployment", "is not a kind"),
        ("mesh.example/v1", "", "is not a kind"),
    ] {
        let named = json!({"apiVersion": api_version, "kind": kind, "name": "edge"});
        let message = refusal(json!({"customNetworkRefs": [named]}));
        assert!(message.contains(why), "{message}");
        assert_eq!(paths(&targets(api_version, kind), &Value::Null), [""; 0], "{kind}");
    }
}

#[test]
fn a_route_has_one_provider() {
    let named =
        json!({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "name": "edge"});
    let entry = json!({"gateway": {"httpRouteName": "edge"}, "customNetworkRefs": [named]});
    assert_eq!(refusal(entry), "names HTTPRoute edge twice; remove one");
}

#[test]
fn a_search_finds_what_names_the_service_in_any_version_of_the_group() {
    let all = [
        ("networking.istio.io/v1", "edge", "web"),
        ("networking.istio.io/v1alpha3", "delegate", "web"),
        ("networking.istio.io/v1", "unrelated", "cart"),
        ("mesh.example/v1", "namesake", "web"),
    ]
    .map(|(api_version, name, host)| {
        let mut it = object(name, &json!({"http": [{"route": [{"destination": {"host": host}}]}]}));
        (it["apiVersion"], it["kind"]) = (json!(api_version), json!("VirtualService"));
        it
    });
    let found = select(&targets("networking.istio.io/v1alpha3", "VirtualService"), &all.each_ref());
    let names = Vec::from_iter(found.values().map(|it| text(&it["metadata"]["name"])));
    assert_eq!(names, ["edge", "delegate"]);
}
