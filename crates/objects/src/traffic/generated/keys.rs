//! Which labels and annotations a generated object gets. All lists are of prefixes.

use serde_json::{Map, Value, json};

use crate::traffic::{Part, text};

/// Annotation on the user's Service: the prefixes of more annotations to copy, with commas between them.
const ALSO_COPIED: &str = "sluice.dev/copy-annotations";

/// With these a deployment tool would take the copy for its own, and prune it.
const TRACKING: &[&str] = &[
    "addonmanager.kubernetes.io/",
    "applyset.kubernetes.io/",
    "argocd.argoproj.io/",
    "config.k8s.io/owning-inventory",
    "configmanagement.gke.io/",
    "configsync.gke.io/",
    "helm.sh/hook",
    "helm.sh/resource-policy",
    "helm.toolkit.fluxcd.io/",
    "kapp.k14s.io/",
    "kluctl.io/",
    "kubectl.kubernetes.io/",
    "kustomize.toolkit.fluxcd.io/",
    "meta.helm.sh/",
    "objectset.rio.cattle.io/",
    "tanka.dev/",
];

/// These ask for a load balancer, a DNS record, a certificate, or an export to other clusters.
const PUBLISHING: &[&str] = &[
    "acme.cert-manager.io/",
    "cert-manager.io/",
    "cert.gardener.cloud/",
    "certmanager.k8s.io/",
    "dns.alpha.kubernetes.io/",
    "dns.gardener.cloud/",
    "external-dns.alpha.kubernetes.io/hostname",
    "external-dns.alpha.kubernetes.io/internal-hostname",
    "external-dns.kubernetes.io/hostname",
    "external-dns.kubernetes.io/internal-hostname",
    "istio.io/global",
    "k8gb.io/",
    "kubernetes.azure.com/tls-cert-keyvault-uri",
    "kubernetes.io/tls-acme",
    "mirror.linkerd.io/",
    "networking.gke.io/managed-certificates",
    "service.alpha.openshift.io/serving-cert",
    "service.beta.kubernetes.io/",
    "service.beta.openshift.io/serving-cert",
    "service.k8s.alibaba/",
    "solo.io/service-scope",
    "tailscale.com/",
];

/// Controllers write these for each object, at times with the same value. They are neither copied nor removed.
const PER_OBJECT: &[&str] =
    &["cloud.google.com/neg", "field.cattle.io/", "service.kubernetes.io/headless", "sluice.dev/"];

/// The annotations of a Service that tell proxies and scrapers how to reach its Pods. Any other may publish it.
const FOR_CLIENTS: &[&str] = &[
    "ad.datadoghq.com/",
    "alb.ingress.kubernetes.io/",
    "balancer.linkerd.io/",
    "beta.cloud.google.com/backend-config",
    "cloud.google.com/app-protocols",
    "cloud.google.com/backend-config",
    "co.elastic.",
    "config.linkerd.io/",
    "gloo.solo.io/",
    "haproxy-ingress.github.io/",
    "haproxy.org/",
    "higress.io/",
    "ingress.kubernetes.io/",
    "k8s.apisix.apache.org/",
    "k8s.grafana.com/",
    "k8s.ngrok.com/app-protocols",
    "konghq.com/",
    "mse.ingress.kubernetes.io/",
    "networking.gke.io/max-rate-per-endpoint",
    "networking.istio.io/",
    "nginx.ingress.kubernetes.io/",
    "projectcontour.io/",
    "retry.linkerd.io/",
    "service.alpha.kubernetes.io/app-protocols",
    "service.cilium.io/lb-",
    "service.kubernetes.io/topology-",
    "timeout.linkerd.io/",
    "traefik.ingress.kubernetes.io/service.",
    "traefik.io/service.",
];

pub(super) fn labels(original: &Value) -> Map<String, Value> {
    // Monitors select by Helm's `managed-by`, but Config Sync tracks by that label.
    kept(&original["metadata"]["labels"], |key, value| {
        (key, value) != ("app.kubernetes.io/managed-by", "configmanagement.gke.io")
    })
}

/// `part` is the role of `original`.
pub(super) fn annotations(original: &Value, part: Part) -> Map<String, Value> {
    let all = &original["metadata"]["annotations"];
    let asked = text(&all[ALSO_COPIED]).split(',').map(str::trim).filter(|it| !it.is_empty());
    let asked = Vec::from_iter(asked);
    let mut kept = kept(all, |key, value| {
        part == Part::Ingress || is_for_canary_service(key, value) || is_in(&asked, key)
    });
    let added = [
        // ExternalDNS needs no annotation to publish a host, but skips what names another controller.
        ("external-dns.alpha.kubernetes.io/controller", "none"),
        ("external-dns.kubernetes.io/controller", "none"),
        // Argo CD may track by any label. It spares what has an owner, but a restore drops the owners.
        ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
        ("argocd.argoproj.io/sync-options", "Prune=false"),
    ];
    kept.extend(added.map(|(key, value)| (key.to_owned(), json!(value))));
    kept
}

/// Whether an operator that kept no record has copied this. `original` has the user's labels or annotations.
pub(super) fn looks_copied(key: &str, value: &Value, original: &Value) -> bool {
    is_harmful(key) || (original[key] == *value && !is_in(PER_OBJECT, key))
}

fn is_for_canary_service(key: &str, value: &str) -> bool {
    // Teams configure scrapers with domains of their own, and Kuma's keys begin with a port.
    let words = ["prometheus", "scrape", "metrics", ".service.kuma.io/"];
    is_in(FOR_CLIENTS, key)
        || words.iter().any(|word| key.contains(word))
        || (key, value) == ("consul.hashicorp.com/service-sync", "false")
}

fn kept(all: &Value, is_wanted: impl Fn(&str, &str) -> bool) -> Map<String, Value> {
    let mut all = all.as_object().cloned().unwrap_or_default();
    all.retain(|key, it| !is_harmful(key) && !is_in(PER_OBJECT, key) && is_wanted(key, text(it)));
    all
}

fn is_harmful(key: &str) -> bool {
    is_in(TRACKING, key) || is_in(PUBLISHING, key)
}

fn is_in(prefixes: &[&str], key: &str) -> bool {
    prefixes.iter().any(|it| key.starts_with(it))
}
