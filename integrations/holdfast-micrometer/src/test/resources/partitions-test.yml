# For promtool: when the alerts for partitions fire. Each group has one situation.
rule_files:
  - alerts.yml
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      # b crashes after a minute, and a has its share 45 s later.
      - series: holdfast_partitions_configured{job="shop", instance="a", store="redis", partition_group="crash"}
        values: 8x60
      - series: holdfast_partitions_owned{job="shop", instance="a", store="redis", partition_group="crash"}
        values: 4x6 8x53
      - series: holdfast_partitions_configured{job="shop", instance="b", store="redis", partition_group="crash"}
        values: 8x3 stale
      - series: holdfast_partitions_owned{job="shop", instance="b", store="redis", partition_group="crash"}
        values: 4x3 stale
      # One partition has no owner from the first minute, until both members leave after ten.
      - series: holdfast_partitions_configured{job="shop", instance="a", store="redis", partition_group="outbox"}
        values: 8x39 0x20
      - series: holdfast_partitions_owned{job="shop", instance="a", store="redis", partition_group="outbox"}
        values: 4x39 0x20
      - series: holdfast_partitions_configured{job="shop", instance="b", store="redis", partition_group="outbox"}
        values: 8x39 0x20
      - series: holdfast_partitions_owned{job="shop", instance="b", store="redis", partition_group="outbox"}
        values: 4x3 3x35 0x20
      # Healthy groups of the same name must not hide that: another job, namespace and store.
      - series: holdfast_partitions_configured{job="mail", instance="c", store="redis", partition_group="outbox"}
        values: 8x60
      - series: holdfast_partitions_owned{job="mail", instance="c", store="redis", partition_group="outbox"}
        values: 8x60
      - series: holdfast_partitions_configured{job="shop", namespace="test", instance="d", store="redis", partition_group="outbox"}
        values: 8x60
      - series: holdfast_partitions_owned{job="shop", namespace="test", instance="d", store="redis", partition_group="outbox"}
        values: 8x60
      - series: holdfast_partitions_configured{job="shop", instance="a", store="etcd", partition_group="outbox"}
        values: 8x60
      - series: holdfast_partitions_owned{job="shop", instance="a", store="etcd", partition_group="outbox"}
        values: 8x60
    alert_rule_test:
      - alertname: HoldfastPartitionUnowned
        eval_time: 1m30s
        exp_alerts: []
      - alertname: HoldfastPartitionUnowned
        eval_time: 3m45s
        exp_alerts: []
      - alertname: HoldfastPartitionUnowned
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: shop, store: redis, partition_group: outbox}
            exp_annotations:
              summary: The group outbox of shop has partitions without an owner
              description: "1 without an owner. Find them with: holdfast partitions NAME"
      - alertname: HoldfastPartitionUnowned
        eval_time: 10m
        exp_alerts: []

  - interval: 15s
    input_series:
      # One exception counts for a minute.
      - series: holdfast_partitions_failing{instance="a", store="redis", partition_group="once"}
        values: 1x4 0x75
      - series: holdfast_partitions_configured{instance="a", store="redis", partition_group="once"}
        values: 8x80
      # Its member leaves after 12 minutes.
      - series: holdfast_partitions_failing{instance="a", store="redis", partition_group="always"}
        values: 2x47 0x32
      - series: holdfast_partitions_configured{instance="a", store="redis", partition_group="always"}
        values: 8x47 0x32
      # All workers fail, so the member gives up its share, and tries again every four minutes.
      - series: holdfast_partitions_failing{instance="a", store="redis", partition_group="broken"}
        values: 4 0x15 4 0x15 4 0x15 4 0x30
      - series: holdfast_partitions_configured{instance="a", store="redis", partition_group="broken"}
        values: 8x80
    alert_rule_test:
      - alertname: HoldfastWorkersFail
        eval_time: 9m45s
        exp_alerts: []
      - alertname: HoldfastWorkersFail
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, store: redis, partition_group: always}
            exp_annotations:
              summary: Workers of the group always keep failing on a
              description: Its log names the partitions, and has the exceptions.
          - &broken
            exp_labels: {severity: warning, instance: a, store: redis, partition_group: broken}
            exp_annotations:
              summary: Workers of the group broken keep failing on a
              description: Its log names the partitions, and has the exceptions.
      - alertname: HoldfastWorkersFail
        eval_time: 12m
        exp_alerts: [*broken]
      - alertname: HoldfastWorkersFail
        eval_time: 18m
        exp_alerts: []
