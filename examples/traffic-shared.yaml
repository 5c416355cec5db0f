# Two Rollouts share one rule: testers reach the new Pods of whichever is releasing, and nobody else does.
apiVersion: rollouts.kruise.io/v1alpha1
kind: TrafficRouting
metadata:
  name: testers
spec:
  objectRef:
  - service: portal
    gateway: {httpRouteName: portal}
  - service: cart
    gateway: {httpRouteName: portal}
  strategy:
    matches:
    - headers:
      - {name: x-tester, value: "true"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: portal
spec:
  parentRefs:
  - name: public
  rules:
  - matches:
    - path: {type: PathPrefix, value: /cart}
    backendRefs:
    - {name: cart, port: 80}
  - backendRefs:
    - {name: portal, port: 80}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: portal
spec:
  replicas: 4
  selector:
    matchLabels: {app: portal}
  template:
    metadata:
      labels: {app: portal, track: stable}
    spec:
      containers:
      - name: portal
        image: registry.example.com/portal:v1
---
apiVersion: v1
kind: Service
metadata:
  name: portal
spec:
  selector: {app: portal, track: stable}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: portal
spec:
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: portal}
  strategy:
    canary:
      trafficRoutingRef: testers
      enableExtraWorkloadForCanary: true
      patchPodTemplateMetadata:
        labels: {track: canary}
      steps:
      - replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cart
spec:
  replicas: 4
  selector:
    matchLabels: {app: cart}
  template:
    metadata:
      labels: {app: cart, track: stable}
    spec:
      containers:
      - name: cart
        image: registry.example.com/cart:v1
---
apiVersion: v1
kind: Service
metadata:
  name: cart
spec:
  selector: {app: cart, track: stable}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: cart
spec:
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: cart}
  strategy:
    canary:
      trafficRoutingRef: testers
      enableExtraWorkloadForCanary: true
      patchPodTemplateMetadata:
        labels: {track: canary}
      steps:
      - replicas: 1
