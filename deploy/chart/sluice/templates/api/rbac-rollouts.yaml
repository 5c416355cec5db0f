{{- if and .Values.api.enabled (not .Values.api.kubeconfigSecret) }}
{{- $watched := (.Values.api.settings).watchNamespaces | default list }}
{{- range (.Values.api.settings).clusters }}
{{- $watched = concat $watched (.watchNamespaces | default list) }}
{{- end }}
{{- if and .Values.api.changeRollouts (has .Release.Namespace (toStrings $watched)) }}
{{- fail "api.settings.watchNamespaces lists Sluice's own namespace, where api.changeRollouts would let the server change the operator: remove it" }}
{{- end }}
{{- $named := concat $watched (.Values.api.extraNamespaces | default list) }}
{{- range (.Values.api.settings).stages }}
{{- $named = concat $named (.namespaces | default list) }}
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-api-rollouts
  labels: {{- include "sluice.labels" (list $ "api") | nindent 4 }}
rules:
- {apiGroups: [bedrock.operator.slack.com], resources: [statefulsetrollouts], verbs: [get, list, watch]}
- {apiGroups: [rollouts.kruise.io], resources: [rollouts], verbs: [get, list, watch]}
- {apiGroups: [rollouts.kruise.io], resources: [batchreleases], verbs: [get]}
- {apiGroups: [sluice.dev], resources: [rolloutchecks], verbs: [get]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, list, watch]}
- {apiGroups: [apps.kruise.io], resources: [clonesets, statefulsets, daemonsets], verbs: [get, list, watch]}
- {apiGroups: [apps], resources: [controllerrevisions, replicasets], verbs: [get, list]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
- {apiGroups: [""], resources: [events], verbs: [list]}
{{- if .Values.api.readLogs }}
- {apiGroups: [""], resources: [pods/log], verbs: [get]}
{{- end }}
{{- if .Values.api.changeRollouts }}
- {apiGroups: [bedrock.operator.slack.com], resources: [statefulsetrollouts], verbs: [patch]}
- {apiGroups: [rollouts.kruise.io], resources: [rollouts, rollouts/status], verbs: [patch]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [patch]}
- {apiGroups: [apps.kruise.io], resources: [clonesets, statefulsets, daemonsets], verbs: [patch]}
{{- /* The rest is for a rollback while the operator is down. */}}
- {apiGroups: [apps], resources: [deployments], verbs: [delete]}
- {apiGroups: [apps], resources: [replicasets], verbs: [patch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [get, list, patch]}
{{- with .Values.trafficRouting }}
{{- if or .enabled .istio .customKinds }}
- {apiGroups: [""], resources: [services], verbs: [get, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, delete]}
- {apiGroups: [gateway.networking.k8s.io], resources: [httproutes, grpcroutes], verbs: [get, patch]}
- {apiGroups: [rollouts.kruise.io], resources: [trafficroutings], verbs: [get, patch]}
- {apiGroups: [rollouts.kruise.io], resources: [trafficroutings/status], verbs: [patch]}
{{- end }}
{{- if .istio }}
- {apiGroups: [networking.istio.io], resources: [virtualservices], verbs: [get, list, patch]}
- {apiGroups: [networking.istio.io], resources: [destinationrules], verbs: [get, list, patch, delete]}
{{- end }}
{{- range .customKinds }}
- apiGroups: [{{ quote .apiGroup }}]
  resources: [{{ quote .resource }}]
  verbs: [get, patch]
{{- end }}
{{- end }}
{{- end }}
{{- range $namespace := prepend $named .Values.api.namespace | toStrings | uniq }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ eq $namespace "*" | ternary "ClusterRoleBinding" "RoleBinding" }}
metadata:
  name: sluice-api-rollouts
  {{- if ne $namespace "*" }}
  namespace: {{ quote $namespace }}
  {{- end }}
  labels: {{- include "sluice.labels" (list $ "api") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sluice-api-rollouts}
subjects:
- {kind: ServiceAccount, name: sluice-api, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
