# Redis and an HTTP service, with what a production Pod usually needs.
# docs/releases/bedrock-yaml.md explains each key.
images:
  cache: {dockerfile: cache/Dockerfile}
  cache-setup: {dockerfile: cache/setup.Dockerfile}
  orders: {dockerfile: orders/Dockerfile}

services:
  cache:
    kind: StatefulSet
    namespace: data
    service_name: cache
    service_account: cache
    min_ready_seconds: 10
    disruption_policy: {max_unavailable: 1}
    pod_labels: {app.kubernetes.io/name: cache, team: storage}
    containers:
      - image: cache
        args: [/etc/redis/redis.conf]
        ports: [{name: redis, containerPort: 6379}]
        resources:
          requests: {cpu: 250m, memory: 512Mi}
        readiness_probe:
          exec: {command: [redis-cli, ping]}
        volume_mounts:
          - {name: data, mountPath: /data}
          - {name: config, mountPath: /etc/redis}
      - image: registry.example.com/redis_exporter:1.62
        ports: [{name: metrics, containerPort: 9121}]
    volumes:
      - {name: config, emptyDir: {}}
    volume_claim_templates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources: {requests: {storage: 20Gi}}
    pod_spec:
      securityContext: {runAsNonRoot: true, runAsUser: 999, fsGroup: 999}
      imagePullSecrets: [{name: registry}]
      terminationGracePeriodSeconds: 120
      initContainers:
        - name: setup
          image: cache-setup
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      containers:
        - name: cache
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              exec: {command: [/usr/local/bin/hand-over-if-primary]}
    stages:
      dev:
        clusters: [playground]
        replicas: 1
      prod:
        clusters: [us-1, eu-1]
        replicas: 6
        orchestration: {phases: [1, 50, 100], first_clusters: [eu-1]}
        pod_spec:
          priorityClassName: stateful
          nodeSelector: {pool: memory}
          tolerations:
            - {key: pool, value: memory, effect: NoSchedule}
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector: {matchLabels: {app: cache-prod}}
          topologySpreadConstraints:
            - topologyKey: topology.kubernetes.io/zone
              maxSkew: 1
              whenUnsatisfiable: DoNotSchedule
              labelSelector: {matchLabels: {app: cache-prod}}
          containers:
            - name: cache
              resources:
                requests: {cpu: 2, memory: 8Gi}
        cluster_overrides:
          eu-1:
            replicas: 3
            pod_spec:
              nodeSelector: {pool: general}
              tolerations: null

  orders:
    kind: Deployment
    min_ready_seconds: 20
    max_surge: 2
    pod_labels: {app.kubernetes.io/name: orders, team: shop}
    containers:
      - image: orders
        ports: [{name: http, containerPort: 8080}]
        env:
          - {name: LOG_LEVEL, value: info}
          - name: DATABASE_PASSWORD
            valueFrom: {secretKeyRef: {name: orders, key: password}}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
        readiness_probe:
          httpGet: {path: /ready, port: http}
    pod_spec:
      containers:
        - name: orders
          # Load balancers need a moment to learn that the Pod is going.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
    stages:
      dev:
        clusters: [playground]
        replicas: 1
        pod_spec:
          containers:
            - name: orders
              args: [--seed-database]
              env:
                - {name: LOG_LEVEL, value: debug}
                - {name: DATABASE_HOST, value: orders-db.dev}
      prod:
        clusters: [us-1, eu-1]
        replicas: 40
        orchestration: {phases: [5, 50, 100]}
        pod_spec:
          containers:
            - name: orders
              env: [{name: DATABASE_HOST, value: orders-db.us}]
              resources:
                requests: {cpu: 1, memory: 1Gi}
        cluster_overrides:
          eu-1:
            replicas: 8
            pod_spec:
              containers:
                - name: orders
                  env: [{name: DATABASE_HOST, value: orders-db.eu}]
