# What `sluice demo checks` releases: ten Pods, first two, then all, as soon as the checks pass.
apiVersion: sluice.dev/v1alpha1
kind: RolloutCheck
metadata:
  name: web
  namespace: default
spec:
  # Short for the demo: the defaults are ten minutes and one.
  durationSeconds: 20
  warmUpSeconds: 2
  checks:
  - name: errors
    query: max by (pod) (pod:request_errors:ratio{$pods})
    max: 0.01
  - name: latency
    query: max by (pod) (pod:request_seconds:p90{$pods})
  - name: cpu
    query: max by (pod) (pod:cpu_cores:used{$pods})
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: default
  labels:
    app: web
spec:
  replicas: 10
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
      - name: web
        image: registry.example.com/web:v1
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: web
  namespace: default
  annotations:
    sluice.dev/check: web
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: web
  onFailure: RollBack
  strategy:
    canary:
      steps:
      - replicas: 2
        pause: {duration: 0}
      - replicas: 100%
