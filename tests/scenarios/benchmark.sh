#!/bin/bash
# Releases a Deployment of 100 Pods on a real control plane, once with each strategy. Linux only.
# Usage: benchmark.sh SLUICE CONTROLPLANE [WEBHOOK_PORT]
set -euo pipefail
sluice=$1 controlplane=$2 webhook=127.0.0.1:${3:-19443}
dir=$(mktemp -d) operator=
trap '[ -z "$operator" ] || kill "$operator"; "$controlplane" down --dir "$dir/run"; rm -r "$dir"' EXIT
"$controlplane" up --audit --detach --start-up 1s --dir "$dir/run" >/dev/null
export KUBECONFIG=$dir/run/kubeconfig
kubectl() { "$controlplane" kubectl --kubeconfig "$KUBECONFIG" "$@" >/dev/null; }
"$sluice" install | kubectl apply --server-side -f -
kubectl wait --for=condition=Established crd --all

for gate in false true; do
  namespace=gate-$gate
  kubectl create namespace $namespace
  "$sluice" operator --kubeconfig "$dir/run/users/operator.kubeconfig" --namespace $namespace \
    --operator-namespace sluice-system --leader-elect=false --feature-gates=MinReadySecondsStrategy=$gate \
    --metrics-bind-address 0 --health-probe-bind-address 0 --log-level error \
    --webhook-bind-address "$webhook" --webhook-url "https://$webhook" &
  operator=$!
  kubectl -n $namespace create deployment web --image=app:v1 --replicas=100
  kubectl -n $namespace rollout status deployment/web
  kubectl -n $namespace create -f - <<YAML
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata: {name: web}
spec:
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  strategy:
    canary:
      steps:
      - {replicas: 20%, pause: {duration: 0}}
      - {replicas: 60%, pause: {duration: 0}}
      - {replicas: 100%}
YAML
  kubectl -n $namespace wait rollout/web --for=jsonpath='{.status.phase}'=Healthy
  since=$(date -u +%FT%T.%NZ) began=$(date +%s%3N)
  kubectl -n $namespace set image deployment/web app=app:v2
  kubectl -n $namespace wait rollout/web --for=condition=Succeeded --timeout=10m
  echo "MinReadySecondsStrategy=$gate: $(($(date +%s%3N) - began)) ms, $(grep VmHWM /proc/$operator/status)"
  "$controlplane" audit --dir "$dir/run" --since "$since" --user system:serviceaccount:sluice-system:sluice
  kill $operator
  wait $operator
  operator=
done
