# One release for each namespace. The fields are those of `Story` in stories.rs.

# Each style, without and with routing. Between them, the good ones evaluate every preset.
batches-good:
  version: good
  more: [{name: memory, preset: memory}]
  ends: Released
  shows: [1 errors WithinLimit, 2 errors NoStablePods, 2 error-limit WithinLimit]
  values: {errors: 0.004, latency: 0.1, throughput: 30, cpu: 0.33, memory: 120000000, restarts: 0}
batches-bad: {version: laggy, ends: RolledBack, shows: [1 latency WorseThanStable]}
canary-good:
  {style: Canary, steps: [[1]], exporter: istio, version: good, ends: Released, shows: [1 errors WithinLimit],
   values: {errors: 0.004, latency: 0.1, throughput: 24}}
canary-bad: {style: Canary, steps: [[1]], exporter: istio, version: errors, ends: RolledBack, shows: [1 errors WorseThanStable]}
blue-green-good:
  {style: BlueGreen, steps: [[100%]], exporter: linkerd, version: good, ends: Released, shows: [1 errors WithinLimit],
   values: {errors: 0.004, latency: 0.1, throughput: 15}}
blue-green-bad:
  {style: BlueGreen, steps: [[100%]], exporter: linkerd, version: hangs, ends: RolledBack, shows: [1 throughput WorseThanStable]}
routed-batches-good:
  {replicas: 6, steps: [[1, 30%], [100%]], exporter: own, version: good, ends: Released, shows: [1 cpu WithinLimit]}
routed-batches-bad: {replicas: 6, steps: [[1, 30%], [100%]], version: hungry, ends: RolledBack, shows: [1 cpu WorseThanStable]}
routed-canary-good: {style: Canary, steps: [[1, 5%]], version: good, ends: Released, shows: [1 throughput WithinLimit]}
routed-canary-bad: {style: Canary, steps: [[1, 5%]], version: errors, ends: RolledBack, shows: [1 errors WorseThanStable]}
routed-blue-green-good:
  {style: BlueGreen, replicas: 2, steps: [[100%, 50%], [100%, 100%]], exporter: own, version: good, ends: Released,
   shows: [1 cpu WithinLimit, 2 cpu NoStablePods]}
routed-blue-green-bad:
  {style: BlueGreen, replicas: 2, steps: [[100%, 0%], [100%, 100%]], version: laggy, ends: RolledBack,
   shows: [2 latency WorseThanStable]}

# Unequal load.
preview:
  {style: BlueGreen, replicas: 2, steps: [[100%, 0%], [100%, 100%]], version: good, ends: Released,
   shows: [1 errors NoTraffic, 2 errors WithinLimit]}
small-share: {replicas: 6, steps: [[1, 5%], [100%]], version: hungry, ends: Held, shows: [1 cpu UnequalLoad]}

# No stable Pod to compare with.
lone-good: {replicas: 1, steps: [[100%]], version: good, ends: Released, shows: [1 latency WithinLimit]}
lone-bad: {replicas: 1, steps: [[50%], [100%]], only: [errors, restarts], version: errors, ends: RolledBack, shows: [1 errors WorseThanStable]}
at-once: {steps: [[100%]], exporter: own, version: laggy, ends: RolledBack, shows: [1 latency WorseThanStable]}

# Versions that hide their faults.
restarts: {only: [restarts], version: good, crashes: true, ends: RolledBack, shows: [1 restarts BeyondLimit]}
restarts-with-errors: {exporter: own, only: [errors], version: errors, crashes: true, ends: RolledBack, shows: [1 errors WorseThanStable]}
hangs: {version: hangs, ends: RolledBack, shows: [1 throughput WorseThanStable]}
hangs-own: {exporter: own, version: hangs, ends: RolledBack, shows: [1 throughput WorseThanStable]}
hangs-ratio: {exporter: own, only: [errors], version: hangs, ends: Held, shows: [1 errors TooLittleLoad]}
renamed: {version: renamed, ends: RolledBack, shows: [1 errors WorseThanStable]}
renamed-own: {exporter: own, version: renamed, ends: RolledBack, shows: [1 errors WorseThanStable]}
renamed-positive-matcher:
  exporter: own
  only: []
  more:
  - name: errors
    query: sum by (pod) (rate(http_requests_total{$pods,code=~"5.."}[2m]))
    dividedBy: sum by (pod) (rate(http_requests_total{$pods}[2m]))
    tolerance: 0.005
  version: renamed
  ends: Held
  shows: [1 errors LabelMissing]
no-successes:
  exporter: own
  only: []
  more:
  - name: odds
    query: sum by (pod) (rate(http_requests_total{$pods,code="500"}[2m]))
    dividedBy: sum by (pod) (rate(http_requests_total{$pods,code="200"}[2m]))
    max: 0.05
    onNoData: Skip
  version: only-errors
  ends: RolledBack
  shows: [1 odds BeyondLimit]

# Checks of the canary route.
route-good:
  {steps: [[1, 30%], [100%]], only: [smoke, success], version: good, ends: Released,
   shows: [1 smoke WithinLimit, 1 success WithinLimit, 2 smoke OtherStep, 2 success NoTraffic]}
route-smoke: {steps: [[1, 30%], [100%]], only: [smoke], version: errors, ends: RolledBack, shows: [1 smoke BeyondLimit]}
route-errors: {steps: [[1, 30%], [100%]], only: [success], version: errors, ends: RolledBack, shows: [1 success BeyondLimit]}
