# The checks of rolloutcheck.yaml for your own metrics. See docs/guides/checks.md.
# A rollout of this namespace uses it with the annotation `sluice.dev/check: web`.
apiVersion: sluice.dev/v1alpha1
kind: RolloutCheck
metadata:
  name: web
spec:
  checks:
  - name: errors
    query: sum by (pod) (rate(http_requests_total{$pods,code!~"[1-4].."}[2m]))
    dividedBy: sum by (pod) (rate(http_requests_total{$pods}[2m]))
    tolerance: 0.005   # half a percentage point more errors
  - name: latency
    query: histogram_quantile(0.9, sum by (pod, le) (rate(http_request_duration_seconds_bucket{$pods}[2m])))
  - name: throughput
    query: sum by (pod) (rate(http_requests_total{$pods}[2m]))
    worse: Lower
    tolerancePercent: 50
  - {name: cpu, preset: cpu}
  - {name: restarts, preset: restarts}
  # The last step leaves no stable Pod to compare with, so errors also get a fixed limit.
  - name: error-limit
    query: sum by (pod) (rate(http_requests_total{$pods,code!~"[1-4].."}[2m]))
    dividedBy: sum by (pod) (rate(http_requests_total{$pods}[2m]))
    max: 0.05
