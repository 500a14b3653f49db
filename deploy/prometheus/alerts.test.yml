# Run with: promtool test rules alerts.test.yml
# Each test lists all alerts that fire. In the test of an alert, cluster a has the fault, and cluster b stays within the limit.
rule_files:
  - alerts.yml
evaluation_interval: 30s
tests:
  - name: a healthy cluster never alerts
    interval: 1m
    input_series:
      - series: 'up{job="quorate-b"}'
        values: 1x40
      - series: 'quorate_member_linked{job="quorate-b",id="1",member="3"}'
        values: 1x40
      - series: 'quorate_status_level{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_replica_serving{job="quorate-b",id="1"}'
        values: 1x40
      - series: 'quorate_group_partitions_unavailable{job="quorate-b",id="1",group="g"}'
        values: 0x40
      - series: 'quorate_partition_voters{job="quorate-b",id="1",group="g",partition="1"}'
        values: 3x40
      - series: 'quorate_partition_voters_available{job="quorate-b",id="1",group="g",partition="1"}'
        values: 3x40
      - series: 'quorate_partitions_emptied_total{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_member_lag{job="quorate-b",id="1",member="3",group="g"}'
        values: 0x19 900 0x20
      - series: 'quorate_elections_total{job="quorate-b",id="1"}'
        values: 0x10 3x30
      - series: 'quorate_gossip_caught_up{job="quorate-b",id="1",group="s"}'
        values: 1x40
      - series: 'quorate_disk_free_bytes{job="quorate-b",id="1"}'
        values: 100x40
      - series: 'quorate_disk_size_bytes{job="quorate-b",id="1"}'
        values: 1000x40
      - series: 'quorate_journal_low_space{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="0.01"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="0.1"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="0.25"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="+Inf"}'
        values: 0+60x40
      - series: 'quorate_fsync_pending_seconds{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_journal_damaged{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_snapshots_failed_total{job="quorate-b",id="1"}'
        values: 0x10 1x30
      - series: 'quorate_memory_used_bytes{job="quorate-b",id="1"}'
        values: 80x40
      - series: 'quorate_memory_limit_bytes{job="quorate-b",id="1"}'
        values: 100x40
      - series: 'quorate_memory_level{job="quorate-b",id="1"}'
        values: 1x40
      - series: 'quorate_memory_refused_total{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_memory_watches_refused_total{job="quorate-b",id="1"}'
        values: 4x40
      - series: 'quorate_writes_refused{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="0.01"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="0.5"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="1"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="+Inf"}'
        values: 0+60x40
      - series: 'quorate_loop_longest_turn_seconds{job="quorate-b",id="1"}'
        values: 0.1x40
      - series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate-b",id="1",certificate="member"}'
        values: 1300000x40
      - series: 'quorate_backup_failures_total{job="quorate-b",id="1"}'
        values: 2x40
      - series: 'quorate_backup_age_seconds{job="quorate-b",id="1"}'
        values: 7200x40
      - series: 'quorate_backup_interval_seconds{job="quorate-b",id="1"}'
        values: 3600x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (last_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []

  - name: QuorateMemberDown
    interval: 1m
    input_series:
      - series: 'up{job="quorate-a"}'
        values: 0x40
      - series: 'up{job="quorate-b"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemberDown",job="quorate-a"}'
            value: 1

  - name: QuorateMemberUnreachable
    interval: 1m
    input_series:
      - series: 'quorate_member_linked{job="quorate-a",id="1",member="3"}'
        values: 0x40
      - series: 'quorate_member_linked{job="quorate-b",id="1",member="3"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemberUnreachable",job="quorate-a"}'
            value: 1

  - name: QuorateClusterAbsent
    interval: 1m
    input_series:
      - series: 'quorate_status_level{job="quorate-a",id="1"}'
        values: 0 0 stale
      - series: 'quorate_status_level{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateClusterAbsent",job="quorate-a"}'
            value: 1

  - name: QuorateQuorumLost
    interval: 1m
    input_series:
      - series: 'quorate_replica_serving{job="quorate-a",id="1"}'
        values: 0x40
      - series: 'quorate_replica_serving{job="quorate-b",id="1"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateQuorumLost",job="quorate-a"}'
            value: 1

  - name: QuorateClusterConflict
    interval: 1m
    input_series:
      - series: 'quorate_cluster_conflict{job="quorate-a",id="1"}'
        values: 1x40
      - series: 'quorate_cluster_conflict{job="quorate-a",id="2"}'
        values: 0x40
      - series: 'quorate_cluster_conflict{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateClusterConflict",job="quorate-a"}'
            value: 1

  - name: QuorateClusterReplaced
    interval: 1m
    input_series:
      - series: 'quorate_cluster_id{job="quorate-a",id="1"}'
        values: 77x5 stale
      - series: 'quorate_cluster_id{job="quorate-a",id="2"}'
        values: _x15 55x25
      - series: 'quorate_cluster_id{job="quorate-b",id="1"}'
        values: 0x3 66x5 stale
      - series: 'quorate_cluster_id{job="quorate-b",id="2"}'
        values: _x15 66x25
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateClusterReplaced",job="quorate-a"}'
            value: 1

  - name: QuorateTooFewVoters
    interval: 1m
    input_series:
      - series: 'quorate_cluster_voter_target{job="quorate-a",id="1"}'
        values: 3x40
      - series: 'quorate_members_voting{job="quorate-a",id="1"}'
        values: 2x40
      - series: 'quorate_replica_serving{job="quorate-a",id="1"}'
        values: 1x40
      - series: 'quorate_cluster_voter_target{job="quorate-b",id="1"}'
        values: 3x40
      - series: 'quorate_members_voting{job="quorate-b",id="1"}'
        values: 3x16 2x3 3x20
      - series: 'quorate_replica_serving{job="quorate-b",id="1"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateTooFewVoters",job="quorate-a"}'
            value: 1

  - name: QuorateMemberNotServing
    interval: 1m
    input_series:
      - series: 'quorate_status_level{job="quorate-a",id="1"}'
        values: 2x40
      - series: 'quorate_status_level{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemberNotServing",job="quorate-a"}'
            value: 1

  - name: QuoratePartitionUnavailable
    interval: 1m
    input_series:
      - series: 'quorate_group_partitions_unavailable{job="quorate-a",id="1",group="g"}'
        values: 1x40
      - series: 'quorate_group_partitions_unavailable{job="quorate-b",id="1",group="g"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuoratePartitionUnavailable",job="quorate-a"}'
            value: 1

  - name: QuoratePartitionDegraded
    interval: 1m
    input_series:
      - series: 'quorate_partition_voters{job="quorate-a",id="1",group="g",partition="1"}'
        values: 3x40
      - series: 'quorate_partition_voters{job="quorate-b",id="1",group="g",partition="1"}'
        values: 3x40
      - series: 'quorate_partition_voters_available{job="quorate-a",id="1",group="g",partition="1"}'
        values: 2x40
      - series: 'quorate_partition_voters_available{job="quorate-b",id="1",group="g",partition="1"}'
        values: 3x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuoratePartitionDegraded",job="quorate-a"}'
            value: 1

  - name: QuoratePartitionEmptied
    interval: 1m
    input_series:
      - series: 'quorate_partitions_emptied_total{job="quorate-a",id="1"}'
        values: 0x15 1x25
      - series: 'quorate_partitions_emptied_total{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuoratePartitionEmptied",job="quorate-a"}'
            value: 1

  - name: QuoratePartitionEmptied, before the first scrape of a new pod or of a restarted member
    interval: 1m
    input_series:
      - series: 'quorate_partitions_emptied_total{job="quorate-a",id="1",instance="old"}'
        values: 0x16 stale
      - series: 'quorate_partitions_emptied_total{job="quorate-a",id="1",instance="new"}'
        values: _x18 4x10
      - series: 'quorate_uptime_seconds{job="quorate-a",id="1",instance="new"}'
        values: _x18 10+60x10
      - series: 'quorate_partitions_emptied_total{job="quorate-b",id="1"}'
        values: 4x30
      - series: 'quorate_uptime_seconds{job="quorate-b",id="1"}'
        values: 900x30
      - series: 'quorate_partitions_emptied_total{job="quorate-c",id="1"}'
        values: 4x30
      - series: 'quorate_uptime_seconds{job="quorate-c",id="1"}'
        values: 90000x17 899x10
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuoratePartitionEmptied",job="quorate-a"}'
            value: 1
          - labels: '{alertname="QuoratePartitionEmptied",job="quorate-c"}'
            value: 1

  - name: QuorateFollowerLagging
    interval: 1m
    input_series:
      - series: 'quorate_member_lag{job="quorate-a",id="1",member="3",group="g"}'
        values: 500x40
      - series: 'quorate_member_lag{job="quorate-b",id="1",member="3",group="g"}'
        values: 0x19 900 0x20
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateFollowerLagging",job="quorate-a"}'
            value: 1

  - name: QuorateFrequentElections
    interval: 1m
    input_series:
      - series: 'quorate_elections_total{job="quorate-a",id="1"}'
        values: 0+1x40
      - series: 'quorate_elections_total{job="quorate-b",id="1"}'
        values: 0x10 3x30
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateFrequentElections",job="quorate-a"}'
            value: 1

  - name: QuorateGossipBehind
    interval: 1m
    input_series:
      - series: 'quorate_gossip_caught_up{job="quorate-a",id="1",group="s"}'
        values: 0x40
      - series: 'quorate_gossip_caught_up{job="quorate-b",id="1",group="s"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateGossipBehind",job="quorate-a"}'
            value: 1

  - name: QuorateDiskNearlyFull
    interval: 1m
    input_series:
      - series: 'quorate_disk_free_bytes{job="quorate-a",id="1"}'
        values: 99x40
      - series: 'quorate_disk_free_bytes{job="quorate-b",id="1"}'
        values: 100x40
      - series: 'quorate_disk_size_bytes{job="quorate-a",id="1"}'
        values: 1000x40
      - series: 'quorate_disk_size_bytes{job="quorate-b",id="1"}'
        values: 1000x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateDiskNearlyFull",job="quorate-a"}'
            value: 1

  - name: QuorateDiskFull
    interval: 1m
    input_series:
      - series: 'quorate_journal_low_space{job="quorate-a",id="1"}'
        values: 1x40
      - series: 'quorate_journal_low_space{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateDiskFull",job="quorate-a"}'
            value: 1

  - name: QuorateDiskSlow
    interval: 1m
    input_series:
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-a",id="1",le="0.01"}'
        values: 0x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="0.01"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-a",id="1",le="0.1"}'
        values: 0x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="0.1"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-a",id="1",le="0.25"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="0.25"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-a",id="1",le="+Inf"}'
        values: 0+60x40
      - series: 'quorate_fsync_duration_seconds_bucket{job="quorate-b",id="1",le="+Inf"}'
        values: 0+60x40
      - series: 'quorate_fsync_pending_seconds{job="quorate-a",id="1"}'
        values: 0x40
      - series: 'quorate_fsync_pending_seconds{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateDiskSlow",job="quorate-a"}'
            value: 1

  - name: QuorateJournalDamaged
    interval: 1m
    input_series:
      - series: 'quorate_journal_damaged{job="quorate-a",id="1"}'
        values: 2x40
      - series: 'quorate_journal_damaged{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateJournalDamaged",job="quorate-a"}'
            value: 1

  - name: QuorateHistoryConflict
    interval: 1m
    input_series:
      - series: 'quorate_history_conflicts{job="quorate-a",id="1"}'
        values: 0x19 1x20
      - series: 'quorate_history_conflicts{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateHistoryConflict",job="quorate-a"}'
            value: 1

  - name: QuorateSnapshotsFailing
    interval: 1m
    input_series:
      - series: 'quorate_snapshots_failed_total{job="quorate-a",id="1"}'
        values: 0+2x40
      - series: 'quorate_snapshots_failed_total{job="quorate-b",id="1"}'
        values: 0x10 1x30
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateSnapshotsFailing",job="quorate-a"}'
            value: 1

  - name: QuorateMemoryHigh
    interval: 1m
    input_series:
      - series: 'quorate_memory_used_bytes{job="quorate-a",id="1"}'
        values: 81x40
      - series: 'quorate_memory_used_bytes{job="quorate-b",id="1"}'
        values: 80x40
      - series: 'quorate_memory_limit_bytes{job="quorate-a",id="1"}'
        values: 100x40
      - series: 'quorate_memory_limit_bytes{job="quorate-b",id="1"}'
        values: 100x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemoryHigh",job="quorate-a"}'
            value: 1

  - name: QuorateMemoryFull
    interval: 1m
    input_series:
      - series: 'quorate_memory_level{job="quorate-a",id="1"}'
        values: 2x40
      - series: 'quorate_memory_level{job="quorate-b",id="1"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemoryFull",job="quorate-a"}'
            value: 1

  - name: QuorateMemoryRefusals
    interval: 1m
    input_series:
      - series: 'quorate_memory_refused_total{job="quorate-a",id="1"}'
        values: 0x40
      - series: 'quorate_memory_refused_total{job="quorate-b",id="1"}'
        values: 0x40
      - series: 'quorate_memory_watches_refused_total{job="quorate-a",id="1"}'
        values: 0+1x40
      - series: 'quorate_memory_watches_refused_total{job="quorate-b",id="1"}'
        values: 4x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemoryRefusals",job="quorate-a"}'
            value: 1

  - name: QuorateMemoryRefusals, before the first scrape of a new pod or of a restarted member
    interval: 1m
    input_series:
      - series: 'quorate_memory_watches_refused_total{job="quorate-a",id="1",instance="old"}'
        values: 0x16 stale
      - series: 'quorate_memory_watches_refused_total{job="quorate-a",id="1",instance="new"}'
        values: _x18 4x10
      - series: 'quorate_uptime_seconds{job="quorate-a",id="1",instance="new"}'
        values: _x18 10+60x10
      - series: 'quorate_memory_watches_refused_total{job="quorate-b",id="1"}'
        values: 4x30
      - series: 'quorate_uptime_seconds{job="quorate-b",id="1"}'
        values: 300x30
      - series: 'quorate_memory_watches_refused_total{job="quorate-c",id="1"}'
        values: 4x30
      - series: 'quorate_uptime_seconds{job="quorate-c",id="1"}'
        values: 90000x17 299x10
      - series: 'quorate_memory_refused_total{job="quorate-a",id="1",instance="new"}'
        values: 0x30
      - series: 'quorate_memory_refused_total{job="quorate-b",id="1"}'
        values: 0x30
      - series: 'quorate_memory_refused_total{job="quorate-c",id="1"}'
        values: 0x30
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemoryRefusals",job="quorate-a"}'
            value: 1
          - labels: '{alertname="QuorateMemoryRefusals",job="quorate-c"}'
            value: 1

  - name: QuorateWritesRefused
    interval: 1m
    input_series:
      - series: 'quorate_writes_refused{job="quorate-a",id="1"}'
        values: 1x40
      - series: 'quorate_writes_refused{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateWritesRefused",job="quorate-a"}'
            value: 1

  - name: QuorateRequestsSlow
    interval: 1m
    input_series:
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-a",id="1",api="typed",type="write",le="0.01"}'
        values: 0x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="0.01"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-a",id="1",api="typed",type="write",le="0.5"}'
        values: 0x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="0.5"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-a",id="1",api="typed",type="write",le="1"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="1"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-a",id="1",api="typed",type="write",le="+Inf"}'
        values: 0+60x40
      - series: 'quorate_request_duration_seconds_bucket{job="quorate-b",id="1",api="typed",type="write",le="+Inf"}'
        values: 0+60x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateRequestsSlow",job="quorate-a"}'
            value: 1

  - name: QuorateEventLoopStalls
    interval: 1m
    input_series:
      - series: 'quorate_loop_longest_turn_seconds{job="quorate-a",id="1"}'
        values: 0.2x40
      - series: 'quorate_loop_longest_turn_seconds{job="quorate-b",id="1"}'
        values: 0.1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateEventLoopStalls",job="quorate-a"}'
            value: 1

  - name: QuorateCertificateExpiring
    interval: 1m
    input_series:
      - series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate-a",id="1",certificate="member"}'
        values: 1209600x40
      - series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate-b",id="1",certificate="member"}'
        values: 1300000x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateCertificateExpiring",job="quorate-a"}'
            value: 1

  - name: QuorateCertificateExpired
    interval: 1m
    input_series:
      - series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate-a",id="1",certificate="member"}'
        values: 300x5 stale
      - series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate-b",id="1",certificate="member"}'
        values: 1300000x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateCertificateExpired",job="quorate-a"}'
            value: 1

  - name: QuorateBackupFailing
    interval: 1m
    input_series:
      - series: 'quorate_backup_failures_total{job="quorate-a",id="1"}'
        values: 0x15 1x25
      - series: 'quorate_backup_failures_total{job="quorate-b",id="1"}'
        values: 2x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateBackupFailing",job="quorate-a"}'
            value: 1

  - name: QuorateBackupFailing, before the first scrape of a new pod or of a restarted member
    interval: 1m
    input_series:
      - series: 'quorate_backup_failures_total{job="quorate-a",id="1",instance="old"}'
        values: 0x16 stale
      - series: 'quorate_backup_failures_total{job="quorate-a",id="1",instance="new"}'
        values: _x18 4x10
      - series: 'quorate_uptime_seconds{job="quorate-a",id="1",instance="new"}'
        values: _x18 10+60x10
      - series: 'quorate_backup_failures_total{job="quorate-b",id="1"}'
        values: 4x30
      - series: 'quorate_uptime_seconds{job="quorate-b",id="1"}'
        values: 3600x30
      - series: 'quorate_backup_failures_total{job="quorate-c",id="1"}'
        values: 4x30
      - series: 'quorate_uptime_seconds{job="quorate-c",id="1"}'
        values: 90000x17 3599x10
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateBackupFailing",job="quorate-a"}'
            value: 1
          - labels: '{alertname="QuorateBackupFailing",job="quorate-c"}'
            value: 1

  - name: QuorateBackupStale
    interval: 1m
    input_series:
      - series: 'quorate_backup_age_seconds{job="quorate-a",id="1"}'
        values: 7201x40
      - series: 'quorate_backup_age_seconds{job="quorate-b",id="1"}'
        values: 7200x40
      - series: 'quorate_backup_interval_seconds{job="quorate-a",id="1"}'
        values: 3600x40
      - series: 'quorate_backup_interval_seconds{job="quorate-b",id="1"}'
        values: 3600x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateBackupStale",job="quorate-a"}'
            value: 1

  - name: QuorateNeedsAttention
    interval: 1m
    input_series:
      - series: 'quorate_status_level{job="quorate-a",id="1"}'
        values: 1x40
      - series: 'quorate_status_level{job="quorate-b",id="1"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateNeedsAttention",job="quorate-a"}'
            value: 1

  - name: clusters in one job are told apart by namespace or cluster
    interval: 1m
    input_series:
      - series: 'quorate_replica_serving{job="q",namespace="x",cluster="1",id="1"}'
        values: 0x40
      - series: 'quorate_replica_serving{job="q",namespace="y",cluster="1",id="1"}'
        values: 1x40
      - series: 'quorate_replica_serving{job="q",namespace="x",cluster="2",id="1"}'
        values: 1x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateQuorumLost",job="q",namespace="x",cluster="1"}'
            value: 1

  - name: the view of one isolated member is not an outage
    interval: 1m
    input_series:
      - series: 'quorate_replica_serving{job="quorate-a",id="1"}'
        values: 0x40
      - series: 'quorate_member_linked{job="quorate-a",id="1",member="3"}'
        values: 0x40
      - series: 'quorate_group_partitions_unavailable{job="quorate-a",id="1",group="g"}'
        values: 1x40
      - series: 'quorate_replica_serving{job="quorate-a",id="2"}'
        values: 1x40
      - series: 'quorate_member_linked{job="quorate-a",id="2",member="3"}'
        values: 1x40
      - series: 'quorate_group_partitions_unavailable{job="quorate-a",id="2",group="g"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (last_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []

  - name: a recent backup at any member is enough
    interval: 1m
    input_series:
      - series: 'quorate_backup_age_seconds{job="quorate-a",id="1"}'
        values: 90000x40
      - series: 'quorate_backup_interval_seconds{job="quorate-a",id="1"}'
        values: 3600x40
      - series: 'quorate_backup_age_seconds{job="quorate-a",id="2"}'
        values: 60x40
      - series: 'quorate_backup_interval_seconds{job="quorate-a",id="2"}'
        values: 3600x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (last_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []

  - name: a member is recognized in a job of any name, and other targets are not
    interval: 1m
    input_series:
      - series: 'up{job="pods",instance="a"}'
        values: 1 0x40
      - series: 'quorate_status_level{job="pods",instance="a",id="1"}'
        values: 0 stale
      - series: 'quorate_status_level{job="pods",instance="b",id="2"}'
        values: 0x40
      - series: 'up{job="web"}'
        values: 0x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateMemberDown",job="pods"}'
            value: 1

  - name: a sync that never returns is a slow disk
    interval: 1m
    input_series:
      - series: 'quorate_fsync_pending_seconds{job="quorate-a",id="1"}'
        values: 0+60x40
    promql_expr_test:
      - expr: group by (alertname, job, namespace, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="QuorateDiskSlow",job="quorate-a"}'
            value: 1
