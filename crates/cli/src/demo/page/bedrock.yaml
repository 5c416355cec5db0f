# The services on the demo's release page. Each cluster is a namespace of the embedded one.
images:
  app:
    dockerfile: Dockerfile
services:
  search-index:
    kind: StatefulSet
    disruption_policy:
      max_unavailable: 20%
    containers:
      - image: app
    stages:
      dev: {clusters: [lab], replicas: 2}
      prod:
        clusters: [us-1, eu-1]
        replicas: 30
        orchestration: {phases: [10, 50, 100], progress_deadline_seconds: 120}
  web:
    kind: Deployment
    containers:
      - image: app
    stages:
      dev: {clusters: [lab], replicas: 1}
      prod:
        clusters: [us-1, eu-1]
        replicas: 4
        orchestration: {phases: [25, 100], first_clusters: [us-1], progress_deadline_seconds: 120}
