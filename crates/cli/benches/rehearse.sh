#!/usr/bin/env bash
# Times `sluice rehearse` with 1,000 and 10,000 Pods, or with the numbers given. A tenth go at a time.
set -euo pipefail

binary=$(realpath "${1:?usage: rehearse.sh PATH_TO_SLUICE [PODS...]}")
shift
[ $# -gt 0 ] || set -- 1000 10000

pods='selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:v2"}]}}'
set_spec="serviceName: web, podManagementPolicy: Parallel, $pods"

object() { echo "--- {apiVersion: $1, kind: $2, metadata: {name: web}, spec: {$3}}"; }
budget() { object policy/v1 PodDisruptionBudget 'maxUnavailable: 10%, selector: {matchLabels: {app: web}}'; }
rollout() {
  object rollouts.kruise.io/v1beta1 Rollout "workloadRef: {apiVersion: apps/v1, kind: $1, name: web},
  strategy: {canary: {steps: [{replicas: 20%}, {replicas: 60%}, {replicas: 100%}]}}"
}
Deployment() {
  object apps/v1 Deployment "strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 10%}}, $pods"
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

TIMEFORMAT='%R s, %U s of CPU'
for replicas in "$@"; do
  for kind in Deployment StatefulSet StatefulsetRollout; do
    printf '%6s Pods  %-19s ' "$replicas" "$kind"
    { time $kind | "$binary" rehearse -f - --replicas "$replicas" --start-up 20s >/dev/null; } 2>&1
  done
done
