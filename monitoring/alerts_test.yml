# promtool test rules alerts_test.yml: each alert fires where it should, and one step before it does not.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: all is well
    interval: 15s
    input_series:
      - {series: 'firesteel_raft_is_leader{job="f", instance="m1"}', values: 1x400}
      - {series: 'firesteel_raft_is_leader{job="f", instance="m2"}', values: 0x400}
      - {series: 'firesteel_quorum_failure_tolerance{job="f", instance="m1"}', values: 1x400}
      - {series: 'firesteel_quorum_voters{job="f", instance="m1"}', values: 3x400}
      - {series: 'firesteel_leader_changes_total{job="f", instance="m1"}', values: 1x400}
      - {series: 'firesteel_raft_disk_full{job="f", instance="m1"}', values: 0x400}
      - {series: 'firesteel_workers{job="f", instance="m1", state="dead"}', values: 0x400}
      - {series: 'firesteel_worker_connected{job="f", instance="w1"}', values: 1x400}
      - {series: 'firesteel_waiting_apps{job="f", instance="m1", reason="too_large"}', values: 0x400}
      - {series: 'firesteel_waiting_apps{job="f", instance="m1", reason="waits_for_room"}', values: 1x20 0x380}
      - {series: 'firesteel_executor_launches_total{job="f", instance="m1"}', values: 0+100x400}
      - {series: 'firesteel_executor_exits_total{job="f", instance="m1", reason="exited"}', values: 0+10x400}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 90m, exp_samples: [{value: 0}]}

  - name: masters
    interval: 15s
    input_series:
      - {series: 'firesteel_raft_is_leader{job="f", instance="m1"}', values: 1x8 0x40}
      - {series: 'firesteel_quorum_failure_tolerance{job="f", instance="m1"}', values: 0x40}
      - {series: 'firesteel_quorum_voters{job="f", instance="m1"}', values: 3x40}
      - {series: 'firesteel_quorum_failure_tolerance{job="one", instance="x"}', values: 0x40}
      - {series: 'firesteel_quorum_voters{job="one", instance="x"}', values: 1x40}
      - {series: 'firesteel_leader_changes_total{job="f", instance="m1"}', values: 0+1x40}
      - {series: 'firesteel_raft_disk_full{job="f", instance="m2"}', values: 1x40}
      - {series: 'firesteel_raft_disk_stalled{job="f", instance="m3"}', values: 1x40}
      - {series: 'firesteel_raft_member_lag_entries{job="f", instance="m1", master="m2"}', values: 20000x40}
      - {series: 'firesteel_raft_commit_seconds_bucket{job="f", instance="m1", le="0.5"}', values: 0+9x40}
      - {series: 'firesteel_raft_commit_seconds_bucket{job="f", instance="m1", le="1"}', values: 0+10x40}
      - {series: 'firesteel_raft_commit_seconds_bucket{job="f", instance="m1", le="+Inf"}', values: 0+10x40}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="FiresteelNoFailureTolerance"}', value: 1}
          - {labels: '{alertname="FiresteelMasterDisk"}', value: 2}
          - {labels: '{alertname="FiresteelLeaderChanges"}', value: 1}
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="FiresteelNoLeader", job="f"}', value: 1}
          - {labels: '{alertname="FiresteelNoFailureTolerance", job="f"}', value: 1}
          - {labels: '{alertname="FiresteelLeaderChanges", job="f"}', value: 1}
          - {labels: '{alertname="FiresteelMasterDisk", job="f"}', value: 2}
          - {labels: '{alertname="FiresteelMasterBehind", job="f"}', value: 1}
          - {labels: '{alertname="FiresteelSlowCommits", job="f"}', value: 1}

  - name: gray failures
    interval: 15s
    input_series:
      - {series: 'firesteel_raft_is_leader{instance="m1"}', values: 1x40}
      - {series: 'firesteel_raft_replication_stalled{instance="m1"}', values: 1x40}
      - {series: 'firesteel_raft_replication_stalled{instance="m2"}', values: 0x40}
      - {series: 'firesteel_progress_check_failing{instance="m1", cause="apply"}', values: 1x40}
      - {series: 'firesteel_progress_check_failing{instance="m2", cause="apply"}', values: 0x40}
      - {series: 'firesteel_progress_check_transfers_total{instance="m1"}', values: 0x10 1x29}
      - {series: 'firesteel_progress_check_transfers_total{instance="m2"}', values: 1x40}
      - {series: 'firesteel_clock_skew_seconds{instance="m1"}', values: -31x40}
      - {series: 'firesteel_clock_skew_seconds{instance="m2"}', values: 30x40}
      - {series: 'firesteel_log_dropped_lines_total{instance="m1"}', values: 0+1x40}
      - {series: 'firesteel_log_dropped_lines_total{instance="m2"}', values: 5x40}
      - {series: 'firesteel_certificate_expiry_timestamp_seconds{instance="m1", certificate="host"}', values: 600000x40}
      - {series: 'firesteel_certificate_expiry_timestamp_seconds{instance="m2", certificate="host"}', values: 864000x40}
      - {series: 'firesteel_certificate_expiry_timestamp_seconds{instance="m1", certificate="ca"}', values: 7000000x40}
      - {series: 'firesteel_certificate_expiry_timestamp_seconds{instance="m2", certificate="ca"}', values: 8000000x40}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="FiresteelReplicationStalled", instance="m1"}', value: 1}
          - {labels: '{alertname="FiresteelNoProgress", instance="m1"}', value: 1}
          - {labels: '{alertname="FiresteelLeaderSteppedDown", instance="m1"}', value: 1}
          - {labels: '{alertname="FiresteelClockSkew", instance="m1"}', value: 1}
          - {labels: '{alertname="FiresteelLogLinesDropped", instance="m1"}', value: 1}
          - {labels: '{alertname="FiresteelCertificateExpiring", instance="m1"}', value: 2}

  - name: nothing is scraped
    interval: 15s
    input_series: [{series: 'up{job="f"}', values: 0x40}]
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 3m
        exp_samples: [{labels: '{alertname="FiresteelMetricsMissing"}', value: 1}]

  - name: workers and jobs
    interval: 15s
    input_series:
      - {series: 'firesteel_raft_is_leader{job="f", instance="m1"}', values: 1x400}
      - {series: 'firesteel_workers{job="f", instance="m1", state="dead"}', values: 2x400}
      - {series: 'firesteel_worker_removals_paused{job="f", instance="m1"}', values: 1x400}
      - {series: 'firesteel_pool_failing{job="f", instance="m1", pool="burst"}', values: 1x400}
      - {series: 'firesteel_schedule_failing{job="f", instance="m1", owner="ana", schedule="nightly"}', values: 1x400}
      - {series: 'firesteel_schedule_overdue_seconds{job="f", instance="m1", owner="ana", schedule="nightly"}', values: 20000+15x400}
      - {series: 'firesteel_webhook_pending_messages{job="f", instance="m1", webhook="chat"}', values: 2x400}
      - {series: 'firesteel_worker_connected{job="f", instance="w1"}', values: 0x400}
      - {series: 'firesteel_worker_disk_free_bytes{job="f", instance="w1"}', values: 4x400}
      - {series: 'firesteel_worker_disk_size_bytes{job="f", instance="w1"}', values: 100x400}
      - {series: 'firesteel_waiting_apps{job="f", instance="m1", reason="too_large"}', values: 1x400}
      - {series: 'firesteel_waiting_drivers{job="f", instance="m1", reason="no_workers"}', values: 1x400}
      - {series: 'firesteel_waiting_apps{job="f", instance="m1", reason="waits_for_room"}', values: 1x400}
      - {series: 'firesteel_executor_launches_total{job="f", instance="m1"}', values: 0+10x400}
      - {series: 'firesteel_executor_exits_total{job="f", instance="m1", reason="exited"}', values: 0+9x400}
      - {series: 'firesteel_driver_relaunches_total{job="f", instance="m1"}', values: 0+1x400}
      - {series: 'firesteel_panics_total{job="f", instance="m1"}', values: 0+1x400}
      - {series: 'firesteel_panics_total{job="f", instance="m2"}', values: 1x400}
      - {series: 'process_start_time_seconds{job="f", instance="m2"}', values: 5000x400}
      - {series: 'firesteel_panics_total{job="f", instance="m3"}', values: 1x400}
      - {series: 'process_start_time_seconds{job="f", instance="m3"}', values: 0x400}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="FiresteelWorkersDead"}', value: 1}
          - {labels: '{alertname="FiresteelRemovalsPaused"}', value: 1}
          - {labels: '{alertname="FiresteelPoolFailing"}', value: 1}
          - {labels: '{alertname="FiresteelScheduleFailing"}', value: 1}
          - {labels: '{alertname="FiresteelScheduleOverdue"}', value: 1}
          - {labels: '{alertname="FiresteelWebhookBacklog"}', value: 1}
          - {labels: '{alertname="FiresteelWorkerDisconnected"}', value: 1}
          - {labels: '{alertname="FiresteelWorkerDiskLow"}', value: 1}
          - {labels: '{alertname="FiresteelWaitsForNothing"}', value: 2}
          - {labels: '{alertname="FiresteelLongQueue"}', value: 1}
          - {labels: '{alertname="FiresteelExecutorsFail"}', value: 1}
          - {labels: '{alertname="FiresteelDriversRelaunched"}', value: 1}
          - {labels: '{alertname="FiresteelPanics"}', value: 2}
