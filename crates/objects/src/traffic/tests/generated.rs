//! Generated objects publish nothing and hide nothing.

use serde_json::{Value, json};

use super::{Part, Site, ingress};

const PAIRS: [(Part, Part); 2] =
    [(Part::Service, Part::CanaryService), (Part::Ingress, Part::CanaryIngress)];

fn helms_labels() -> Value {
    json!({
        "app.kubernetes.io/name": "web", "app.kubernetes.io/instance": "shop",
        "app.kubernetes.io/version": "1", "app.kubernetes.io/managed-by": "Helm",
        "helm.sh/chart": "shop-1.0.0", "release": "shop",
    })
}

fn annotations_to_copy(part: Part) -> Value {
    match part {
        Part::Service => json!({
            "prometheus.io/port": "9090", "example.org/scrape": "true", "example.org/owner": "a",
            "traefik.ingress.kubernetes.io/service.serversscheme": "https",
            "consul.hashicorp.com/service-sync": "false",
        }),
        _ => json!({
            "external-dns.alpha.kubernetes.io/target": "edge.example",
            "external-dns.kubernetes.io/ingress-hostname-source": "annotation-only",
        }),
    }
}

/// A Service and an Ingress that are published and tracked in many ways, at a routed step.
fn site() -> Site {
    let mut site = ingress::site("nginx", &json!([{"traffic": "5%"}]));
    let harmful = json!({
        "labels": {
            "kapp.k14s.io/app": "1", "applyset.kubernetes.io/part-of": "a",
            "kustomize.toolkit.fluxcd.io/name": "shop", "mirror.linkerd.io/exported": "true",
        },
        "annotations": {
            "argocd.argoproj.io/tracking-id": "shop", "meta.helm.sh/release-name": "shop",
            "kubectl.kubernetes.io/last-applied-configuration": "{}", "cert-manager.io/issuer": "ca",
            "external-dns.kubernetes.io/hostname": "shop.example",
            "external-dns.alpha.kubernetes.io/controller": "dns-controller",
        },
    });
    for (part, _) in PAIRS {
        let metadata = &mut site.edit(part)["metadata"];
        (metadata["labels"], metadata["annotations"]) = (helms_labels(), annotations_to_copy(part));
        json_patch::merge(metadata, &harmful);
    }
    let public = json!({
        "metadata": {"annotations": {
            "service.beta.kubernetes.io/aws-load-balancer-type": "external", "unknown.example/expose": "true",
            "sluice.dev/copy-annotations": "example.org/owner, service.beta,",
        }},
        "spec": {
            "type": "LoadBalancer", "loadBalancerSourceRanges": ["192.0.2.0/24"],
            "ports": [{"port": 80, "nodePort": 30080}],
        },
    });
    json_patch::merge(site.edit(Part::Service), &public);
    site.step(1);
    site
}

#[test]
fn monitors_and_proxies_find_the_copies_and_nothing_publishes_or_prunes_them() {
    let site = site();
    for (original, copy) in PAIRS {
        let metadata = &site.objects[&copy]["metadata"];
        assert_eq!(metadata["labels"], helms_labels());
        let mut expected = json!({
            "external-dns.alpha.kubernetes.io/controller": "none",
            "external-dns.kubernetes.io/controller": "none",
            "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
            "argocd.argoproj.io/sync-options": "Prune=false",
        });
        json_patch::merge(&mut expected, &annotations_to_copy(original));
        let mut found = metadata["annotations"].as_object().unwrap().clone();
        found.retain(|key, _| !key.contains("/canary") && key != "sluice.dev/copied");
        assert_eq!(json!(found), expected);
    }
}

#[test]
fn the_full_copies_of_an_earlier_operator_are_corrected_and_keep_what_controllers_wrote() {
    let mut site = site();
    for part in [Part::Service, Part::Ingress] {
        let annotations = &mut site.edit(part)["metadata"]["annotations"];
        crate::traffic::remove(annotations, "sluice.dev/copy-annotations");
        annotations["cloud.google.com/neg"] = json!("{}");
    }
    site.step(1);
    let mut expected = site.clone();
    let written =
        json!({"metadata": {"annotations": {"cloud.google.com/neg": "{}", "lb.example/id": "7"}}});
    for (original, part) in PAIRS {
        let original = site.objects[&original].clone();
        let copy = site.edit(part);
        copy["spec"] = original["spec"].clone();
        for field in ["labels", "annotations"] {
            copy["metadata"][field] = original["metadata"][field].clone();
        }
        // No earlier operator wrote this label.
        crate::traffic::remove(&mut copy["metadata"]["labels"], "sluice.dev/pinned");
        copy["metadata"]["annotations"]["cert-manager.io/issuer"] = json!("an earlier one");
        json_patch::merge(copy, &written);
        json_patch::merge(expected.edit(part), &written);
    }
    assert_eq!(site.step(1), [Part::CanaryService, Part::CanaryIngress]);
    assert_eq!(site.objects, expected.objects);
}

#[test]
fn edits_of_the_original_are_followed_and_those_of_the_copy_are_not_fought() {
    let mut site = site();
    for (original, copy) in PAIRS {
        let theirs = json!({"labels": {"release": "x", "team": "a"}, "annotations": {"tailscale.com/x": "1"}});
        json_patch::merge(&mut site.edit(copy)["metadata"], &theirs);
        assert_eq!(site.step(1), []);
        site.edit(original)["metadata"]["labels"] = json!({"helm.sh/chart": "shop-2.0.0"});
        assert_eq!(site.step(1), [copy]);
        let metadata = &site.objects[&copy]["metadata"];
        assert_eq!(metadata["labels"], json!({"helm.sh/chart": "shop-2.0.0", "team": "a"}));
        assert_eq!(metadata["annotations"]["tailscale.com/x"], "1");
    }
}
