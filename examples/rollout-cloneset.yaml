# A Kruise CloneSet, updated in place and released in three steps. See docs/guides/steps.md and docs/workloads/kruise.md.
apiVersion: apps.kruise.io/v1alpha1
kind: CloneSet
metadata:
  name: shop
  labels:
    app: shop
spec:
  replicas: 10
  selector:
    matchLabels:
      app: shop
  updateStrategy:
    type: InPlaceIfPossible
    maxUnavailable: 20%
  template:
    metadata:
      labels:
        app: shop
    spec:
      containers:
      - name: shop
        image: registry.example.com/shop:v1
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 30%
  selector:
    matchLabels:
      app: shop
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: shop
spec:
  workloadRef:
    apiVersion: apps.kruise.io/v1alpha1
    kind: CloneSet
    name: shop
  strategy:
    canary:
      enableExtraWorkloadForCanary: false
      # A step without a duration waits for approval: sluice approve rollout/shop
      steps:
      - replicas: 1
        pause: {}
      - replicas: 50%
        pause: {}
      - replicas: 100%
