{{- if .Values.api.enabled }}
{{- $api := .Values.api }}
{{- $postgres := $api.postgres.existingSecret }}
{{- $access := $api.settings.access | default dict }}
{{- $lists := pick $access "tokens" "issuers" }}
{{- if or (not $access) (and $lists (not $access.tokens) (not $access.issuers)) }}
{{- fail "api.settings.access is not set or empty, so nobody could sign in: add tokens or issuers, as in docs/install/helm.md" }}
{{- end }}
{{- if and (gt (int $api.replicaCount) 1) (not $postgres) }}
{{- fail "api.replicaCount is above 1, but SQLite takes one replica: set api.postgres.existingSecret" }}
{{- end }}
{{- if and $api.tlsSecret (hasPrefix "http:" $api.url) }}
{{- fail "api.url starts with http://, but with api.tlsSecret the server speaks only HTTPS: write https://" }}
{{- end }}
{{- $secrets := dict }}
{{- with $api.tlsSecret }}{{ $_ := set $secrets "tls" . }}{{ end }}
{{- with $api.existingSecret }}{{ $_ := set $secrets "secrets" . }}{{ end }}
{{- with $api.kubeconfigSecret }}{{ $_ := set $secrets "clusters" . }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "sluice.metadata" (list $ "api" "sluice-api") | nindent 2 }}
data:
  {{- $operators := dict "serviceAccounts" (list (print .Release.Namespace ":sluice")) }}
  {{- if .Values.callback.existingSecret }}
  {{- $_ := set $secrets "callback" .Values.callback.existingSecret }}
  {{- $_ := set $operators "secretFile" "/etc/sluice/callback/secret" }}
  {{- end }}
  {{- $settings := merge (deepCopy $api.settings) (dict "access" (dict "operators" $operators)) }}
  {{- if not $api.kubeconfigSecret }}
  {{- $cluster := merge ($settings.clusters | default (list dict) | first) (dict "name" .Values.clusterName "namespace" $api.namespace "operatorNamespace" .Release.Namespace) }}
  {{- if or (ne $cluster.name .Values.clusterName) (ne $cluster.namespace $api.namespace) (rest ($settings.clusters | default list)) }}
  {{- fail "api.settings.clusters differs from clusterName or api.namespace: make them agree, or set api.kubeconfigSecret for other clusters" }}
  {{- else if eq $api.namespace .Release.Namespace }}
  {{- fail "api.namespace is Sluice's own namespace, where launched Pods could use its Secrets: choose another" }}
  {{- end }}
  {{- $_ := set $settings "clusters" (list $cluster) }}
  {{- end }}
  {{- $settings = toYaml $settings }}
  settings.yaml: | {{- $settings | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "sluice.metadata" (list $ "api" "sluice-api") | nindent 2 }}
spec:
  replicas: {{ $api.replicaCount }}
  selector:
    matchLabels: {{- include "sluice.selector" "api" | nindent 6 }}
  strategy:
    type: {{ if $postgres }}RollingUpdate{{ else }}Recreate{{ end }}
  template:
    metadata:
      labels: {{- include "sluice.labels" (list $ "api" $api.podLabels .Values.podLabels) | nindent 8 }}
      annotations:
        checksum/settings: {{ sha256sum $settings }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: sluice-api
      {{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
      {{- with $context.runAsGroup }}{{ $_ := merge $context (dict "fsGroup" .) }}{{ end }}
      securityContext: {{- toYaml $context | nindent 8 }}
      {{- include "sluice.pod" . | nindent 6 }}
      volumes:
      - {name: settings, configMap: {name: sluice-api}}
      {{- range $name, $secret := $secrets }}
      - {name: {{ $name }}, secret: {secretName: {{ quote $secret }}}}
      {{- end }}
      {{- with .Values.caSecret }}
      - name: ca
        secret:
          secretName: {{ quote . }}
          items: [{key: {{ $.Values.caSecretKey | default "ca.crt" | quote }}, path: ca.crt}]
      {{- end }}
      {{- if not $postgres }}
      - {name: data, persistentVolumeClaim: {claimName: sluice-api}}
      {{- end }}
      {{- with $api.extraVolumes }}{{ toYaml . | nindent 6 }}{{ end }}
      {{- with $api.initContainers }}
      initContainers:
      {{- range . }}
      {{- $container := set (deepCopy .) "securityContext" (.securityContext | default $.Values.securityContext) }}
      {{- toYaml (list $container) | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
      - name: api
        {{- include "sluice.container" . | nindent 8 }}
        command: [/sluice, server]
        args:
        - --settings=/etc/sluice/settings/settings.yaml
        - --bind-address=:8088
        {{- if $api.tlsSecret }}
        - --tls-cert-file=/etc/sluice/tls/tls.crt
        - --tls-key-file=/etc/sluice/tls/tls.key
        {{- end }}
        {{- if .Values.caSecret }}
        - --ca-file=/etc/sluice/ca/ca.crt
        {{- end }}
        - --metrics-bind-address=:8080
        - --health-probe-bind-address=:8081
        - --url={{ required "api.url is not set: give the address that people use, as in https://releases.example.org" $api.url }}
        - --callback-url={{ include "sluice.callbackUrl" . }}
        {{- $host := include "sluice.apiHost" . }}
        - {{ printf "--allowed-hosts=sluice-api,sluice-api.%s,%s,%s.%s" .Release.Namespace $host $host (.Values.clusterDomain | default "cluster.local") | quote }}
        {{- if $api.kubeconfigSecret }}
        - --kubeconfig-dir=/etc/sluice/clusters
        {{- else }}
        - --in-cluster={{ required "clusterName is not set: give this cluster's name in bedrock.yaml, or set api.kubeconfigSecret" .Values.clusterName }}
        {{- end }}
        {{- with $api.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
        env:
        {{- include "sluice.env" (dict "SLUICE_LOG_LEVEL" .Values.log.level "SLUICE_LOG_FORMAT" .Values.log.format) | trim | nindent 8 }}
        {{- if $postgres }}
        - {name: SLUICE_DATABASE, valueFrom: {secretKeyRef: {name: {{ quote $postgres }}, key: url}}}
        {{- else }}
        - {name: SLUICE_DATABASE, value: /var/lib/sluice/sluice.db}
        - {name: SQLITE_TMPDIR, value: /var/lib/sluice}
        {{- end }}
        {{- with $api.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
        ports:
        - {name: {{ include "sluice.apiScheme" . }}, containerPort: 8088, protocol: TCP}
        - {name: metrics, containerPort: 8080, protocol: TCP}
        - {name: health, containerPort: 8081, protocol: TCP}
        resources: {{- toYaml $api.resources | nindent 10 }}
        volumeMounts:
        {{- range prepend (keys $secrets | sortAlpha) "settings" }}
        - {name: {{ . }}, mountPath: /etc/sluice/{{ . }}, readOnly: true}
        {{- end }}
        {{- if .Values.caSecret }}
        - {name: ca, mountPath: /etc/sluice/ca, readOnly: true}
        {{- end }}
        {{- if not $postgres }}
        - {name: data, mountPath: /var/lib/sluice}
        {{- end }}
        {{- with $api.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
