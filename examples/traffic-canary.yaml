# A canary Deployment beside the old Pods, which gets 10% of the requests through an Ingress.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: search
spec:
  replicas: 10
  selector:
    matchLabels:
      app: search
  template:
    metadata:
      labels:
        app: search
    spec:
      containers:
      - name: search
        image: registry.example.com/search:v1
---
apiVersion: v1
kind: Service
metadata:
  name: search
spec:
  selector:
    app: search
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: search
spec:
  ingressClassName: nginx
  rules:
  - host: search.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: search
            port:
              number: 80
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: search
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: search
  strategy:
    canary:
      enableExtraWorkloadForCanary: true
      patchPodTemplateMetadata:
        labels:
          track: canary
      trafficRoutings:
      - service: search
        ingress:
          name: search
      steps:
      - replicas: 20%
        traffic: 10%
