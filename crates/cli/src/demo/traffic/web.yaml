# What `sluice demo traffic` releases: ten Pods behind an HTTPRoute. One new Pod gets 5 % of the requests.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: default
spec:
  replicas: 10
  selector:
    matchLabels:
      app: web
  strategy:
    rollingUpdate:
      maxSurge: 50%
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
      - name: web
        image: registry.example.com/web:v1
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: default
spec:
  selector:
    app: web
  ports:
  - port: 80
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  namespace: default
spec:
  rules:
  - backendRefs:
    - name: web
      port: 80
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: web
  namespace: default
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: web
  strategy:
    canary:
      trafficRoutings:
      - service: web
        gracePeriodSeconds: 1
        gateway:
          httpRouteName: web
      steps:
      - replicas: 1
        traffic: 5%
        pause: {}
      - replicas: 50%
        traffic: 50%
        pause: {}
      - replicas: 100%
