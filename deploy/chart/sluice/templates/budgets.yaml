{{- range $component, $name := dict "operator" "sluice" "api" "sluice-api" }}
{{- if and $.Values.podDisruptionBudget.enabled (or (eq $component "operator") $.Values.api.enabled) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "sluice.metadata" (list $ $component $name) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "sluice.selector" $component | nindent 6 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
{{- end }}
{{- end }}
