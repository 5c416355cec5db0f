{{- /* Templates rather than crds/, which Helm never upgrades. */}}
{{- if .Values.crds.enabled }}
{{- range (.Files.Get "generated/crds.yaml" | fromYaml).items }}
{{- if $.Values.crds.keep }}
{{- $_ := merge .metadata (dict "annotations" (dict "helm.sh/resource-policy" "keep")) }}
{{- end }}
{{- with .spec.conversion }}
{{- $_ := set .webhook.clientConfig.service "namespace" $.Release.Namespace }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
