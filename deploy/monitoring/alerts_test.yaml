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
  # The leader of a cluster changes while a job is overdue, and no coordinator has its metrics for three minutes.
  - interval: 1m
    input_series:
      - {series: 'sluice_job_last_success_timestamp_seconds{name="feed", instance="a"}', values: '0x1470 stale'}
      - {series: 'sluice_job_last_success_timestamp_seconds{name="feed", instance="b"}', values: '_x1474 0x100'}
      - {series: 'sluice_files_set_aside{name="feed", instance="a"}', values: '0x1439 2x30 stale'}
      - {series: 'sluice_files_set_aside{name="feed", instance="b"}', values: '_x1474 2x50 0x50'}
    alert_rule_test:
      - eval_time: 25h5m
        alertname: SluiceJobOverdue
        exp_alerts:
          - exp_labels: {severity: warning, name: feed}
            exp_annotations: {summary: The job feed has not succeeded for 1d 1h 5m 0s}
      - {eval_time: 24h30m, alertname: SluiceFilesSetAside}
      - eval_time: 25h5m
        alertname: SluiceFilesSetAside
        exp_alerts:
          - exp_labels: {severity: warning, name: feed}
            exp_annotations: {summary: The job feed does not read 2 of its new files}
      - {eval_time: 25h30m, alertname: SluiceFilesSetAside}
  # One process keeps up, one has a table that stays due, and one ends no round after the first.
  - interval: 5m
    input_series:
      - {series: 'sluice_keep_longest_wait_seconds{job="good"}', values: '600x96'}
      - {series: 'sluice_keep_last_round_timestamp_seconds{job="good"}', values: '0+300x96'}
      - {series: 'sluice_keep_longest_wait_seconds{job="behind"}', values: '0+300x96'}
      - {series: 'sluice_keep_last_round_timestamp_seconds{job="behind"}', values: '0+300x96'}
      - {series: 'sluice_keep_longest_wait_seconds{job="stuck"}', values: '0x96'}
      - {series: 'sluice_keep_last_round_timestamp_seconds{job="stuck"}', values: '0x96'}
    alert_rule_test:
      - {eval_time: 6h, alertname: SluiceKeepFallsBehind}
      - eval_time: 7h
        alertname: SluiceKeepFallsBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: behind}
            exp_annotations: {summary: A table may have waited for its compaction for 7h 0m 0s}
          - exp_labels: {severity: warning, job: stuck}
            exp_annotations: {summary: A table may have waited for its compaction for 7h 0m 0s}
  # A certificate has ten days left and is replaced. One token is wrong once, and one certificate all the time.
  - interval: 1m
    input_series:
      - {series: 'sluice_certificate_expiry_timestamp_seconds{kind="own", subject="CN=e", serial="1"}', values: '864600x15 stale'}
      - {series: 'sluice_certificate_expiry_timestamp_seconds{kind="own", subject="CN=e", serial="2"}', values: '_x16 9000000x15'}
      - {series: 'sluice_certificate_expiry_timestamp_seconds{kind="ca", subject="CN=ca", serial="3"}', values: '90000000x30'}
      - {series: 'sluice_refused_calls_total{reason="credentials"}', values: '0x5 3x25'}
      - {series: 'sluice_refused_calls_total{reason="tls"}', values: '0+10x30'}
    alert_rule_test:
      - eval_time: 10m
        alertname: SluiceCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, kind: own, subject: CN=e}
            exp_annotations: {summary: The certificate CN=e expires in 10d 0h 0m 0s}
      - {eval_time: 20m, alertname: SluiceCertificateExpires}
      - {eval_time: 10m, alertname: SluiceCallsRefused}
      - eval_time: 25m
        alertname: SluiceCallsRefused
        exp_alerts:
          - exp_labels: {severity: warning, reason: tls}
            exp_annotations: {summary: Sluice keeps refusing calls; the reason is tls}
