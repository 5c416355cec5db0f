# Made by `cargo xtask generate`; do not edit.

image:
  # No image is published: build one with `cargo xtask image`.
  repository: sluice
  # Defaults to the chart's appVersion.
  tag: ""
  # Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# Secrets for pulling the image, as `- name: NAME`.
imagePullSecrets: []

# The name of the operator's Deployment. Other names are fixed: a cluster has one Sluice.
fullnameOverride: ""

# One replica leads; all answer the webhook.
replicaCount: 2

rollout:
  # As in AdvancedDeployment=true,MinReadySecondsStrategy=true.
  featureGates: ""

trafficRouting:
  # Let the operator change Services, Ingresses, HTTPRoutes and GRPCRoutes, for trafficRoutings.
  enabled: false
  # Let it change those, and Istio's VirtualServices and DestinationRules.
  istio: false
  # Let it change those, and these kinds by scripts, as `- {apiGroup: GROUP, resource: PLURAL}`.
  customKinds: []

# This cluster's name in Slack, callbacks, checks and bedrock.yaml.
clusterName: ""

# The cluster's DNS domain, for the full name of the release API's Service.
clusterDomain: cluster.local

log:
  # error, warn, info, debug or trace.
  level: info
  # text or json.
  format: text

webhook:
  # Use 10250 on private GKE clusters, whose firewall blocks other ports.
  port: 9443

crds:
  # Install and upgrade the CRDs.
  enabled: true
  # Keep the CRDs at uninstall. Deleting them deletes every rollout.
  keep: true

slack:
  # A Secret whose key `token` is the bot token. Turns Slack on.
  existingSecret: ""
  # This cluster's share of the Slack app's 50 edits a minute.
  editsPerMinute: 50

consul:
  # As in https://consul.example.org:8501. Turns Consul on.
  address: ""
  # A Secret whose key `token` is the ACL token.
  existingSecret: ""
  # A Secret with the CA that signed Consul's certificate.
  caSecret: ""
  # The key in that Secret. The one that consul-k8s creates has `tls.crt`.
  caSecretKey: ca.crt

prometheus:
  # Where checks send their queries, as in http://prometheus-operated.monitoring.svc:9090.
  url: ""
  # The label that has clusterName, if several clusters share this Prometheus.
  clusterLabel: ""
  # A Secret whose key `token` is a bearer token.
  tokenSecret: ""
  # Instead, a Secret whose key `auth` is USER:PASSWORD.
  basicAuthSecret: ""
  # More headers, as in `X-Scope-OrgID: $namespace`. They show in the Deployment.
  headers: {}
  # A Secret with the CA that signed Prometheus's certificate.
  caSecret: ""
  # The key in that Secret.
  caSecretKey: ca.crt
  # A Secret with a client certificate in `tls.crt` and its key in `tls.key`.
  clientCertSecret: ""

# More providers by name, each with `prometheus` or `datadog`, as --metric-providers takes them.
metricProviders: {}

# A Secret for the files that they name, mounted at /etc/sluice/providers.
metricProvidersSecret: ""

checks:
  # The hosts that a check's `url` may name, as HOST or HOST:PORT.
  allow: []
  # Let checks run Jobs from suspended CronJobs.
  jobs: false
  # Let the operator read Secrets, so that hooks can send those that are labelled for it.
  secrets: false

notifications:
  # A Secret whose key `url` gets the events of all rollouts, signed with its key `secret`.
  existingSecret: ""

callback:
  # The hosts that callbacks may go to. This chart's release API is added.
  allow: []
  # A Secret whose key `secret` signs callbacks. Without it they carry a ServiceAccount token.
  existingSecret: ""

# A Secret with private CAs to trust besides the system's, in the operator and the release API.
caSecret: ""

# The key in that Secret.
caSecretKey: ca.crt

serviceAccount:
  # Annotations of the operator's ServiceAccount.
  annotations: {}

# Labels of all objects except the CRDs.
commonLabels: {}

# Labels of all Pods.
podLabels: {}

# Annotations of all Pods.
podAnnotations: {}

