# Alerts on a Quorate cluster. `quoratectl doctor` tells what to do about most of them, and
# docs/operations/monitoring.md#alerts links each to its page of the manual.
groups:
  - name: quorate
    rules:
      # Pods that are found by their annotations share a job with others, and etcd has metrics of the
      # same names. So a member is what has reported Quorate's version, or is labelled as one.
      - record: quorate:up
        expr: >-
          up{app_kubernetes_io_name="quorate"} or up{job=~".*quorate.*"}
          or (up and ignoring (version, exported_version) last_over_time(quorate_version[7d]))

      - alert: QuorateMemberDown
        expr: quorate:up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Start it again. The cluster serves as long as a majority is up.

      # With service discovery a member that is gone has no `up` at all.
      - alert: QuorateMemberUnreachable
        expr: etcd_network_active_peers == 0 and on (job, instance) quorate_version
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no connection to member {{ $labels.Remote }}"

      - alert: QuorateNotMonitored
        expr: absent(quorate:up)
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: Prometheus knows no member of Quorate

      - alert: QuorateNoQuorum
        expr: >-
          count by (job, namespace, kubernetes_namespace) (quorate:up == 0)
          >= count by (job, namespace, kubernetes_namespace) (quorate:up) / 2
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "a majority of the members of {{ or $labels.namespace $labels.kubernetes_namespace $labels.job }} is down: nothing can be written"

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader == 0 and on (job, instance) quorate_version
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} knows no leader"
          description: Too few members are up, or they do not reach each other on the peer port.

      - alert: QuorateAlarm
        expr: etcd_debugging_server_alarms > 0 and on (job, instance) quorate_version
        labels: { severity: critical }
        annotations:
          summary: "the cluster refuses writes: alarm {{ $labels.alarm_type }} of member {{ $labels.server_id }}"
          description: NOSPACE stands for the quota, CORRUPT for data that differs from that of the others.

      - alert: QuorateManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 4 and on (job, instance) quorate_version
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} changes of leader in 15 minutes"
          description: The disks, the network or the processors are too slow for --election-timeout.

      - alert: QuorateSlowDisk
        expr: >-
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
          and on (job, instance) quorate_version
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits {{ $value | humanizeDuration }} for its disk at the 99th percentile"

      - alert: QuorateDiskHangs
        expr: quorate_disk_wal_write_pending_seconds > 10 or quorate_disk_state_pending_seconds > 10
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has waited {{ $value | humanizeDuration }} for one read or write of its disk"

      - alert: QuorateDiskSpaceLow
        expr: quorate_disk_space_low == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is low on space in its {{ $labels.directory }} directory"
          description: A backup or a snapshot may not fit, and the member stops when the disk is full.

      - alert: QuorateQuotaNear
        expr: >-
          etcd_mvcc_db_total_size_in_use_in_bytes > 0.85 * etcd_server_quota_backend_bytes
          and etcd_server_quota_backend_bytes > 0 and on (job, instance) quorate_version
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the store of {{ $labels.instance }} takes more than 85% of its quota"
          description: >-
            Old revisions are compacted already, so this is data. Delete keys, or raise --quota-backend-bytes.

      - alert: QuorateDataQuotaNear
        expr: >-
          quorate_data_size_in_use_bytes > 0.85 * quorate_data_quota_bytes
          and quorate_data_quota_bytes > 0 and quorate_data_evicts == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Redis and Memcached data takes more than 85% of its quota on {{ $labels.instance }}"
          description: At 100% their writes fail. Delete keys, raise --quota-data-bytes, or let keys be evicted.

      - alert: QuorateTableQuotaNear
        expr: >-
          quorate_dynamodb_size_in_use_bytes > 0.85 * quorate_dynamodb_quota_bytes
          and quorate_dynamodb_quota_bytes > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "DynamoDB tables take more than 85% of their quota on {{ $labels.instance }}"
          description: At 100% puts and updates fail. Delete items, tables or their backups, or raise --quota-table-bytes.

      # The backup reads from one member at a time, and a member that restarts forgets it.
      - alert: QuorateBackupLags
        expr: time() - (max by (job, namespace, kubernetes_namespace) (max_over_time(quorate_backup_restorable_timestamp_seconds[1d])) > 0) > 120
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The continuous backup is {{ $value | humanizeDuration }} behind the cluster"
          description: See the output of quoratectl backup save --continuous, or start it again.

      - alert: QuorateCertificateExpires
        expr: (quorate_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.role }} certificate of {{ $labels.instance }}, or its issuer, expires within 14 days"
          description: After that, new connections fail. Replace the files; members need no restart.

      - alert: QuorateProposalsFail
        expr: rate(etcd_server_proposals_failed_total[5m]) > 0.1 and on (job, instance) quorate_version
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} loses {{ $value | humanize }} writes a second"

      - alert: QuorateFewFileDescriptors
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) quorate_version
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its file descriptors"
          description: Raise LimitNOFILE or ulimit -n. The member refuses connections before it runs out.

      - alert: QuorateCommandFault
        expr: increase(quorate_server_apply_faults_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Redis, Memcached or DynamoDB clients may have noticed a fault in Quorate on {{ $labels.instance }}: its log tells where"
