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

  - name: all masters of one cluster are down, beside a healthy cluster and another job
    interval: 15s
    input_series:
      - {series: 'firesteel_raft_is_leader{job="healthy", instance="m1"}', values: 1x80}
      - {series: 'firesteel_raft_is_leader{job="healthy", instance="m2"}', values: 0x8 stale}
      - {series: 'firesteel_raft_is_leader{job="down", instance="m1"}', values: 1x8 stale _x50 1x20}
      - {series: 'up{job="node", instance="h1"}', values: 0x80}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: [{labels: '{alertname="FiresteelMetricsMissing", job="down"}', value: 1}]
      - {expr: ALERTS, eval_time: 16m, exp_samples: []}

  - name: all masters of the only cluster are down
    interval: 15s
    input_series: [{series: 'firesteel_raft_is_leader{job="f", instance="m1"}', values: 1x8 stale}]
    promql_expr_test:
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: [{labels: '{alertname="FiresteelMetricsMissing", job="f"}', value: 1}]

  - name: an outage outlasts a day, but a removed cluster is forgotten
    interval: 4m
    input_series:
      - {series: 'firesteel_raft_is_leader{job="healthy", instance="m1"}', values: 1x380}
      - {series: 'firesteel_raft_is_leader{job="down", instance="m1"}', values: 1 stale}
      - {series: 'up{job="down", instance="m1"}', values: 1 0x380}
      - {series: 'firesteel_raft_is_leader{job="removed", instance="m1"}', values: 1 stale}
      - {series: 'up{job="removed", instance="m1"}', values: 1 stale}
    promql_expr_test:
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 24h30m
        exp_samples: [{labels: '{alertname="FiresteelMetricsMissing", job="down"}', value: 1}]

  - name: lasting faults that leave the cluster running, each in its own cluster
    interval: 15s
    input_series:
      - {series: 'firesteel_raft_is_leader{job="brief"}', values: 1x300}
      - {series: 'firesteel_quorum_healthy{job="brief"}', values: 0x50 1x250}
      - {series: 'firesteel_workers_suspected{job="brief"}', values: 1x50 0x250}
      - {series: 'firesteel_driver_restarts_total{job="brief"}', values: 0+0.25x100 25x200}
      - {series: 'firesteel_waiting_drivers{job="brief", reason="start_failed"}', values: 1x30 0x270}
      - {series: 'firesteel_quorum_healthy{job="five masters"}', values: 0x300}
      - {series: 'firesteel_quorum_failure_tolerance{job="five masters"}', values: 1x300}
      - {series: 'firesteel_workers_broken_installation{job="broken"}', values: 3x300}
      - {series: 'firesteel_workers_disk_full{job="broken"}', values: 0x300}
      - {series: 'firesteel_workers_disk_full{job="full"}', values: 1x300}
      - {series: 'firesteel_workers_quarantined{job="quarantined"}', values: 1x300}
      - {series: 'firesteel_workers_suspected{job="suspected"}', values: 1x300}
      - {series: 'firesteel_workers_restarting{job="restarting"}', values: 1x300}
      - {series: 'firesteel_driver_restarts_total{job="restarted"}', values: 0+0.25x300}
      - {series: 'firesteel_driver_relaunches_total{job="restarted"}', values: 0x300}
      - {series: 'firesteel_driver_restarts_total{job="relaunched"}', values: 0x300}
      - {series: 'firesteel_driver_relaunches_total{job="relaunched"}', values: 0+0.2x300}
    promql_expr_test:
      - expr: 'count by (alertname, job) (last_over_time(ALERTS{alertstate="firing"}[70m]))'
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="FiresteelMasterUnhealthy", job="five masters"}', value: 1}
          - {labels: '{alertname="FiresteelWorkersUnusable", job="broken"}', value: 1}
          - {labels: '{alertname="FiresteelWorkersUnusable", job="full"}', value: 1}
          - {labels: '{alertname="FiresteelWorkersUnusable", job="quarantined"}', value: 1}
          - {labels: '{alertname="FiresteelWorkersUnusable", job="suspected"}', value: 1}
          - {labels: '{alertname="FiresteelWorkersUnusable", job="restarting"}', value: 1}
          - {labels: '{alertname="FiresteelDriversKeepFailing", job="restarted"}', value: 1}
          - {labels: '{alertname="FiresteelDriversKeepFailing", job="relaunched"}', value: 1}

  - name: a driver is not pending during its attempts to start, and the leader changes
    interval: 1m
    input_series:
      - {series: 'firesteel_raft_is_leader{job="f"}', values: 1x20}
      - {series: 'firesteel_waiting_drivers{job="f", instance="m1", reason="start_failed"}', values: 1 0 0 0 1 0 0 0 1 stale}
      - {series: 'firesteel_waiting_drivers{job="f", instance="m2", reason="start_failed"}', values: _x10 0 0 1 0 0 0 1 0 0 0 1}
    promql_expr_test:
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 19m
        exp_samples: [{labels: '{alertname="FiresteelStartsFailing", job="f"}', value: 1}]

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
          - {labels: '{alertname="FiresteelDriversKeepFailing"}', value: 1}
          - {labels: '{alertname="FiresteelPanics"}', value: 2}
