# Blue-green without a proxy: testers call the new Pods through a second Service, and one step switches.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 4
  selector:
    matchLabels:
      app: billing
  template:
    metadata:
      labels:
        app: billing
    spec:
      containers:
      - name: billing
        image: registry.example.com/billing:v1
---
apiVersion: v1
kind: Service
metadata:
  name: billing
spec:
  selector:
    app: billing
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: v1
kind: Service
metadata:
  name: billing-preview
spec:
  selector:
    app: billing
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: billing
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: billing
  strategy:
    blueGreen:
      trafficRoutings:
      - service: billing
        previewService: billing-preview
      steps:
      - replicas: 100%
        traffic: 0%
      # For ten minutes, the old Pods stay for a rollback.
      - replicas: 100%
        traffic: 100%
        pause:
          duration: 600
