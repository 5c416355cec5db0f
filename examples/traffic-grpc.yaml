# One workload behind an HTTPRoute and a GRPCRoute, each with its own Service. Both follow the same steps.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 10
  selector:
    matchLabels:
      app: shop
  template:
    metadata:
      labels:
        app: shop
    spec:
      containers:
      - name: shop
        image: registry.example.com/shop:v1
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector:
    app: shop
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: public
  hostnames:
  - shop.example.com
  rules:
  - backendRefs:
    - name: shop
      port: 80
---
apiVersion: v1
kind: Service
metadata:
  name: shop-grpc
spec:
  selector:
    app: shop
  ports:
  - port: 9090
    appProtocol: kubernetes.io/h2c
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: public
  hostnames:
  - grpc.shop.example.com
  rules:
  - backendRefs:
    - name: shop-grpc
      port: 9090
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: shop
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: shop
  strategy:
    canary:
      trafficRoutings:
      - service: shop
        gateway:
          httpRouteName: shop
      - service: shop-grpc
        gateway:
          grpcRouteName: shop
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
