# Checks without queries. In a mesh, write istio or linkerd for otel. See docs/guides/checks.md.
# A rollout of this namespace uses it with the annotation `sluice.dev/check: web`.
apiVersion: sluice.dev/v1alpha1
kind: RolloutCheck
metadata:
  name: web
spec:
  checks:
  - {name: errors, preset: otel-errors}
  - {name: latency, preset: otel-latency}
  - {name: throughput, preset: otel-throughput}
  - {name: cpu, preset: cpu}
  - {name: restarts, preset: restarts}
  # The last step leaves no stable Pod to compare with, so errors also get a fixed limit.
  - {name: error-limit, preset: otel-errors, max: 0.05}
