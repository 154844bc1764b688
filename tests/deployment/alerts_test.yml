# For `promtool test rules`: each alert fires for one input, and stays quiet for a similar one.
rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="decree-bad", instance="a"}', values: 1 0x30}
      - {series: 'up{job="decree-good", instance="a"}', values: 1x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a}
            exp_annotations: {summary: "A Decree node does not respond"}
  - interval: 1m
    input_series:
      - {series: 'decree_has_leader{job="decree-bad", instance="a"}', values: 1 0x30}
      - {series: 'up{job="decree-bad", instance="a"}', values: 1x30}
      - {series: 'decree_has_leader{job="decree-good", instance="a"}', values: 1x30}
      - {series: 'up{job="decree-good", instance="a"}', values: 1x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, job: decree-bad}
            exp_annotations: {summary: "No node of the cluster has a leader"}
  - interval: 1m
    input_series:
      - {series: 'decree_ready{job="decree-bad", instance="a"}', values: 1 0x30}
      - {series: 'decree_ready{job="decree-good", instance="a"}', values: 1x15 0x15}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeNodeNotReady
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a}
            exp_annotations: {summary: "A Decree node is not ready"}
  - interval: 1m
    input_series:
      - {series: 'decree_alarms{job="decree-bad", instance="a", kind="wrong-state"}', values: 0 1x30}
      - {series: 'decree_alarms{job="decree-good", instance="a", kind="wrong-state"}', values: 0x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeAlarm
        exp_alerts:
          - exp_labels: {severity: critical, job: decree-bad, kind: wrong-state}
            exp_annotations: {summary: "The cluster has raised an alarm"}
  - interval: 1m
    input_series:
      - {series: 'decree_problems{job="decree-bad", instance="a", code="corruption"}', values: 0 1x30}
      - {series: 'decree_problems{job="decree-good", instance="a", code="corruption"}', values: 0x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeCorruption
        exp_alerts:
          - exp_labels: {severity: critical, job: decree-bad, instance: a, code: corruption}
            exp_annotations: {summary: "A node has found a corrupt file"}
  - interval: 1m
    input_series:
      - {series: 'decree_disk_full{job="decree-bad", instance="a"}', values: 0 1x30}
      - {series: 'decree_disk_full{job="decree-good", instance="a"}', values: 0x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, job: decree-bad, instance: a}
            exp_annotations: {summary: "A node has reached its disk reserve or store quota"}
  - interval: 1m
    input_series:
      - {series: 'decree_problems{job="decree-bad", instance="a", code="disk_space"}', values: 0 1x30}
      - {series: 'decree_disk_full{job="decree-bad", instance="a"}', values: 0x30}
      - {series: 'decree_problems{job="decree-good", instance="a", code="disk_space"}', values: 0x30}
      - {series: 'decree_disk_full{job="decree-good", instance="a"}', values: 0x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeDiskLow
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a, code: disk_space}
            exp_annotations: {summary: "A node is running out of disk space"}
  - interval: 1m
    input_series:
      - {series: 'decree_log_sync_duration_seconds_bucket{job="decree-bad", instance="a", le="0.1"}', values: 0+90x30}
      - {series: 'decree_log_sync_duration_seconds_bucket{job="decree-bad", instance="a", le="0.25"}', values: 0+100x30}
      - {series: 'decree_log_sync_duration_seconds_bucket{job="decree-bad", instance="a", le="+Inf"}', values: 0+100x30}
      - {series: 'decree_log_sync_duration_seconds_bucket{job="decree-good", instance="a", le="0.1"}', values: 0+100x30}
      - {series: 'decree_log_sync_duration_seconds_bucket{job="decree-good", instance="a", le="0.25"}', values: 0+100x30}
      - {series: 'decree_log_sync_duration_seconds_bucket{job="decree-good", instance="a", le="+Inf"}', values: 0+100x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a}
            exp_annotations: {summary: "Log syncs take over 100 ms"}
  - interval: 1m
    input_series:
      - {series: 'decree_leader_changes_total{job="decree-bad", instance="a", cause="leader_silent"}', values: 0+1x30}
      - {series: 'decree_leader_changes_total{job="decree-good", instance="a", cause="leader_silent"}', values: 0x10 3x20}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeFrequentElections
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad}
            exp_annotations: {summary: "The leader changes often"}
  - interval: 1m
    input_series:
      - {series: 'decree_peer_lag_slots{job="decree-bad", instance="a", peer="n2"}', values: 20000x30}
      - {series: 'decree_peer_connected{job="decree-bad", instance="a", peer="n2"}', values: 1x30}
      - {series: 'decree_peer_lag_slots{job="decree-good", instance="a", peer="n2"}', values: 900x30}
      - {series: 'decree_peer_connected{job="decree-good", instance="a", peer="n2"}', values: 1x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreePeerLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, peer: n2}
            exp_annotations: {summary: "A member is far behind"}
  - interval: 1m
    input_series:
      - {series: 'decree_peer_connected{job="decree-bad", instance="a", peer="n2"}', values: 1 0x30}
      - {series: 'decree_peer_connected{job="decree-good", instance="a", peer="n2"}', values: 1x18 0x12}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreePeerDisconnected
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a, peer: n2}
            exp_annotations: {summary: "A node cannot reach another member"}
  - interval: 1m
    input_series:
      - {series: 'decree_request_errors_total{job="decree-bad", instance="a", code="UNAVAILABLE"}', values: 0+10x30}
      - {series: 'decree_request_errors_total{job="decree-bad", instance="a", code="FAILED_PRECONDITION"}', values: 0+50x30}
      - {series: 'decree_requests_total{job="decree-bad", instance="a"}', values: 0+100x30}
      - {series: 'decree_request_errors_total{job="decree-good", instance="a", code="UNAVAILABLE"}', values: 0+1x30}
      - {series: 'decree_request_errors_total{job="decree-good", instance="a", code="FAILED_PRECONDITION"}', values: 0+50x30}
      - {series: 'decree_requests_total{job="decree-good", instance="a"}', values: 0+100x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeRequestsFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad}
            exp_annotations: {summary: "Over 5% of the requests fail"}
  - interval: 1m
    input_series:
      - {series: 'decree_connections{job="decree-bad", instance="a"}', values: 95x30}
      - {series: 'decree_connections_max{job="decree-bad", instance="a"}', values: 100x30}
      - {series: 'decree_connections{job="decree-good", instance="a"}', values: 85x30}
      - {series: 'decree_connections_max{job="decree-good", instance="a"}', values: 100x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeConnectionsNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a}
            exp_annotations: {summary: "A node has nearly reached its connection limit"}
  - interval: 1m
    input_series:
      - {series: 'decree_certificate_expiry_timestamp_seconds{job="decree-bad", instance="a"}', values: 86400x30}
      - {series: 'decree_certificate_expiry_timestamp_seconds{job="decree-good", instance="a"}', values: 8640000x30}
      - {series: 'decree_certificate_expiry_timestamp_seconds{job="decree-short-lived", instance="a"}', values: 86400x30}
      - {series: 'decree_certificate_renewal_timestamp_seconds{job="decree-short-lived", instance="a"}', values: 64800x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad, instance: a}
            exp_annotations: {summary: "A certificate expires within 30 days"}
  - interval: 1m
    input_series:
      - {series: 'decree_last_backup_timestamp_seconds{job="decree-bad", instance="a"}', values: -100000x30}
      - {series: 'decree_last_backup_timestamp_seconds{job="decree-good", instance="a"}', values: -1000x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad}
            exp_annotations: {summary: "The last good backup is over 26 hours old"}
  - interval: 1m
    input_series:
      - {series: 'decree_build_info{job="decree-bad", instance="a", version="1"}', values: 1x90}
      - {series: 'decree_build_info{job="decree-bad", instance="a", version="2"}', values: 1x90}
      - {series: 'decree_build_info{job="decree-good", instance="a", version="1"}', values: 1x90}
      - {series: 'decree_build_info{job="decree-good", instance="a", version="2"}', values: 1x5 stale}
    alert_rule_test:
      - eval_time: 80m
        alertname: DecreeVersionSkew
        exp_alerts:
          - exp_labels: {severity: warning, job: decree-bad}
            exp_annotations: {summary: "Members run different versions"}
  - interval: 1m
    input_series:
      - {series: 'decree_has_leader{namespace="bad", job="decree", instance="a"}', values: 0x30}
      - {series: 'decree_has_leader{namespace="good", job="decree", instance="b"}', values: 1x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: DecreeUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, namespace: bad, job: decree}
            exp_annotations: {summary: "No node of the cluster has a leader"}
