#!/usr/bin/env bash
# The operator's memory beside Deployments that have no rollout, on an embedded cluster. Needs Linux, kubectl
# and curl. Each Deployment has 10 Pods with 8 kB of environment, and one ReplicaSet.
set -euo pipefail

binary=$(realpath "${1:?usage: memory.sh PATH_TO_SLUICE}")
folder=$(mktemp -d)
export KUBECONFIG=$folder/kubeconfig
trap 'kill $(jobs -p); rm -r "$folder"' EXIT

await() {
  for _ in $(seq 600); do "$@" && return; sleep 1; done
  echo "timed out: $*" >&2
  exit 1
}
deployments() {
  for number in $(seq "$1" "$2"); do
    cat <<END
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: team-$number}
spec:
  replicas: 10
  selector: {matchLabels: {app: team-$number}}
  template:
    metadata: {labels: {app: team-$number}}
    spec:
      containers: [{name: main, image: "app:v1", env: [{name: SETTINGS, value: "$(printf '%08000d' "$number")"}]}]
END
  done
}
ready() { [ "$(kubectl get deployments --no-headers | grep -c ' 10/10 ')" = "$1" ]; }
measure() {
  "$binary" operator --metrics-bind-address 0 --health-probe-bind-address 127.0.0.1:18081 --log-level error &
  await curl --fail --silent --output /dev/null 127.0.0.1:18081/readyz
  awk -v pods="$1" '/^VmHWM/ { printf "%6d Pods: at most %.0f MB\n", pods, $2 * 1024 / 1e6 }' "/proc/$!/status"
  kill $!
  wait $!
}

"$binary" cluster --kubeconfig "$KUBECONFIG" --nodes 100 --start-up 100ms >/dev/null &
await test -s "$KUBECONFIG"
"$binary" crds | kubectl apply -f - >/dev/null
measure 0
for last in 500 1000; do
  deployments $((last - 499)) $last | kubectl create --validate=false -f - >/dev/null
  await ready $last
  measure $((last * 10))
done
