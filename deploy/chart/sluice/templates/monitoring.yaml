{{- if and .Values.serviceMonitor.enabled .Values.podMonitor.enabled }}
{{- fail "serviceMonitor and podMonitor are both enabled, which would count everything twice: choose one" }}
{{- end }}
{{- range $monitor, $endpoints := dict "serviceMonitor" "endpoints" "podMonitor" "podMetricsEndpoints" }}
{{- $values := get $.Values $monitor }}
{{- if $values.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: {{ title $monitor }}
metadata: {{- include "sluice.metadata" (list $ "monitoring" "sluice" $values.additionalLabels) | nindent 2 }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: sluice}
  {{ $endpoints }}:
  - {port: metrics, interval: {{ quote $values.interval }}}
{{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "sluice.metadata" (list $ "monitoring" "sluice" .Values.prometheusRule.additionalLabels) | nindent 2 }}
spec: {{- .Files.Get "monitoring/alerts.yaml" | nindent 2 }}
{{- end }}
{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "sluice.metadata" (list $ "monitoring" "sluice-dashboard" (dict "grafana_dashboard" "1")) | nindent 2 }}
data:
  sluice.json: | {{- .Files.Get "monitoring/dashboard.json" | nindent 4 }}
{{- end }}
