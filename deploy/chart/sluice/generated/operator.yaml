# Made by `cargo xtask generate`; do not edit.
clusterRules:
- apiGroups:
  - bedrock.operator.slack.com
  resources:
  - statefulsetrollouts
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - bedrock.operator.slack.com
  resources:
  - statefulsetrollouts/status
  verbs:
  - update
- apiGroups:
  - rollouts.kruise.io
  resources:
  - rollouts
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - rollouts.kruise.io
  resources:
  - rollouts/status
  verbs:
  - update
- apiGroups:
  - rollouts.kruise.io
  resources:
  - rollouts/finalizers
  verbs:
  - update
- apiGroups:
  - rollouts.kruise.io
  resources:
  - batchreleases
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - rollouts.kruise.io
  resources:
  - batchreleases/status
  verbs:
  - update
- apiGroups:
  - rollouts.kruise.io
  resources:
  - batchreleases/finalizers
  verbs:
  - update
- apiGroups:
  - rollouts.kruise.io
  resources:
  - rollouthistories
  verbs:
  - get
  - create
- apiGroups:
  - rollouts.kruise.io
  resources:
  - rollouthistories/status
  verbs:
  - patch
- apiGroups:
  - rollouts.kruise.io
  resources:
  - trafficroutings
  verbs:
  - list
  - watch
  - patch
- apiGroups:
  - rollouts.kruise.io
  resources:
  - trafficroutings/status
  verbs:
  - update
- apiGroups:
  - sluice.dev
  resources:
  - rolloutchecks
  verbs:
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - deployments
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - apps
  resources:
  - deployments/finalizers
  verbs:
  - update
- apiGroups:
  - apps
  resources:
  - replicasets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - daemonsets
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - apps
  resources:
  - controllerrevisions
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps.kruise.io
  resources:
  - clonesets
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - apps.kruise.io
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - apps.kruise.io
  resources:
  - daemonsets
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - apps
  resources:
  - statefulsets/status
  verbs:
  - patch
- apiGroups:
  - apps.kruise.io
  resources:
  - clonesets/status
  verbs:
  - patch
- apiGroups:
  - apps.kruise.io
  resources:
  - statefulsets/status
  verbs:
  - patch
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - list
  - watch
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - autoscaling
  resources:
  - horizontalpodautoscalers
  verbs:
  - get
  - list
  - patch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - list
  - watch
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - 71ddec2c.kruise.io
  resources:
  - leases
  verbs:
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - sluice
  resources:
  - validatingwebhookconfigurations
  verbs:
  - create
  - list
  - patch
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - sluice
  resources:
  - mutatingwebhookconfigurations
  verbs:
  - create
  - list
  - patch
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - rollouts.rollouts.kruise.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - patch
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - batchreleases.rollouts.kruise.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - patch
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - rolloutchecks.sluice.dev
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - trafficroutings.rollouts.kruise.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - clonesets.apps.kruise.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - statefulsets.apps.kruise.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - daemonsets.apps.kruise.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - rbac.authorization.k8s.io
  resourceNames:
  - sluice
  resources:
  - clusterroles
  verbs:
  - get
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - sluice
  resources:
  - validatingwebhookconfigurations
  verbs:
  - delete
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - sluice
  resources:
  - mutatingwebhookconfigurations
  verbs:
  - delete
customVerbs:
- get
- list
- watch
- patch
gates:
- AdvancedDeployment
- KeepWorkloadPausedOnRolloutDeletion
- MinReadySecondsStrategy
- RolloutHistory
- AppendPodSelector
- AllAlpha
- AllBeta
istioRules:
- apiGroups:
  - networking.istio.io
  resources:
  - virtualservices
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - networking.istio.io
  resources:
  - destinationrules
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - virtualservices.networking.istio.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - destinationrules.networking.istio.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
jobRules:
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - get
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - create
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - services
  verbs:
  - list
ownRules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - sluice
  resources:
  - leases
  verbs:
  - get
  - update
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
- apiGroups:
  - ""
  resourceNames:
  - sluice-webhook-authority
  resources:
  - secrets
  verbs:
  - get
  - update
secretRules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
trafficRules:
- apiGroups:
  - ""
  resources:
  - services
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - networking.k8s.io
  resources:
  - ingresses
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - httproutes
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - grpcroutes
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - backendtlspolicies
  verbs:
  - list
  - watch
- apiGroups:
  - rollouts.kruise.io
  resources:
  - trafficroutings/finalizers
  verbs:
  - update
- apiGroups:
  - networking.k8s.io
  resources:
  - ingressclasses
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - kruise-rollout-configuration
  resources:
  - configmaps
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - httproutes.gateway.networking.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - grpcroutes.gateway.networking.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - backendtlspolicies.gateway.networking.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
