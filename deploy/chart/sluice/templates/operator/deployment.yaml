{{- $allow := .Values.callback.allow | default list }}
{{- if .Values.api.enabled }}
{{- $allow = append $allow (include "sluice.callbackUrl" . | urlParse).host }}
{{- end }}
{{- /* With --reuse-values, the values that an older chart lacked are missing. */}}
{{- $prometheus := .Values.prometheus | default dict }}
{{- if and $prometheus.tokenSecret $prometheus.basicAuthSecret }}
{{- fail "set only one of prometheus.tokenSecret and prometheus.basicAuthSecret" }}
{{- end }}
{{- $notifications := (.Values.notifications | default dict).existingSecret }}
{{- $headers := list }}
{{- range $name, $value := $prometheus.headers }}
{{- /* Helm reads numbers as floats, and would print a tenant's long ID with an exponent. */}}
{{- $headers = append $headers (print $name "=" (kindIs "string" $value | ternary $value (toJson $value))) }}
{{- end }}
{{- $env := dict
  "SLUICE_WEBHOOK_BIND_ADDRESS" (print ":" .Values.webhook.port)
  "SLUICE_WEBHOOK_OWNER" "sluice"
  "SLUICE_LOG_LEVEL" .Values.log.level
  "SLUICE_LOG_FORMAT" .Values.log.format
  "SLUICE_CLUSTER_NAME" .Values.clusterName
  "SLUICE_SLACK_EDITS_PER_MINUTE" (and .Values.slack.existingSecret .Values.slack.editsPerMinute)
  "SLUICE_CONSUL_HTTP_ADDR" .Values.consul.address
  "SLUICE_PROMETHEUS_URL" $prometheus.url
  "SLUICE_PROMETHEUS_CLUSTER_LABEL" $prometheus.clusterLabel
  "SLUICE_PROMETHEUS_HEADER" (join "\n" $headers)
  "SLUICE_CHECK_ALLOW" (join "," (.Values.checks | default dict).allow)
  "SLUICE_BAPI_ALLOW" (join "," $allow)
}}
{{- /* Secrets are files, so that the operator sees them change. */}}
{{- $files := list }}
{{- range list
  (dict "secret" .Values.slack.existingSecret "key" "token" "path" "slack-token" "env" "SLUICE_SLACK_TOKEN_FILE")
  (dict "secret" .Values.consul.existingSecret "key" "token" "path" "consul-token" "env" "SLUICE_CONSUL_TOKEN_FILE")
  (dict "secret" .Values.consul.caSecret "key" (.Values.consul.caSecretKey | default "ca.crt") "path" "consul-ca.crt" "env" "SLUICE_CONSUL_CA_FILE")
  (dict "secret" $prometheus.tokenSecret "key" "token" "path" "prometheus-token" "env" "SLUICE_PROMETHEUS_TOKEN_FILE")
  (dict "secret" $prometheus.basicAuthSecret "key" "auth" "path" "prometheus-auth" "env" "SLUICE_PROMETHEUS_BASIC_AUTH_FILE")
  (dict "secret" $prometheus.caSecret "key" ($prometheus.caSecretKey | default "ca.crt") "path" "prometheus-ca.crt" "env" "SLUICE_PROMETHEUS_CA_FILE")
  (dict "secret" $prometheus.clientCertSecret "key" "tls.crt" "path" "prometheus-client.crt" "env" "SLUICE_PROMETHEUS_CLIENT_CERT")
  (dict "secret" $prometheus.clientCertSecret "key" "tls.key" "path" "prometheus-client.key" "env" "SLUICE_PROMETHEUS_CLIENT_KEY")
  (dict "secret" .Values.caSecret "key" (.Values.caSecretKey | default "ca.crt") "path" "ca.crt" "env" "SLUICE_CA_FILE")
  (dict "secret" .Values.callback.existingSecret "key" "secret" "path" "callback-secret" "env" "SLUICE_BEDROCK_SECRET_FILE")
  (dict "secret" $notifications "key" "secret" "path" "notify-secret" "env" "SLUICE_NOTIFY_SECRET_FILE")
}}
{{- if .secret }}
{{- $files = append $files (dict "secret" (dict "name" .secret "items" (list (pick . "key" "path")))) }}
{{- $_ := set $env .env (print "/etc/sluice/secrets/" .path) }}
{{- end }}
{{- end }}
{{- if and $allow (not .Values.callback.existingSecret) }}
{{- $files = append $files (dict "serviceAccountToken" (dict "audience" "sluice-api" "path" "callback-token")) }}
{{- $_ := set $env "SLUICE_BEDROCK_TOKEN_FILE" "/etc/sluice/secrets/callback-token" }}
{{- end }}
{{- $volumes := .Values.extraVolumes | default list }}
{{- $mounts := .Values.extraVolumeMounts | default list }}
{{- if $files }}
{{- $volumes = append $volumes (dict "name" "secrets" "projected" (dict "sources" $files)) }}
{{- $mounts = append $mounts (dict "name" "secrets" "mountPath" "/etc/sluice/secrets" "readOnly" true) }}
{{- end }}
{{- $annotations := .Values.podAnnotations | default dict }}
{{- with .Values.metricProviders }}
{{- /* The file comes from the Pod itself, so a change restarts the operator, which reads it once. */}}
{{- $annotations = merge (dict "sluice.dev/metric-providers" (toJson .)) $annotations }}
{{- $item := dict "path" "providers.yaml" "fieldRef" (dict "fieldPath" "metadata.annotations['sluice.dev/metric-providers']") }}
{{- $volumes = append $volumes (dict "name" "settings" "downwardAPI" (dict "items" (list $item))) }}
{{- $mounts = append $mounts (dict "name" "settings" "mountPath" "/etc/sluice/settings" "readOnly" true) }}
{{- $_ := set $env "SLUICE_METRIC_PROVIDERS" "/etc/sluice/settings/providers.yaml" }}
{{- end }}
{{- with .Values.metricProvidersSecret }}
{{- $volumes = append $volumes (dict "name" "providers" "secret" (dict "secretName" .)) }}
{{- $mounts = append $mounts (dict "name" "providers" "mountPath" "/etc/sluice/providers" "readOnly" true) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "sluice.metadata" (list $ "operator" (include "sluice.fullname" .)) | nindent 2 }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels: {{- include "sluice.selector" "operator" | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels: {{- include "sluice.labels" (list $ "operator" .Values.podLabels) | nindent 8 }}
      {{- with $annotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: sluice
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- include "sluice.pod" . | nindent 6 }}
      {{- range $field, $value := pick .Values "priorityClassName" "affinity" "topologySpreadConstraints" }}
      {{- with $value }}
      {{ $field }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- with $volumes }}
      volumes: {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
      - name: operator
        {{- include "sluice.container" . | nindent 8 }}
        command: [/sluice, operator]
        # Guides for OpenKruise Rollouts replace one of these five by its index. So the gates are at
        # index 1, the others repeat defaults, and all settings come from the environment.
        args:
        - --leader-elect
        - --feature-gates={{ include "sluice.featureGates" . }}
        - --health-probe-bind-address=:8081
        - --metrics-bind-address=:8080
        - --shutdown-timeout=20s
        {{- with .Values.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
        env:
        {{- include "sluice.env" $env | trim | nindent 8 }}
        {{- with $notifications }}
        - name: SLUICE_NOTIFY_URL
          valueFrom:
            secretKeyRef: {name: {{ quote . }}, key: url}
        {{- end }}
        {{- with .Values.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
        ports:
        - {name: metrics, containerPort: 8080, protocol: TCP}
        - {name: health, containerPort: 8081, protocol: TCP}
        - {name: webhook, containerPort: {{ .Values.webhook.port }}, protocol: TCP}
        resources: {{- toYaml .Values.resources | nindent 10 }}
        {{- with $mounts }}
        volumeMounts: {{- toYaml . | nindent 8 }}
        {{- end }}
