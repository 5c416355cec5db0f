# A Deployment, released in three steps. See docs/guides/steps.md and docs/workloads/deployment.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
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
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: web
  strategy:
    canary:
      enableExtraWorkloadForCanary: false
      # A step without a duration waits for approval: sluice approve rollout/web
      steps:
      - replicas: 1
        pause: {}
      - replicas: 50%
        pause: {}
      - replicas: 100%
