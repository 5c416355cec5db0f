# A StatefulSet, released zone by zone with its primary last. See docs/guides/pace-and-order.md.
# The Nodes need the label topology.kubernetes.io/zone; in the embedded cluster, add it with `kubectl label`.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store
  labels:
    app: store
spec:
  replicas: 12
  serviceName: store
  podManagementPolicy: Parallel
  # Sluice chooses the Pods only under OnDelete.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app: store
  template:
    metadata:
      labels:
        app: store
    spec:
      containers:
      - name: store
        image: registry.example.com/store:v1
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: store
  annotations:
    sluice.dev/max-unavailable: "25%"
    sluice.dev/update-by: topology.kubernetes.io/zone
    # The application keeps this label on the Pod that leads.
    sluice.dev/update-last: role=primary
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: store
  strategy:
    canary:
      steps:
      - replicas: 1
        pause: {}
      - replicas: 100%
