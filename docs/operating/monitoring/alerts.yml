# Prometheus alert rules for holdfast-micrometer; see docs/operating/metrics.md.
# The limits in seconds are for the default session TTL of 30 s and for jobs of less than an hour.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastAcquisitionsFail
        # Errors that end within a minute, as after a failover, stay in the 2m range for less than
        # the 3m of "for". The three conditions are:
        # 1. Most acquisitions fail.
        # 2. Some keep failing, as with one failed primary of a Cluster. Three errors are tolerated.
        # 3. All fail, on an instance that locks only every few minutes.
        expr: |
          sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{outcome="error"}[2m]))
            > 0.5 * sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{via!="local"}[2m]))
          or sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{outcome="error"}[2m]))
            > 3 + 0.05 * sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{via!="local"}[2m]))
          or (
            sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{outcome="error"}[10m])) > 0
            and sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{outcome="error"}[10m] offset 10m)) > 0
            unless sum by (instance, store) (increase(holdfast_lock_acquire_seconds_count{outcome=~"acquired|busy"}[10m])) > 0
          )
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} keeps failing to acquire locks in {{ $labels.store }}"
          description: "Its health details and its exceptions have the reason. Check the store with: holdfast doctor"

      - alert: HoldfastSessionLost
        expr: increase(holdfast_session_losses_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} lost its session in {{ $labels.store }}, and all its locks"
          description: "Reason: {{ $labels.reason }}. Work may have continued without its lock."

      - alert: HoldfastLeaseLost
        # If some lease times run out on purpose, give those locks a group and add lock!="GROUP".
        expr: increase(holdfast_lock_hold_seconds_count{outcome="lost"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lost a lease in {{ $labels.store }}"
          description: "Its log names the lock and the reason. Work may have continued without its lock."

      - alert: HoldfastRenewalsFail
        # A third of the TTL. With a renewal every 10 s, validity stays above about 19 s.
        expr: holdfast_session_validity_seconds < 10
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} can't renew its session in {{ $labels.store }}"
          description: "All its locks will be lost in {{ $value | humanizeDuration }} unless the store responds."

      - alert: HoldfastLockHeldLong
        expr: holdfast_lock_held_oldest_seconds > 3600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has held a lock for {{ $value | humanizeDuration }}"
          description: "Check for a leaked lease or a hung holder with: holdfast ls"

      - alert: HoldfastWaitersGrow
        expr: min_over_time(holdfast_lock_waiting[5m]) > 0 and deriv(holdfast_lock_waiting[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The number of lock waiters on {{ $labels.instance }} is growing"
          description: "{{ $value }} waiting. Check for contention or a stuck lock."

      - alert: HoldfastQueueLong
        # Keep the limit below the size of your thread pools. Standby election candidates count too.
        expr: holdfast_lock_waiting >= 10
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has had many lock waiters for 10 minutes"
          description: "{{ $value }} waiting. Find the lock with: holdfast ls --watch"

      - alert: HoldfastPartitionUnowned
        # After a crash, the handover takes about one TTL. The labels after "by" must be equal for
        # all members of a group, and must separate groups that only have the same name.
        expr: |
          max by (job, namespace, store, partition_group) (holdfast_partitions_configured)
            - sum by (job, namespace, store, partition_group) (holdfast_partitions_owned) > 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "The group {{ $labels.partition_group }} of {{ $labels.job }} has partitions without an owner"
          description: "{{ $value }} without an owner. Find them with: holdfast partitions NAME"

      - alert: HoldfastWorkersFail
        # One exception counts for a minute, so it stays in the range for less than the 10m of "for".
        # The range spans the four minutes for which a failing member can give up its share.
        expr: max_over_time(holdfast_partitions_failing[5m]) > 0 and holdfast_partitions_configured > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Workers of the group {{ $labels.partition_group }} keep failing on {{ $labels.instance }}"
          description: "Its log names the partitions, and has the exceptions."
