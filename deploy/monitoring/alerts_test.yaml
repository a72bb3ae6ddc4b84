# Tests of alerts.yaml: promtool test rules alerts_test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'sluice_leader{instance="a"}', values: '1x5 0x10'}
      - {series: 'sluice_leader{instance="b"}', values: '0x15'}
      - {series: 'sluice_tasks{state="waiting"}', values: '4x15'}
      - {series: 'sluice_tasks{state="running"}', values: '1x5 0x10'}
      - {series: 'sluice_scratch_free_bytes{instance="x"}', values: '50x5 5x10'}
      - {series: 'sluice_scratch_size_bytes{instance="x"}', values: '100x15'}
    alert_rule_test:
      - {eval_time: 5m, alertname: SluiceNoLeader}
      - {eval_time: 5m, alertname: SluiceTasksWait}
      - {eval_time: 5m, alertname: SluiceScratchNearlyFull}
      - eval_time: 15m
        alertname: SluiceNoLeader
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No coordinator of Sluice leads the cluster; jobs do not continue
      - eval_time: 15m
        alertname: SluiceTasksWait
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: '4 tasks wait, and no executor takes them'}
      - eval_time: 15m
        alertname: SluiceScratchNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: The scratch disks of x have 5% free}
  # All coordinators of one of two clusters have stopped.
  - interval: 1m
    input_series:
      - {series: 'sluice_leader{namespace="a"}', values: '1x15'}
      - {series: 'sluice_leader{namespace="b"}', values: '1x5 stale'}
    alert_rule_test:
      - eval_time: 15m
        alertname: SluiceNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, namespace: b}
            exp_annotations:
              summary: No coordinator of Sluice leads the cluster; jobs do not continue
  # Only jobs in one process, and no cluster. The job "moved" succeeds on another machine.
  - interval: 1m
    input_series:
      - {series: 'sluice_job_last_success_timestamp_seconds{name="nightly"}', values: '0x1600'}
      - {series: 'sluice_job_last_success_timestamp_seconds{name="moved", instance="a"}', values: '0x1600'}
      - {series: 'sluice_job_last_success_timestamp_seconds{name="moved", instance="b"}', values: '0+60x1600'}
    alert_rule_test:
      - {eval_time: 1h, alertname: SluiceNoLeader}
      - {eval_time: 25h, alertname: SluiceJobOverdue}
      - eval_time: 26h
        alertname: SluiceJobOverdue
        exp_alerts:
          - exp_labels: {severity: warning, name: nightly}
            exp_annotations: {summary: The job nightly has not succeeded for 1d 2h 0m 0s}