# Meets the Pod Security Standard `restricted`.
podSecurityContext:
  runAsGroup: 65532
  runAsNonRoot: true
  runAsUser: 65532
  seccompProfile:
    type: RuntimeDefault

# The same, for containers.
securityContext:
  allowPrivilegeEscalation: false
  capabilities:
    drop:
    - ALL
  readOnlyRootFilesystem: true

# No CPU limit: a throttled operator renews its Lease too late.
resources:
  limits:
    memory: 512Mi
  requests:
    cpu: 50m
    memory: 64Mi

# While the operator is down, managed workloads cannot be changed.
priorityClassName: system-cluster-critical

# For all Pods.
nodeSelector: {}

# For all Pods.
tolerations: []

# For the operator's Pods.
affinity: {}

# For the operator's Pods.
topologySpreadConstraints:
- labelSelector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/name: sluice
  maxSkew: 1
  topologyKey: kubernetes.io/hostname
  whenUnsatisfiable: ScheduleAnyway

# More flags of `sluice operator`.
extraArgs: []

# More environment variables of the operator.
extraEnv: []

# More volumes of the operator.
extraVolumes: []

# Where to mount them.
extraVolumeMounts: []

podDisruptionBudget:
  # Let a drain take one replica at a time.
  enabled: true

networkPolicy:
  # Close all ports that Sluice does not serve, and limit who may use the others.
  enabled: false
  # The peers that may scrape metrics; empty allows all.
  metricsFrom: []
  # The peers that may use the release API, besides the operator; empty allows all.
  apiFrom: []

serviceMonitor:
  # Needs the Prometheus Operator.
  enabled: false
  # Time between scrapes.
  interval: 30s
  # Labels that your Prometheus selects.
  additionalLabels: {}

podMonitor:
  # An alternative to serviceMonitor.
  enabled: false
  # Time between scrapes.
  interval: 30s
  # Labels that your Prometheus selects.
  additionalLabels: {}

prometheusRule:
  # Install monitoring/alerts.yaml.
  enabled: false
  # Labels that your Prometheus selects.
  additionalLabels: {}

dashboard:
  # Install monitoring/dashboard.json as a ConfigMap for Grafana's sidecar.
  enabled: false

api:
  # Install the release API and page.
  enabled: false
  # Where services are launched in this cluster. It must exist.
  namespace: default
  # Namespaces that no stage lists any more, where the release API keeps its permissions.
  extraNamespaces: []
  # Let the release API patch rollouts and workloads wherever it shows them, for their buttons.
  changeRollouts: false
  # Let the release API read the logs of Pods wherever it shows rollouts.
  readLogs: false
  # More than one needs PostgreSQL.
  replicaCount: 1
  # The address that people use, as in https://releases.example.org.
  url: ""
  # A Secret with `tls.crt` and `tls.key`. With it the Service has HTTPS on port 443.
  tlsSecret: ""
  # Where operators reach the API. By default its Service; api.url with tlsSecret or kubeconfigSecret.
  callbackUrl: ""
  # The settings file: stages, clusters and access. `access` is required.
  settings: {}
  # A Secret for the files that the settings name, mounted at /etc/sluice/secrets.
  existingSecret: ""
  # A Secret with one kubeconfig per cluster. Without it the API releases to this cluster.
  kubeconfigSecret: ""
  postgres:
    # A Secret whose key `url` is a postgres:// URL. Without it the API uses SQLite.
    existingSecret: ""
  persistence:
    # Of the SQLite volume, which is kept at uninstall.
    size: 1Gi
    # Block storage: SQLite is unsafe on a network file system.
    storageClass: ""
  # Of the release API.
  resources:
    limits:
      memory: 512Mi
    requests:
      cpu: 50m
      memory: 64Mi
  # More flags of `sluice server`.
  extraArgs: []
  # More environment variables of the release API.
  extraEnv: []
  # More volumes of the release API.
  extraVolumes: []
  # Where to mount them.
  extraVolumeMounts: []
  # For instance to copy a credential plug-in. They get `securityContext` unless they have one.
  initContainers: []
  # More labels of the release API's Pods.
  podLabels: {}
  serviceAccount:
    # Annotations of the release API's ServiceAccount, as for a cloud's workload identity.
    annotations: {}
