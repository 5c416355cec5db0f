{{- range $name, $port := dict "webhook" 443 "metrics" 8080 }}
---
apiVersion: v1
kind: Service
metadata: {{- include "sluice.metadata" (list $ "operator" (print "sluice-" $name)) | nindent 2 }}
spec:
  selector: {{- include "sluice.selector" "operator" | nindent 4 }}
  ports:
  - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}, protocol: TCP}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "sluice.metadata" (list $ "operator" "sluice") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "sluice.selector" "operator" | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  # The API server and the kubelet are no Pods that a policy could select.
  - ports: [{port: webhook}, {port: health}]
  - ports: [{port: metrics}]
    from: {{ toJson .Values.networkPolicy.metricsFrom }}
{{- end }}
