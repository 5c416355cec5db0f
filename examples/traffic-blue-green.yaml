# Blue-green: all new Pods start beside the old ones, and then the requests move over.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: checkout
spec:
  replicas: 10
  selector:
    matchLabels:
      app: checkout
  template:
    metadata:
      labels:
        app: checkout
    spec:
      containers:
      - name: checkout
        image: registry.example.com/checkout:v1
---
apiVersion: v1
kind: Service
metadata:
  name: checkout
spec:
  selector:
    app: checkout
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: checkout
spec:
  parentRefs:
  - name: public
  hostnames:
  - checkout.example.com
  rules:
  - backendRefs:
    - name: checkout
      port: 80
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: checkout
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: checkout
  strategy:
    blueGreen:
      trafficRoutings:
      - service: checkout
        gateway:
          httpRouteName: checkout
      steps:
      - replicas: 100%
        traffic: 0%
      # The old Pods stay until this step is approved.
      - replicas: 100%
        traffic: 100%
