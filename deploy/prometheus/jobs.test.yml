rule_files:
  - jobs.yml

tests:
  - name: a dead letter
    interval: 1m
    input_series:
      - series: 'quorate_job_dead_letters{job="shop"}'
        values: 1x20
      - series: 'quorate_job_dead_letters{job="billing"}'
        values: 0x20
    promql_expr_test:
      - expr: group by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateJobDeadLetters",job="shop"}'
            value: 1

  - name: an occurrence that is over five minutes late
    interval: 1m
    input_series:
      - series: 'quorate_job_overdue_seconds{job="shop"}'
        values: 301x20
      - series: 'quorate_job_overdue_seconds{job="billing"}'
        values: 300x20
    promql_expr_test:
      - expr: group by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateJobLate",job="shop"}'
            value: 1

  - name: a lasting problem
    interval: 1m
    input_series:
      - series: 'quorate_job_problems{job="shop"}'
        values: 1x20
      - series: 'quorate_job_problems{job="billing"}'
        values: 0x20
    promql_expr_test:
      - expr: group by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateJobsDegraded",job="shop"}'
            value: 1
