# Cases for the rule in docs/nightly-jobs.md. Time begins at 0, with one sample per minute.
# The job is due after 3 h (10800), and again after 27 h (97200).
rule_files: [alerts.yml]
tests:
  - name: the job finishes after an hour, while one instance has an old value and one restarts
    interval: 1m
    input_series:
      - series: billing_due_seconds{instance="a"}
        values: 10800x240 97200x200 stale 0 97200x1200
      - series: billing_due_seconds{instance="b"}
        values: 10800x1640
    alert_rule_test:
      - {alertname: BillingOverdue, eval_time: 3h59m}
      - {alertname: BillingOverdue, eval_time: 7h23m}
      - {alertname: BillingOverdue, eval_time: 27h}

  - name: the job does not succeed until five hours after its due time
    interval: 1m
    input_series:
      - series: billing_due_seconds{instance="a"}
        values: 10800x480 97200x60
    alert_rule_test:
      - {alertname: BillingOverdue, eval_time: 5h4m}
      - alertname: BillingOverdue
        eval_time: 5h6m
        exp_alerts: &firing
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Billing is two hours overdue, or no instance reports its progress
      - {alertname: BillingOverdue, eval_time: 8h, exp_alerts: *firing}
      - {alertname: BillingOverdue, eval_time: 8h2m}

  - name: no instance has ever read the progress
    interval: 1m
    input_series:
      - series: billing_due_seconds{instance="a"}
        values: 0x180
    alert_rule_test:
      # In this test, the time 0 is recent for two hours.
      - {alertname: BillingOverdue, eval_time: 2h6m, exp_alerts: *firing}

  - name: the series disappears
    interval: 1m
    input_series:
      - series: billing_due_seconds{instance="a"}
        values: 97200x60 stale
    alert_rule_test:
      - {alertname: BillingOverdue, eval_time: 1h}
      - {alertname: BillingOverdue, eval_time: 1h7m, exp_alerts: *firing}

  - name: the series has never existed
    interval: 1m
    alert_rule_test:
      - {alertname: BillingOverdue, eval_time: 6m, exp_alerts: *firing}
