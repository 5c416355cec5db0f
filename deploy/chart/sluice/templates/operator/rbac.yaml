{{- $generated := .Files.Get "generated/operator.yaml" | fromYaml }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "sluice.metadata" (list $ "operator" "sluice") | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice
  labels: {{- include "sluice.labels" (list $ "operator") | nindent 4 }}
rules: {{- toYaml $generated.clusterRules | nindent 0 }}
{{- with .Values.trafficRouting }}
{{- if or .enabled .istio .customKinds }}
{{- toYaml $generated.trafficRules | nindent 0 }}
{{- end }}
{{- if .istio }}
{{- toYaml $generated.istioRules | nindent 0 }}
{{- end }}
{{- range .customKinds }}
- apiGroups: [{{ quote .apiGroup }}]
  resources: [{{ quote .resource }}]
  verbs: {{ toJson $generated.customVerbs }}
{{- end }}
{{- end }}
{{- with .Values.checks }}
{{- if .jobs }}
{{- toYaml $generated.jobRules | nindent 0 }}
{{- end }}
{{- if .secrets }}
{{- toYaml $generated.secretRules | nindent 0 }}
{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sluice
  labels: {{- include "sluice.labels" (list $ "operator") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sluice}
subjects:
- {kind: ServiceAccount, name: sluice, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "sluice.metadata" (list $ "operator" "sluice-own") | nindent 2 }}
rules: {{- toYaml $generated.ownRules | nindent 0 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "sluice.metadata" (list $ "operator" "sluice-own") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: sluice-own}
subjects:
- {kind: ServiceAccount, name: sluice, namespace: {{ quote .Release.Namespace }}}
