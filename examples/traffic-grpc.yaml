# One workload behind an HTTPRoute and a GRPCRoute, each with its own Service. Both follow the same steps.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
spec:
  replicas: 10
  selector:
    matchLabels:
      app: orders
  template:
    metadata:
      labels:
        app: orders
    spec:
      containers:
      - name: orders
        image: registry.example.com/orders:v1
---
apiVersion: v1
kind: Service
metadata:
  name: orders
spec:
  selector:
    app: orders
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: orders
spec:
  parentRefs:
  - name: public
  hostnames:
  - orders.example.com
  rules:
  - backendRefs:
    - name: orders
      port: 80
---
apiVersion: v1
kind: Service
metadata:
  name: orders-grpc
spec:
  selector:
    app: orders
  ports:
  - port: 9090
    appProtocol: kubernetes.io/h2c
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: orders
spec:
  parentRefs:
  - name: public
  hostnames:
  - grpc.orders.example.com
  rules:
  - backendRefs:
    - name: orders-grpc
      port: 9090
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: orders
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: orders
  strategy:
    canary:
      trafficRoutings:
      - service: orders
        gateway:
          httpRouteName: orders
      - service: orders-grpc
        gateway:
          grpcRouteName: orders
      steps:
      - replicas: 1
        matches:
        - headers:
          - name: x-tester
            value: "true"
      - replicas: 2
        traffic: 5%
      - replicas: 50%
        traffic: 50%
        pause:
          duration: 600
      - replicas: 100%
