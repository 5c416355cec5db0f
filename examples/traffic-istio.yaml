# Batches with traffic routing through Istio: testers first, then 5% and 50% of the requests.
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
  - name: http
    port: 80
    targetPort: 8080
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: shop
spec:
  hosts:
  - shop
  http:
  - timeout: 5s
    route:
    - destination:
        host: shop
---
# Sluice finds it by its host, and gives the new Pods the same policy.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: shop
spec:
  host: shop
  trafficPolicy:
    tls:
      mode: ISTIO_MUTUAL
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
        gracePeriodSeconds: 15
        customNetworkRefs:
        - apiVersion: networking.istio.io/v1
          kind: VirtualService
          name: shop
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
