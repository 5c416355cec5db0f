# Errors, latency and CPU of the updated Pods, compared with the stable ones. See docs/guides/checks.md.
# A rollout of this namespace uses it with the annotation `sluice.dev/check: web`.
apiVersion: sluice.dev/v1alpha1
kind: RolloutCheck
metadata:
  name: web
spec:
  checks:
  - name: errors
    query: sum by (pod) (rate(http_requests_total{$pods,code=~"5.."}[2m]))
    dividedBy: sum by (pod) (rate(http_requests_total{$pods}[2m]))
    tolerance: 0.005   # half a percentage point more errors
  - name: latency
    query: histogram_quantile(0.9, sum by (pod, le) (rate(http_request_duration_seconds_bucket{$pods}[2m])))
  - name: cpu
    query: sum by (pod) (rate(container_cpu_usage_seconds_total{$pods,container!=""}[2m]))
  # The last step leaves no stable Pod to compare with, so errors also get a fixed limit.
  - name: error-limit
    query: sum by (pod) (rate(http_requests_total{$pods,code=~"5.."}[2m]))
    dividedBy: sum by (pod) (rate(http_requests_total{$pods}[2m]))
    max: 0.05
