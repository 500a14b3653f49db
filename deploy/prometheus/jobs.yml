# Alert rules for scheduled jobs. The metrics come from your application, through OpenTelemetry's AddMeter("Quorate.Jobs").
# After a change, run: promtool test rules jobs.test.yml
groups:
  - name: quorate-jobs
    rules:
      - alert: QuorateJobDeadLetters
        expr: max by (job, namespace, cluster, quorate_job_scope, quorate_job_name) (quorate_job_dead_letters) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} occurrences of the job {{ $labels.quorate_job_name }} have failed in every attempt.'
          runbook: docs/build/jobs.md#monitoring

      - alert: QuorateJobLate
        expr: max by (job, namespace, cluster, quorate_job_scope, quorate_job_name) (quorate_job_overdue_seconds) > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'An occurrence of the job {{ $labels.quorate_job_name }} has waited for {{ $value | humanizeDuration }}.'
          runbook: docs/build/jobs.md#monitoring

      - alert: QuorateJobsDegraded
        expr: max by (job, namespace, cluster) (quorate_job_problems) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The health check quorate-jobs has been degraded for 15 minutes. Its description and the log give the reason.'
          runbook: docs/build/jobs.md#monitoring
