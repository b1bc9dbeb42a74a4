# For `promtool test rules`: one job finds Quorate, etcd and others by the annotations of their pods.
rule_files: [../../deploy/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series:
      # Of three members, one has ended and one has never answered.
      - { series: 'up{job="pods", namespace="shop", instance="q0"}', values: 1x20 }
      - {
          series: 'quorate_version{job="pods", namespace="shop", instance="q0", version="1"}',
          values: 1x20,
        }
      - {
          series: 'etcd_server_has_leader{job="pods", namespace="shop", instance="q0"}',
          values: 0x20,
        }
      - { series: 'up{job="pods", namespace="shop", instance="q1"}', values: 1 0x19 }
      - {
          series: 'quorate_version{job="pods", namespace="shop", instance="q1", version="1"}',
          values: 1 stale,
        }
      - {
          series: 'up{job="pods", namespace="shop", instance="q2", app_kubernetes_io_name="quorate"}',
          values: 0x20,
        }
      # Another cluster is well.
      - { series: 'up{job="pods", namespace="blog", instance="q3"}', values: 1x20 }
      - {
          series: 'quorate_version{job="pods", namespace="blog", instance="q3", version="1"}',
          values: 1x20,
        }
      - { series: 'up{job="pods", namespace="blog", instance="q4"}', values: 1x20 }
      - {
          series: 'quorate_version{job="pods", namespace="blog", instance="q4", version="1"}',
          values: 1x20,
        }
      # etcd is not.
      - { series: 'up{job="pods", namespace="shop", instance="e0"}', values: 0x20 }
      - { series: 'up{job="pods", namespace="shop", instance="e1"}', values: 1x20 }
      - {
          series: 'etcd_server_has_leader{job="pods", namespace="shop", instance="e1"}',
          values: 0x20,
        }
      - {
          series: 'etcd_network_active_peers{job="pods", namespace="shop", instance="e1"}',
          values: 0x20,
        }
      - {
          series: 'etcd_debugging_server_alarms{job="pods", namespace="shop", instance="e1"}',
          values: 1x20,
        }
    promql_expr_test:
      - expr: count by (alertname, namespace, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", namespace="shop", instance="q1"}', value: 1 }
          - { labels: '{alertname="QuorateMemberDown", namespace="shop", instance="q2"}', value: 1 }
          - { labels: '{alertname="QuorateNoLeader", namespace="shop", instance="q0"}', value: 1 }
          - { labels: '{alertname="QuorateNoQuorum", namespace="shop"}', value: 1 }
  - interval: 1m
    input_series:
      - { series: 'quorate_dynamodb_size_in_use_bytes{instance="full"}', values: 90x20 }
      - { series: 'quorate_dynamodb_quota_bytes{instance="full"}', values: 100x20 }
      - { series: 'quorate_dynamodb_size_in_use_bytes{instance="unlimited"}', values: 90x20 }
      - { series: 'quorate_dynamodb_quota_bytes{instance="unlimited"}', values: 0x20 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateTableQuotaNear", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{instance="full"}', value: 1 }]
  - interval: 1m
    input_series:
      # In "moved" the backup has gone on at another member. In "dead" it has stopped, and its
      # member was restarted.
      - series: 'quorate_backup_restorable_timestamp_seconds{namespace="moved", instance="a"}'
        values: 60x20
      - series: 'quorate_backup_restorable_timestamp_seconds{namespace="moved", instance="b"}'
        values: 0+60x20
      - series: 'quorate_backup_restorable_timestamp_seconds{namespace="dead", instance="c"}'
        values: 0 60 0x18
      - series: 'quorate_backup_restorable_timestamp_seconds{namespace="none", instance="d"}'
        values: 0x20
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertname="QuorateBackupLags", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{namespace="dead"}', value: 1 }]
