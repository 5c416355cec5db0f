{{- if .Values.api.enabled }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "sluice.metadata" (list $ "api" "sluice-api") | nindent 2 }}
  {{- with (.Values.api.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- if not .Values.api.kubeconfigSecret }}
{{- $named := .Values.api.extraNamespaces | default list }}
{{- range (.Values.api.settings).stages }}
{{- $named = concat $named (.namespaces | default list) }}
{{- end }}
{{- if has .Release.Namespace (toStrings $named) }}
{{- fail "api.settings.stages or api.extraNamespaces lists Sluice's own namespace, where launched Pods could use its Secrets: remove it" }}
{{- end }}
{{- range $namespace := prepend $named .Values.api.namespace | toStrings | uniq }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sluice-api
  namespace: {{ quote $namespace }}
  labels: {{- include "sluice.labels" (list $ "api") | nindent 4 }}
rules:
- {apiGroups: [bedrock.operator.slack.com], resources: [statefulsetrollouts], verbs: [get, list, watch, create, patch]}
- {apiGroups: [rollouts.kruise.io], resources: [rollouts], verbs: [get, list, watch, create, patch]}
- {apiGroups: [rollouts.kruise.io], resources: [rollouts/status], verbs: [patch]}
- {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, patch]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, patch]}
- {apiGroups: [sluice.dev], resources: [rolloutchecks], verbs: [get, create, patch, delete]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list, watch]}
- {apiGroups: [apps], resources: [controllerrevisions, replicasets], verbs: [get]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sluice-api
  namespace: {{ quote $namespace }}
  labels: {{- include "sluice.labels" (list $ "api") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: sluice-api}
subjects:
- {kind: ServiceAccount, name: sluice-api, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "sluice.metadata" (list $ "api" "sluice-api-lease") | nindent 2 }}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [sluice], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "sluice.metadata" (list $ "api" "sluice-api-lease") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: sluice-api-lease}
subjects:
- {kind: ServiceAccount, name: sluice-api, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-api
  labels: {{- include "sluice.labels" (list $ "api") | nindent 4 }}
rules:
- {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sluice-api
  labels: {{- include "sluice.labels" (list $ "api") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sluice-api}
subjects:
- {kind: ServiceAccount, name: sluice-api, namespace: {{ quote .Release.Namespace }}}
{{- end }}
{{- end }}
