#!/usr/bin/env bash
# Times `sluice rehearse` with 1,000 and 10,000 Pods, or with the numbers given. Prints the median of $RUNS runs.
set -euo pipefail

binary=$(realpath "${1:?usage: rehearse.sh PATH_TO_SLUICE [PODS...]}")
shift
runs=${RUNS:-3}
[ $# -gt 0 ] || set -- 1000 10000

pods='selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:v2"}]}}'
set_spec="serviceName: web, podManagementPolicy: Parallel, $pods"

object() { echo "--- {apiVersion: $1, kind: $2, metadata: {name: web}, spec: {$3}}"; }
budget() { object policy/v1 PodDisruptionBudget "maxUnavailable: $at_once, selector: {matchLabels: {app: web}}"; }
rollout() {
  object rollouts.kruise.io/v1beta1 Rollout "workloadRef: {apiVersion: apps/v1, kind: $1, name: web},
  strategy: {canary: {steps: [{replicas: 20%}, {replicas: 60%}, {replicas: 100%}]}}"
}
Deployment() {
  object apps/v1 Deployment "strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: $at_once}}, $pods"
  rollout Deployment
}
StatefulSet() {
  object apps/v1 StatefulSet "$set_spec"
  budget
  rollout StatefulSet
}
StatefulsetRollout() {
  object bedrock.operator.slack.com/v1 StatefulsetRollout "statefulset: {spec: {$set_spec}}"
  budget
}

TIMEFORMAT='%R s'
for replicas in "$@"; do
  for at_once in 25% 10%; do
    for kind in Deployment StatefulSet StatefulsetRollout; do
      printf '%6s Pods, %s at once  %-19s ' "$replicas" "$at_once" "$kind"
      for _ in $(seq "$runs"); do
        { time $kind | "$binary" rehearse -f - --replicas "$replicas" --start-up 20s >/dev/null; } 2>&1
      done | sort -n | sed -n "$(((runs + 1) / 2))p"
    done
  done
done
