# A StatefulSet, released in three steps. See docs/guides/steps.md and docs/workloads/statefulset.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  labels:
    app: db
spec:
  replicas: 10
  serviceName: db
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: db
  template:
    metadata:
      labels:
        app: db
    spec:
      containers:
      - name: db
        image: registry.example.com/db:v1
---
# Sluice evicts as many Pods at a time as this budget allows.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: db
spec:
  maxUnavailable: 30%
  selector:
    matchLabels:
      app: db
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: db
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: db
  strategy:
    canary:
      enableExtraWorkloadForCanary: false
      # A step without a duration waits for approval: sluice approve rollout/db
      steps:
      - replicas: 1
        pause: {}
      - replicas: 50%
        pause: {}
      - replicas: 100%
