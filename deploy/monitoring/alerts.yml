# The alerts of a Decree cluster. docs/monitoring.md gives the remedy for each.
groups:
  - name: decree
    rules:
      - alert: DecreeNodeDown
        expr: up{job=~".*decree.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "A Decree node does not respond"}
      - alert: DecreeUnavailable
        expr: max by (namespace, job) (decree_has_leader or 0 * up{job=~".*decree.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No node of the cluster has a leader"}
      - alert: DecreeNodeNotReady
        expr: decree_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A Decree node is not ready"}
      - alert: DecreeAlarm
        expr: max by (namespace, job, kind) (decree_alarms) > 0
        labels: {severity: critical}
        annotations: {summary: "The cluster has raised an alarm"}
      - alert: DecreeCorruption
        expr: decree_problems{code="corruption"} > 0
        labels: {severity: critical}
        annotations: {summary: "A node has found a corrupt file"}
      - alert: DecreeDiskFull
        expr: decree_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A node has reached its disk reserve or store quota"}
      - alert: DecreeDiskLow
        expr: decree_problems{code="disk_space"} > 0 and ignoring (code) decree_disk_full == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A node is running out of disk space"}
      - alert: DecreeSlowDisk
        expr: histogram_quantile(0.99, rate(decree_log_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Log syncs take over 100 ms"}
      - alert: DecreeFrequentElections
        expr: max by (namespace, job) (sum by (namespace, job, instance) (increase(decree_leader_changes_total[15m]))) > 6
        labels: {severity: warning}
        annotations: {summary: "The leader changes often"}
      - alert: DecreePeerLagging
        expr: min by (namespace, job, peer) (decree_peer_lag_slots and decree_peer_connected == 1) > 10000
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A member is far behind"}
      - alert: DecreePeerDisconnected
        expr: decree_peer_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A node cannot reach another member"}
      - alert: DecreeRequestsFailing
        expr: >
          sum by (namespace, job) (rate(decree_request_errors_total{code=~"UNAVAILABLE|DEADLINE_EXCEEDED|RESOURCE_EXHAUSTED|INTERNAL", reason!="too_stale"}[5m]))
          / sum by (namespace, job) (rate(decree_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 5% of the requests fail"}
      - alert: DecreeConnectionsNearLimit
        expr: decree_connections / decree_connections_max > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A node has nearly reached its connection limit"}
      - alert: DecreeCertificateExpiring
        expr: >
          decree_certificate_expiry_timestamp_seconds - time() < 30 * 86400
          unless decree_certificate_renewal_timestamp_seconds > time()
        labels: {severity: warning}
        annotations: {summary: "A certificate expires within 30 days"}
      - alert: DecreeBackupOld
        expr: time() - max by (namespace, job) (decree_last_backup_timestamp_seconds) > 26 * 3600
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The last good backup is over 26 hours old"}
      - alert: DecreeVersionSkew
        expr: count by (namespace, job) (count by (namespace, job, version) (decree_build_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Members run different versions"}
