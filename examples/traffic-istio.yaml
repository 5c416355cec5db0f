# Batches with traffic routing through Istio: testers first, then 5% and 50% of the requests.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: catalog
spec:
  replicas: 10
  selector:
    matchLabels:
      app: catalog
  template:
    metadata:
      labels:
        app: catalog
    spec:
      containers:
      - name: catalog
        image: registry.example.com/catalog:v1
---
apiVersion: v1
kind: Service
metadata:
  name: catalog
spec:
  selector:
    app: catalog
  ports:
  - name: http
    port: 80
    targetPort: 8080
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: catalog
spec:
  hosts:
  - catalog
  http:
  - timeout: 5s
    route:
    - destination:
        host: catalog
---
# Sluice finds it by its host, and gives the new Pods the same policy.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: catalog
spec:
  host: catalog
  trafficPolicy:
    tls:
      mode: ISTIO_MUTUAL
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: catalog
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: catalog
  strategy:
    canary:
      trafficRoutings:
      - service: catalog
        gracePeriodSeconds: 15
        customNetworkRefs:
        - apiVersion: networking.istio.io/v1
          kind: VirtualService
          name: catalog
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
