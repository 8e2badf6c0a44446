# Alerts for Firesteel. The job is that of prometheus.yml; a cluster is told from another by its job.
# docs/operations/monitoring.md says what to do about each.
groups:
  - name: firesteel-masters
    rules:
      - alert: FiresteelNoLeader
        expr: max by (job) (firesteel_raft_is_leader) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: No master leads
          description: Running jobs go on. Nothing is registered, submitted or scheduled until most masters are back.
      - alert: FiresteelMetricsMissing
        # A job is a cluster if it has had masters in the last day. The term with ALERTS keeps a longer outage firing
        # for as long as the job has targets. The last term covers a Prometheus that has never reached any master.
        expr: >-
          group by (job) (
            last_over_time(firesteel_raft_is_leader[1d])
            or (ALERTS{alertname="FiresteelMetricsMissing"} and on (job) up)
          ) unless on (job) firesteel_raft_is_leader
          or on () absent(firesteel_raft_is_leader)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No master answers Prometheus
          description: Either all masters are down or Prometheus cannot reach their web port.
      - alert: FiresteelNoFailureTolerance
        expr: firesteel_quorum_failure_tolerance == 0 and firesteel_quorum_voters > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The loss of one more master stops the cluster
          description: "{{ $labels.instance }} leads. `clusterctl masters` shows which master is missing, and why."
      - alert: FiresteelMasterUnhealthy
        expr: min by (job) (firesteel_quorum_healthy) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A master is down or unhealthy
          description: "`clusterctl masters` shows which master it is, and why."
      - alert: FiresteelLeaderChanges
        expr: max by (job) (increase(firesteel_leader_changes_total[15m])) > 4
        labels: {severity: warning}
        annotations:
          summary: The leader changes again and again
          description: "{{ $value | humanize }} times in 15 minutes. Look for slow disks, full CPUs and lost packets."
      - alert: FiresteelMasterDisk
        expr: firesteel_raft_disk_full == 1 or firesteel_raft_disk_stalled == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The disk of a master is full or does not answer
          description: "{{ $labels.instance }} cannot take commands."
      - alert: FiresteelMasterBehind
        expr: firesteel_raft_member_lag_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A master does not keep up with the leader
          description: "{{ $labels.master }} is {{ $value | humanize }} log entries behind."
      - alert: FiresteelSlowCommits
        expr: histogram_quantile(0.99, sum by (job, le) (rate(firesteel_raft_commit_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Commands take long to be committed
          description: "1 % take more than {{ $value | humanizeDuration }}. The disks of the masters are the usual cause."
      - alert: FiresteelReplicationStalled
        expr: firesteel_raft_replication_stalled == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: The leader cannot commit
          description: "Heartbeats of {{ $labels.instance }} reach the other masters, but its log entries do not."
      - alert: FiresteelNoProgress
        expr: firesteel_progress_check_failing == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: A master fails its progress check
          description: "{{ $labels.instance }} cannot do the work of a leader. Cause: {{ $labels.cause }}."
      - alert: FiresteelLeaderSteppedDown
        expr: increase(firesteel_progress_check_transfers_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A leader stepped down because it made no progress
          description: "The log of {{ $labels.instance }} has the cause."
      - alert: FiresteelClockSkew
        expr: abs(firesteel_clock_skew_seconds) > 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A master's clock is wrong
          description: "{{ $labels.instance }} differs from the majority by {{ $value | humanizeDuration }}."

  - name: firesteel-hosts
    rules:
      - alert: FiresteelCertificateExpiring
        expr: >-
          firesteel_certificate_expiry_timestamp_seconds{certificate="host"} - time() < 7 * 86400
          or firesteel_certificate_expiry_timestamp_seconds{certificate="ca"} - time() < 90 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A certificate expires soon
          description: "{{ $labels.instance }}: {{ $labels.certificate }} certificate, in {{ $value | humanizeDuration }}."
      - alert: FiresteelLogLinesDropped
        expr: increase(firesteel_log_dropped_lines_total[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A daemon drops log lines
          description: "The stderr of {{ $labels.instance }} is blocked, closed or full."

  - name: firesteel-workers
    rules:
      - alert: FiresteelWorkersDead
        expr: sum by (job) (firesteel_workers{state="dead"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Workers are gone
          description: "{{ $value }} workers are DEAD. They leave the list a quarter of an hour after their end."
      - alert: FiresteelWorkersUnusable
        expr: >-
          sum by (job) (
            {__name__=~"firesteel_workers_(broken_installation|disk_full|quarantined|suspected|restarting)"}
          ) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Registered workers get no work
          description: "`clusterctl doctor` shows which workers are broken, full, quarantined or unresponsive."
      - alert: FiresteelPoolFailing
        expr: max by (job, pool) (avg_over_time(firesteel_pool_failing[10m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A worker pool is failing
          description: "Pool {{ $labels.pool }} cannot start, list or stop workers. `clusterctl pools list` shows the error."
      - alert: FiresteelScheduleFailing
        expr: max by (job, owner, schedule) (firesteel_schedule_failing) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A schedule has a failed or missed run
          description: "Schedule {{ $labels.schedule }} of {{ $labels.owner }}: `clusterctl schedule show` has the reason."
      - alert: FiresteelScheduleOverdue
        expr: max by (job, owner, schedule) (firesteel_schedule_overdue_seconds) > 6 * 3600
        labels: {severity: warning}
        annotations:
          summary: A schedule has not succeeded for six hours after a due time
          description: "Schedule {{ $labels.schedule }} of {{ $labels.owner }} is pending, hung or failing."
      - alert: FiresteelWebhookBacklog
        expr: max by (job, webhook) (firesteel_webhook_pending_messages) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A webhook accepts no messages
          description: "`clusterctl webhook list` shows the error of {{ $labels.webhook }}."
      - alert: FiresteelRemovalsPaused
        expr: firesteel_worker_removals_paused == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Many workers fail at once
          description: The leader waits to see whether it is itself cut off from them. Look at the network.
      - alert: FiresteelWorkerDisconnected
        expr: firesteel_worker_connected == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A worker has no session with the leader
          description: "{{ $labels.instance }} goes on with what it runs and gets nothing new. Its log says why."
      - alert: FiresteelWorkerDiskLow
        expr: firesteel_worker_disk_free_bytes / firesteel_worker_disk_size_bytes < 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The disk of a work directory is nearly full
          description: "{{ $labels.instance }} has {{ $value | humanizePercentage }} free, and its cleanup frees no more."

  - name: firesteel-jobs
    rules:
      - alert: FiresteelWaitsForNothing
        expr: >-
          sum by (job, reason) ({
            __name__=~"firesteel_waiting_(apps|drivers)",
            reason=~"no_workers|no_release|no_labels|too_large|workers_unconfirmed|disk_full|driver_unreachable|cores_max_too_small|deadlock|set_aside|other_users_account"
          }) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Jobs wait for something that will not come by itself
          description: "{{ $value }} wait, reason {{ $labels.reason }}. `clusterctl status` has the details."
      - alert: FiresteelStartsFailing
        # Such work is not pending during an attempt, so the window bridges the attempts.
        expr: >-
          max_over_time(sum by (job, reason) ({
            __name__=~"firesteel_waiting_(apps|drivers)",
            reason=~"start_failed|crash_loop|pool_failing"
          })[5m:15s]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Drivers, executors or their workers keep failing to start
          description: "{{ $value }} pending, reason {{ $labels.reason }}. `clusterctl status` has the details."
      - alert: FiresteelLongQueue
        # Every reason counts unless the wait is intended, so that a wait whose reason changes is reported too.
        expr: >-
          sum by (job) ({
            __name__=~"firesteel_waiting_(apps|drivers)",
            reason!~"held|idle|waits_for_predecessor"
          }) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: Applications or drivers have been pending for an hour
          description: "{{ $value }} pending. `clusterctl status` has the reasons."
      - alert: FiresteelExecutorsFail
        expr: >-
          sum by (job) (increase(firesteel_executor_exits_total{reason=~"exited|failed"}[10m])) > 50
          and sum by (job) (increase(firesteel_executor_exits_total{reason=~"exited|failed"}[10m]))
          > 0.5 * sum by (job) (increase(firesteel_executor_launches_total[10m]))
        labels: {severity: warning}
        annotations:
          summary: Most executors end soon after their start
          description: "{{ $value | humanize }} in 10 minutes. The stderr of one of them has the reason."
      - alert: FiresteelDriversRelaunched
        expr: sum by (job) (increase(firesteel_driver_relaunches_total[10m])) > 10
        labels: {severity: warning}
        annotations:
          summary: Supervised drivers are started again and again
          description: "{{ $value | humanize }} in 10 minutes. `clusterctl driver list` shows which."
      - alert: FiresteelDriversKeepFailing
        # The backoff keeps a single driver below the threshold of FiresteelDriversRelaunched.
        expr: >-
          sum by (job) (increase(firesteel_driver_restarts_total[15m])) > 0
          or sum by (job) (increase(firesteel_driver_relaunches_total[15m])) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Drivers have been restarted after failures for an hour
          description: "{{ $value | humanize }} times in the last 15 minutes. `clusterctl events` shows which."
      - alert: FiresteelPanics
        # The second term covers a panic before the first scrape.
        expr: >-
          increase(firesteel_panics_total[1h]) > 0
          or (firesteel_panics_total > 0 and time() - process_start_time_seconds < 3600)
        labels: {severity: warning}
        annotations:
          summary: A daemon has recovered from a panic
          description: "{{ $labels.instance }} has skipped a request or a record. Its log has the stack trace."
