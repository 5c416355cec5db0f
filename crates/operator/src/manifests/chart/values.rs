//! The chart's values. Defaults that `sluice install` has too are taken from its Deployment.

use crate::manifests::{Install, deployment};
use serde_json::{Value, json};

/// One value of the chart.
pub(super) struct Setting {
    /// As `--set` takes it.
    pub(super) path: &'static str,
    pub(super) default: Value,
    pub(super) description: &'static str,
}

/// In the order of `values.yaml`, so values with the same parent must be adjacent.
pub(super) fn settings(install: &Install) -> Vec<Setting> {
    let spec = &deployment::deployment(install)["spec"];
    let pod = &spec["template"]["spec"];
    let container = &pod["containers"][0];
    let table = [
        (
            "image.repository",
            json!("sluice"),
            "No image is published: build one with `cargo xtask image`.",
        ),
        ("image.tag", json!(""), "Defaults to the chart's appVersion."),
        ("image.pullPolicy", json!("IfNotPresent"), "Always, IfNotPresent or Never."),
        ("imagePullSecrets", json!([]), "Secrets for pulling the image, as `- name: NAME`."),
        (
            "fullnameOverride",
            json!(""),
            "The name of the operator's Deployment. Other names are fixed: a cluster has one Sluice.",
        ),
        ("replicaCount", json!(spec["replicas"]), "One replica leads; all answer the webhook."),
        (
            "rollout.featureGates",
            json!(""),
            "As in AdvancedDeployment=true,MinReadySecondsStrategy=true.",
        ),
        (
            "trafficRouting.enabled",
            json!(false),
            "Let the operator change Services, Ingresses, HTTPRoutes and GRPCRoutes, for trafficRoutings.",
        ),
        (
            "trafficRouting.istio",
            json!(false),
            "Let it change those, and Istio's VirtualServices and DestinationRules.",
        ),
        (
            "trafficRouting.customKinds",
            json!([]),
            "Let it change those, and these kinds by scripts, as `- {apiGroup: GROUP, resource: PLURAL}`.",
        ),
        (
            "clusterName",
            json!(""),
            "This cluster's name in Slack, callbacks, checks and bedrock.yaml.",
        ),
        (
            "clusterDomain",
            json!("cluster.local"),
            "The cluster's DNS domain, for the full name of the release API's Service.",
        ),
        ("log.level", json!("info"), "error, warn, info, debug or trace."),
        ("log.format", json!("text"), "text or json."),
        (
            "webhook.port",
            json!(9443),
            "Use 10250 on private GKE clusters, whose firewall blocks other ports.",
        ),
        ("crds.enabled", json!(true), "Install and upgrade the CRDs."),
        (
            "crds.keep",
            json!(true),
            "Keep the CRDs at uninstall. Deleting them deletes every rollout.",
        ),
        (
            "slack.existingSecret",
            json!(""),
            "A Secret whose key `token` is the bot token. Turns Slack on.",
        ),
        (
            "slack.editsPerMinute",
            json!(50),
            "This cluster's share of the Slack app's 50 edits a minute.",
        ),
        ("consul.address", json!(""), "As in https://consul.example.org:8501. Turns Consul on."),
        ("consul.existingSecret", json!(""), "A Secret whose key `token` is the ACL token."),
        ("consul.caSecret", json!(""), "A Secret with the CA that signed Consul's certificate."),
        (
            "consul.caSecretKey",
            json!("ca.crt"),
            "The key in that Secret. The one that consul-k8s creates has `tls.crt`.",
        ),
        (
            "prometheus.url",
            json!(""),
            "Where checks send their queries, as in http://prometheus-operated.monitoring.svc:9090.",
        ),
        (
            "prometheus.clusterLabel",
            json!(""),
            "The label that has clusterName, if several clusters share this Prometheus.",
        ),
        ("prometheus.tokenSecret", json!(""), "A Secret whose key `token` is a bearer token."),
        (
            "prometheus.basicAuthSecret",
            json!(""),
            "Instead, a Secret whose key `auth` is USER:PASSWORD.",
        ),
        (
            "prometheus.headers",
            json!({}),
            "More headers, as in `X-Scope-OrgID: $namespace`. They show in the Deployment.",
        ),
        (
            "prometheus.caSecret",
            json!(""),
            "A Secret with the CA that signed Prometheus's certificate.",
        ),
        ("prometheus.caSecretKey", json!("ca.crt"), "The key in that Secret."),
        (
            "prometheus.clientCertSecret",
            json!(""),
            "A Secret with a client certificate in `tls.crt` and its key in `tls.key`.",
        ),
        (
            "metricProviders",
            json!({}),
            "More providers by name, each with `prometheus` or `datadog`, as --metric-providers takes them.",
        ),
        (
            "metricProvidersSecret",
            json!(""),
            "A Secret for the files that they name, mounted at /etc/sluice/providers.",
        ),
        (
            "checks.allow",
            json!([]),
            "The hosts that a check's `url` may name, as HOST or HOST:PORT.",
        ),
        ("checks.jobs", json!(false), "Let checks run Jobs from suspended CronJobs."),
        (
            "checks.secrets",
            json!(false),
            "Let the operator read Secrets, so that hooks can send those that are labelled for it.",
        ),
        (
            "notifications.existingSecret",
            json!(""),
            "A Secret whose key `url` gets the events of all rollouts, signed with its key `secret`.",
        ),
        (
            "callback.allow",
            json!([]),
            "The hosts that callbacks may go to. This chart's release API is added.",
        ),
        (
            "callback.existingSecret",
            json!(""),
            "A Secret whose key `secret` signs callbacks. Without it they carry a ServiceAccount token.",
        ),
        (
            "caSecret",
            json!(""),
            "A Secret with private CAs to trust besides the system's, in the operator and the release API.",
        ),
        ("caSecretKey", json!("ca.crt"), "The key in that Secret."),
        ("serviceAccount.annotations", json!({}), "Annotations of the operator's ServiceAccount."),
        ("commonLabels", json!({}), "Labels of all objects except the CRDs."),
        ("podLabels", json!({}), "Labels of all Pods."),
        ("podAnnotations", json!({}), "Annotations of all Pods."),
        (
            "podSecurityContext",
            json!(pod["securityContext"]),
            "Meets the Pod Security Standard `restricted`.",
        ),
        ("securityContext", json!(container["securityContext"]), "The same, for containers."),
        (
            "resources",
            json!(container["resources"]),
            "No CPU limit: a throttled operator renews its Lease too late.",
        ),
        (
            "priorityClassName",
            json!("system-cluster-critical"),
            "While the operator is down, managed workloads cannot be changed.",
        ),
        ("nodeSelector", json!({}), "For all Pods."),
        ("tolerations", json!([]), "For all Pods."),
        ("affinity", json!({}), "For the operator's Pods."),
        (
            "topologySpreadConstraints",
            json!(pod["topologySpreadConstraints"]),
            "For the operator's Pods.",
        ),
        ("extraArgs", json!([]), "More flags of `sluice operator`."),
        ("extraEnv", json!([]), "More environment variables of the operator."),
        ("extraVolumes", json!([]), "More volumes of the operator."),
        ("extraVolumeMounts", json!([]), "Where to mount them."),
        ("podDisruptionBudget.enabled", json!(true), "Let a drain take one replica at a time."),
        (
            "networkPolicy.enabled",
            json!(false),
            "Close all ports that Sluice does not serve, and limit who may use the others.",
        ),
        (
            "networkPolicy.metricsFrom",
            json!([]),
            "The peers that may scrape metrics; empty allows all.",
        ),
        (
            "networkPolicy.apiFrom",
            json!([]),
            "The peers that may use the release API, besides the operator; empty allows all.",
        ),
        ("serviceMonitor.enabled", json!(false), "Needs the Prometheus Operator."),
        ("serviceMonitor.interval", json!("30s"), "Time between scrapes."),
        ("serviceMonitor.additionalLabels", json!({}), "Labels that your Prometheus selects."),
        ("podMonitor.enabled", json!(false), "An alternative to serviceMonitor."),
        ("podMonitor.interval", json!("30s"), "Time between scrapes."),
        ("podMonitor.additionalLabels", json!({}), "Labels that your Prometheus selects."),
        ("prometheusRule.enabled", json!(false), "Install monitoring/alerts.yaml."),
        ("prometheusRule.additionalLabels", json!({}), "Labels that your Prometheus selects."),
        (
            "dashboard.enabled",
            json!(false),
            "Install monitoring/dashboard.json as a ConfigMap for Grafana's sidecar.",
        ),
        ("api.enabled", json!(false), "Install the release API and page."),
        (
            "api.namespace",
            json!("default"),
            "Where services are launched in this cluster. It must exist.",
        ),
        (
            "api.extraNamespaces",
            json!([]),
            "Namespaces that no stage lists any more, where the release API keeps its permissions.",
        ),
        (
            "api.changeRollouts",
            json!(false),
            "Let the release API patch rollouts and workloads wherever it shows them, for their buttons.",
        ),
        (
            "api.readLogs",
            json!(false),
            "Let the release API read the logs of Pods wherever it shows rollouts.",
        ),
        ("api.replicaCount", json!(1), "More than one needs PostgreSQL."),
        ("api.url", json!(""), "The address that people use, as in https://releases.example.org."),
        (
            "api.tlsSecret",
            json!(""),
            "A Secret with `tls.crt` and `tls.key`. With it the Service has HTTPS on port 443.",
        ),
        (
            "api.callbackUrl",
            json!(""),
            "Where operators reach the API. By default its Service; api.url with tlsSecret or kubeconfigSecret.",
        ),
        (
            "api.settings",
            json!({}),
            "The settings file: stages, clusters and access. `access` is required.",
        ),
        (
            "api.existingSecret",
            json!(""),
            "A Secret for the files that the settings name, mounted at /etc/sluice/secrets.",
        ),
        (
            "api.kubeconfigSecret",
            json!(""),
            "A Secret with one kubeconfig per cluster. Without it the API releases to this cluster.",
        ),
        (
            "api.postgres.existingSecret",
            json!(""),
            "A Secret whose key `url` is a postgres:// URL. Without it the API uses SQLite.",
        ),
        ("api.persistence.size", json!("1Gi"), "Of the SQLite volume, which is kept at uninstall."),
        (
            "api.persistence.storageClass",
            json!(""),
            "Block storage: SQLite is unsafe on a network file system.",
        ),
        ("api.resources", json!(container["resources"]), "Of the release API."),
        ("api.extraArgs", json!([]), "More flags of `sluice server`."),
        ("api.extraEnv", json!([]), "More environment variables of the release API."),
        ("api.extraVolumes", json!([]), "More volumes of the release API."),
        ("api.extraVolumeMounts", json!([]), "Where to mount them."),
        (
            "api.initContainers",
            json!([]),
            "For instance to copy a credential plug-in. They get `securityContext` unless they have one.",
        ),
        ("api.podLabels", json!({}), "More labels of the release API's Pods."),
        (
            "api.serviceAccount.annotations",
            json!({}),
            "Annotations of the release API's ServiceAccount, as for a cloud's workload identity.",
        ),
    ];
    table.map(|(path, default, description)| Setting { path, default, description }).into()
}
