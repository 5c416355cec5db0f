# A DaemonSet, released in three steps. See docs/guides/steps.md and docs/workloads/daemonset.md.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  labels:
    app: agent
spec:
  selector:
    matchLabels:
      app: agent
  template:
    metadata:
      labels:
        app: agent
    spec:
      containers:
      - name: agent
        image: registry.example.com/agent:v1
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: agent
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: DaemonSet
    name: agent
  strategy:
    canary:
      enableExtraWorkloadForCanary: false
      # A step without a duration waits for approval: sluice approve rollout/agent
      steps:
      - replicas: 1
        pause: {}
      - replicas: 50%
        pause: {}
      - replicas: 100%
