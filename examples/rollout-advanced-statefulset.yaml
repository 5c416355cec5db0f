# A Kruise Advanced StatefulSet, released in three steps. See docs/guides/steps.md and docs/workloads/kruise.md.
apiVersion: apps.kruise.io/v1beta1
kind: StatefulSet
metadata:
  name: store
  labels:
    app: store
spec:
  replicas: 10
  serviceName: store
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: store
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 2
      podUpdatePolicy: InPlaceIfPossible
  template:
    metadata:
      labels:
        app: store
    spec:
      containers:
      - name: store
        image: registry.example.com/store:v1
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: store
spec:
  workloadRef:
    apiVersion: apps.kruise.io/v1beta1
    kind: StatefulSet
    name: store
  strategy:
    canary:
      enableExtraWorkloadForCanary: false
      # A step without a duration waits for approval: sluice approve rollout/store
      steps:
      - replicas: 1
        pause: {}
      - replicas: 50%
        pause: {}
      - replicas: 100%
