# A Kruise Advanced DaemonSet, released in three steps. See docs/guides/steps.md and docs/workloads/kruise.md.
apiVersion: apps.kruise.io/v1alpha1
kind: DaemonSet
metadata:
  name: probe
  labels:
    app: probe
spec:
  selector:
    matchLabels:
      app: probe
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      rollingUpdateType: Standard
      maxUnavailable: 1
  template:
    metadata:
      labels:
        app: probe
    spec:
      containers:
      - name: probe
        image: registry.example.com/probe:v1
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: probe
spec:
  workloadRef:
    apiVersion: apps.kruise.io/v1alpha1
    kind: DaemonSet
    name: probe
  strategy:
    canary:
      enableExtraWorkloadForCanary: false
      # A step without a duration waits for approval: sluice approve rollout/probe
      steps:
      - replicas: 1
        pause: {}
      - replicas: 50%
        pause: {}
      - replicas: 100%
