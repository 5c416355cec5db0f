# promtool test rules alerts.test.yaml
#
# In each test, the trouble begins after 20 healthy minutes.
rule_files: [alerts.yaml]
tests:
- name: SluiceNoLeader
  interval: 1m
  input_series:
  - series: sluice_leading
    values: 1+0x19 0+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceNoLeader",alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceNoLeader",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluiceNoLeader"}', value: 1}]
- name: SluiceChangesRefused
  interval: 1m
  input_series:
  - series: apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name="workloads.sluice.dev"}
    values: 0+0x19 1+1x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceChangesRefused",alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceChangesRefused",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluiceChangesRefused"}', value: 1}]
- name: SluiceRolloutFailed
  interval: 1m
  input_series:
  - series: sluice_rollouts{phase="RolloutFailed"}
    values: 0+0x19 1+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceRolloutFailed",alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceRolloutFailed",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluiceRolloutFailed"}', value: 1}]
- name: SluiceRolloutBlocked
  interval: 1m
  input_series:
  - series: sluice_rollouts_blocked{reason="BudgetExhausted"}
    values: 0+0x19 1+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceRolloutBlocked",alertstate="firing"})
    eval_time: 34m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceRolloutBlocked",alertstate="firing"})
    eval_time: 35m
    exp_samples: [{labels: '{alertname="SluiceRolloutBlocked"}', value: 1}]
- name: SluiceTrafficDiverged
  interval: 1m
  input_series:
  - series: sluice_traffic_diverged{rollout_namespace="shop",rollout="web"}
    values: 0+0x19 1+0x300
  - series: sluice_traffic_diverged{rollout_namespace="shop",rollout="cart"}
    values: 0+0x19 1 0+0x300
  promql_expr_test:
  - expr: count by (rollout) (ALERTS{alertname="SluiceTrafficDiverged",alertstate="firing"})
    eval_time: 21m
    exp_samples: []
  - expr: count by (rollout) (ALERTS{alertname="SluiceTrafficDiverged",alertstate="firing"})
    eval_time: 22m
    exp_samples: [{labels: '{rollout="web"}', value: 1}]
- name: SluiceCheckFailed
  interval: 1m
  input_series:
  - series: sluice_check_verdicts_total{verdict="Failed"}
    values: 0+0x19 1+0x300
  - series: sluice_check_verdicts_total{verdict="Passed"}
    values: 0+1x320
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceCheckFailed",alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceCheckFailed",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluiceCheckFailed"}', value: 1}]
  - expr: count by (alertname) (ALERTS{alertname="SluiceCheckFailed",alertstate="firing"})
    eval_time: 40m
    exp_samples: []
- name: SluicePodsLeaked
  interval: 1m
  input_series:
  - series: sluice_leaked_pods
    values: 0+0x19 2+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluicePodsLeaked",alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluicePodsLeaked",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluicePodsLeaked"}', value: 1}]
- name: SluiceStatusRefused
  interval: 1m
  input_series:
  - series: sluice_errors_total{reason="refused"}
    values: 0+0x19 1+1x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceStatusRefused",alertstate="firing"})
    eval_time: 24m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceStatusRefused",alertstate="firing"})
    eval_time: 25m
    exp_samples: [{labels: '{alertname="SluiceStatusRefused"}', value: 1}]
- name: SluiceWorkloadOrphaned
  interval: 1m
  input_series:
  - series: sluice_workloads_orphaned
    values: 0+0x19 1+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceWorkloadOrphaned",alertstate="firing"})
    eval_time: 29m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceWorkloadOrphaned",alertstate="firing"})
    eval_time: 30m
    exp_samples: [{labels: '{alertname="SluiceWorkloadOrphaned"}', value: 1}]
- name: SluiceOtherManagerRunning
  interval: 1m
  input_series:
  - series: sluice_original_running
    values: 0+0x19 1+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceOtherManagerRunning",alertstate="firing"})
    eval_time: 49m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceOtherManagerRunning",alertstate="firing"})
    eval_time: 50m
    exp_samples: [{labels: '{alertname="SluiceOtherManagerRunning"}', value: 1}]
- name: SluiceApprovalWaiting
  interval: 1m
  input_series:
  - series: sluice_steps_awaiting_approval
    values: 0+0x19 1+0x300
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceApprovalWaiting",alertstate="firing"})
    eval_time: 259m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceApprovalWaiting",alertstate="firing"})
    eval_time: 260m
    exp_samples: [{labels: '{alertname="SluiceApprovalWaiting"}', value: 1}]
- name: the operator is gone
  interval: 1m
  input_series:
  - series: sluice_leading
    values: 1+0x19 stale
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceNoLeader",alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname) (ALERTS{alertname="SluiceNoLeader",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluiceNoLeader"}', value: 1}]
- name: a single first refusal
  interval: 1m
  input_series:
  - series: apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name="workloads.sluice.dev"}
    values: _x20 1+0x30
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceChangesRefused",alertstate="firing"})
    eval_time: 21m
    exp_samples: [{labels: '{alertname="SluiceChangesRefused"}', value: 1}]
  - expr: count by (alertname) (ALERTS{alertname="SluiceChangesRefused",alertstate="firing"})
    eval_time: 40m
    exp_samples: []
- name: a denied change is no outage
  interval: 1m
  input_series:
  - series: apiserver_admission_webhook_rejection_count{error_type="no_error",name="workloads.sluice.dev"}
    values: 0+0x19 1+1x30
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertname="SluiceChangesRefused",alertstate="firing"})
    eval_time: 30m
    exp_samples: []
