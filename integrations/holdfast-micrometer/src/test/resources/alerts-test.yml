# For promtool: what each alert rule does with series that call for it, and with such that do not.
rule_files:
  - alerts.yml
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - series: holdfast_session_losses_total{instance="a", store="redis", reason="expired"}
        values: 0x7 1x60
      - series: holdfast_session_losses_total{instance="a", store="redis", reason="taken"}
        values: 3x67
    alert_rule_test:
      - alertname: HoldfastSessionLost
        eval_time: 1m30s
        exp_alerts: []
      - alertname: HoldfastSessionLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, store: redis, reason: expired}
            exp_annotations:
              summary: a lost its session in redis, and all its locks
              description: "Reason: expired. Work may have continued without its lock."
      - alertname: HoldfastSessionLost
        eval_time: 15m
        exp_alerts: []

  - interval: 15s
    input_series:
      - series: holdfast_session_validity_seconds{instance="a", store="redis"}
        values: 28 21 26 9
      - series: holdfast_session_validity_seconds{instance="idle", store="redis"}
        values: NaN NaN NaN NaN
    alert_rule_test:
      - alertname: HoldfastRenewalsFail
        eval_time: 30s
        exp_alerts: []
      - alertname: HoldfastRenewalsFail
        eval_time: 45s
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, store: redis}
            exp_annotations:
              summary: a can't renew its session in redis
              description: All its locks will be lost in 9s unless the store responds.

  - interval: 1m
    input_series:
      - series: holdfast_lock_held_oldest_seconds{instance="a", store="redis"}
        values: 0+60x70
    alert_rule_test:
      - alertname: HoldfastLockHeldLong
        eval_time: 59m
        exp_alerts: []
      - alertname: HoldfastLockHeldLong
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, store: redis}
            exp_annotations:
              summary: a has held a lock for 1h 1m 0s
              description: "Check for a leaked lease or a hung holder with: holdfast ls"

  - interval: 15s
    input_series:
      - series: holdfast_lock_waiting{instance="growing", store="redis", kind="lock"}
        values: 0+1x80
      - series: holdfast_lock_waiting{instance="busy", store="redis", kind="lock"}
        values: 50x80
      - series: holdfast_lock_waiting{instance="bursts", store="redis", kind="lock"}
        values: 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9 0 9
    alert_rule_test:
      - alertname: HoldfastWaitersGrow
        eval_time: 10m
        exp_alerts: []
      - alertname: HoldfastWaitersGrow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: growing, store: redis, kind: lock}
            exp_annotations:
              summary: The number of lock waiters on growing is growing
              description: 40 waiting. Check for contention or a stuck lock.

  - interval: 15s
    input_series:
      - series: holdfast_lock_hold_seconds_count{instance="a", store="redis", outcome="lost"}
        values: 0x7 1x60
      - series: holdfast_lock_hold_seconds_count{instance="a", store="redis", outcome="released"}
        values: 0+9x68
      - series: holdfast_lock_hold_seconds_count{instance="restarted", store="redis", outcome="lost"}
        values: 3x7 0x60
    alert_rule_test:
      - alertname: HoldfastLeaseLost
        eval_time: 1m30s
        exp_alerts: []
      - alertname: HoldfastLeaseLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, store: redis, outcome: lost}
            exp_annotations:
              summary: a lost a lease in redis
              description: Its log names the lock and the reason. Work may have continued without its lock.
      - alertname: HoldfastLeaseLost
        eval_time: 15m
        exp_alerts: []

  - interval: 1m
    input_series:
      - series: holdfast_lock_waiting{instance="exhausted", store="redis", kind="lock"}
        values: 0 200x49 0x5
      - series: holdfast_lock_waiting{instance="few", store="redis", kind="lock"}
        values: 3x55
      - series: holdfast_lock_waiting{instance="bursts", store="redis", kind="lock"}
        values: 200x7 0 200x7 0x40
    alert_rule_test:
      - alertname: HoldfastQueueLong
        eval_time: 10m
        exp_alerts: []
      - alertname: HoldfastQueueLong
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: exhausted, store: redis, kind: lock}
            exp_annotations:
              summary: exhausted has had many lock waiters for 10 minutes
              description: "200 waiting. Find the lock with: holdfast ls --watch"
      - alertname: HoldfastQueueLong
        eval_time: 53m
        exp_alerts: []
