apiVersion: v1
kind: ReplicationController
metadata: {name: plain}
spec:
  replicas: 0
  selector: {app: plain}
  template:
    metadata: {labels: {app: plain}}
    spec:
      containers: [{name: main, image: "shop:v1"}]
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: jobs}
spec:
  hard: {count/jobs.batch: "1"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: kubectl-more}
webhooks:
- name: none.kubectl.example
  clientConfig: {url: "https://127.0.0.1:1"}
  admissionReviewVersions: [v1]
  sideEffects: None
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: held}
spec: {holderIdentity: me, leaseDurationSeconds: 15}
