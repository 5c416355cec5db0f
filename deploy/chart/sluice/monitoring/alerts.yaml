groups:
- name: sluice
  rules:
  - alert: SluiceNoLeader
    expr: sum(sluice_leading) < 1 or absent(sluice_leading)
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: No Sluice operator leads, so no rollout advances.
      description: Check the operator's Pods and their logs.
  - alert: SluiceChangesRefused
    # The counter only appears with the first refusal, which increase() cannot see.
    expr: sum(increase(apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name=~".*[.]sluice[.]dev"}[10m])) > 0
      or sum(apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name=~".*[.]sluice[.]dev"}
      unless apiserver_admission_webhook_rejection_count offset 10m) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: The API server refuses changes because it cannot reach Sluice's webhook.
      description: Check the operator's Pods and the Service sluice-webhook. `sluice abort` works without them.
  - alert: SluiceRolloutFailed
    expr: sum(sluice_rollouts{phase="RolloutFailed"}) > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: A StatefulsetRollout failed.
      description: Find it with `sluice list -A --stuck`.
  - alert: SluiceRolloutBlocked
    expr: sum by (reason) (sluice_rollouts_blocked) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A rollout is blocked by {{ $labels.reason }}.
      description: Find it with `sluice list -A --stuck`.
  - alert: SluiceTrafficDiverged
    expr: max by (rollout_namespace, rollout) (sluice_traffic_diverged) > 0
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: The requests of {{ $labels.rollout_namespace }}/{{ $labels.rollout }} do not flow as its step says.
      description: See why with `sluice get rollout/{{ $labels.rollout }} -n {{ $labels.rollout_namespace }}`.
  - alert: SluiceCheckFailed
    # A rollout that went back by itself is not blocked, so no other alert would tell of it.
    expr: sum(increase(sluice_check_verdicts_total{verdict="Failed"}[15m])) > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: A step failed its checks, and is held or was rolled back.
      description: Find it with `kubectl get events -A --field-selector reason=CheckFailed`.
  - alert: SluicePodsLeaked
    expr: sum(sluice_leaked_pods) > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: Pods run a version that no step released.
      description: Find the rollout with `sluice list -A`, and consider its leak policy.
  - alert: SluiceStatusRefused
    expr: sum(rate(sluice_errors_total{reason="refused"}[10m])) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The API server refuses the operator's status writes.
      description: The operator's log names the missing permission or the policy.
  - alert: SluiceWorkloadOrphaned
    expr: sum(sluice_workloads_orphaned) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A workload is held, but its Rollout is gone.
      description: Find it with `kubectl get events -A --field-selector reason=ReleaseGone`.
  - alert: SluiceOtherManagerRunning
    expr: max(sluice_original_running) > 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: OpenKruise Rollouts still runs, so Sluice leaves all Rollouts alone.
      description: Scale its manager to zero to finish the migration.
  - alert: SluiceApprovalWaiting
    expr: sum(sluice_steps_awaiting_approval) > 0
    for: 4h
    labels: {severity: info}
    annotations:
      summary: For four hours, some step has always been waiting for an approval.
      description: Find it with `sluice list -A --waiting`.
