# A rollout that waits for Consul and reports its result. See docs/guides/consul.md and docs/guides/callback.md.
apiVersion: bedrock.operator.slack.com/v1
kind: StatefulsetRollout
metadata:
  name: orders
spec:
  serviceDiscovery:
    serviceNames: [orders]
  bapi:
    bapiUrl: http://127.0.0.1:8099
    stageId: orders-dev
  statefulset:
    apiVersion: apps/v1
    kind: StatefulSet
    spec:
      replicas: 2
      podManagementPolicy: Parallel
      selector:
        matchLabels: {app: orders}
      template:
        metadata:
          labels: {app: orders}
        spec:
          containers:
            - name: main
              image: nginx:1.27
