{{- if and (hasPrefix "system-" (.Values.priorityClassName | default "")) (contains "gke" .Capabilities.KubeVersion.Version) }}
# GKE admits critical Pods outside kube-system only where a quota covers them.
apiVersion: v1
kind: ResourceQuota
metadata: {{- include "sluice.metadata" (list $ "operator" "sluice-critical-pods") | nindent 2 }}
spec:
  hard: {pods: 1G}
  scopeSelector:
    matchExpressions:
    - {scopeName: PriorityClass, operator: In, values: [{{ .Values.priorityClassName }}]}
{{- end }}
