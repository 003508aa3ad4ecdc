# Prometheus alerting rules for the metrics described in dtssd(8). Load them in prometheus.yml:
#   rule_files: [/etc/prometheus/dtss-alerts.yml]
groups:
  - name: dtss
    rules:
      # increase() misses the first value of a series. A queue's series starts with its first task, so a series that has
      # fewer samples than its scheduler counts in full.
      - record: dtss:tasks_finished:increase15m
        expr: >
          dtss_tasks_finished_total and
          count_over_time(dtss_tasks_finished_total[15m])
          < on (job, instance) group_left max by (job, instance) (count_over_time(dtss_build_info[15m]))
          or increase(dtss_tasks_finished_total[15m])
      # The second part finds a cluster that has been gone for up to a week, while another one responds.
      - alert: DtssGone
        expr: >
          absent(dtss_build_info) or max by (job) (up) == 0
          and on (job) max_over_time(dtss_build_info[7d]) and on () dtss_build_info
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape any dtssd scheduler{{ with $labels.job }} of job {{ . }}{{ end }}"
          description: Check that dtssd is running and that the scrape job sends the scheduler's bearer token.
      - alert: DtssNotLeading
        expr: max by (job) (dtss_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No scheduler is the leader, so no tasks are accepted or assigned
          description: Request /readyz from each scheduler to see the reason.
      - alert: DtssLeaderMissing
        expr: dtss_cluster_has_leader == 0 and on (job) max by (job) (dtss_leader) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} knows no leader, although another scheduler is the leader"
          description: "The scheduler cannot redirect clients. Run `dtss cluster status` against it to see the reason."
      - alert: DtssMembersMissing
        expr: max by (job) (dtss_cluster_members_missing) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Schedulers missing from the cluster: {{ $value }}"
          description: "The cluster may not survive another failure. Run `dtss cluster status` to see which are missing."
      # A member that was stopped in good order has left the cluster, so only Prometheus knows that it should be back.
      - alert: DtssSchedulerDown
        expr: up == 0 and on (job) max by (job) (dtss_cluster_members_missing) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape the scheduler {{ $labels.instance }}"
          description: Check its log and start it, or remove it from the scrape job.
      - alert: DtssPaused
        expr: max by (job) (dtss_paused) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The scheduler is paused, so it starts no tasks and runs no schedules
          description: "It was started with --paused. Run `dtss cluster resume`."
      - alert: DtssLeaderChanges
        expr: max by (job) (increase(dtss_leader_changes_total[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: The leader has changed more than 5 times in 15 minutes
          description: Check the logs of the schedulers for a slow database or network, or increase lead_ms.
      - alert: DtssStandbyLags
        expr: dtss_replication_lag_seconds > 10 and on (job) max by (job) (dtss_leader) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The standby {{ $labels.instance }} is {{ $value | humanizeDuration }} behind the store
          description: A standby must catch up before it can lead, so a failover to it would be slow.
      - alert: DtssClockSkew
        expr: abs(dtss_clock_skew_seconds) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from those of the other schedulers by {{ $value }} s"
          description: Start times and schedules follow the leader's clock. Synchronize the clocks, for example with NTP.
      - alert: DtssCellUnreachable
        expr: dtss_cell_reachable == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach cell {{ $labels.cell }}"
          description: "Requests that need this cell fail. Run `dtss cell ls` to see the reason."
      - alert: DtssStoreUnavailable
        expr: dtss_store_available == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach its database"
          description: The scheduler keeps trying, and its log has the error.
      # A scheduler that has just started can find a loss before its first scrape, which increase() would miss.
      - alert: DtssDataLost
        expr: >
          dtss_store_lost_events and (increase(dtss_store_losses_total[1h]) > 0
          or dtss_store_losses_total > 0 and time() - dtss_start_time_seconds < 3600)
        labels: { severity: critical }
        annotations:
          summary: A database failover has lost at least {{ $value }} events
          description: Acknowledged tasks may be missing. Find them, and submit them again.
      - alert: DtssDiskFull
        expr: increase(dtss_store_disk_full_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: The disk of the store is full on {{ $labels.instance }}
          description: Running tasks continue, but no task starts or finishes. dtssd recovers once space is free.
      # A full disk and a database outage have their own alerts. "for" exceeds the range, so a brief fault fires nothing.
      - alert: DtssStoreFails
        expr: >
          increase(dtss_store_commit_failures_total[3m]) > increase(dtss_store_disk_full_total[3m])
          unless on (job, instance) last_over_time(ALERTS{alertname="DtssStoreUnavailable",alertstate="firing"}[6m])
        for: 4m
        labels: { severity: critical }
        annotations:
          summary: Commits to the store are failing on {{ $labels.instance }}
          description: The logs of the scheduler and of the database have the error.
      - alert: DtssStoreNearlyFull
        expr: max by (job) (dtss_store_bytes / dtss_store_bytes_max) > 0.75
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The store is at {{ $value | humanizePercentage }} of its size limit
          description: Above 90%, tasks under the default retention are removed early. A full store rejects tasks. Raise store_bytes_max.
      - alert: DtssBacklogNearlyFull
        expr: max by (job) (dtss_tasks_bytes / dtss_tasks_bytes_max) > 0.75
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Unfinished tasks take {{ $value | humanizePercentage }} of their memory limit
          description: At the limit, new tasks are refused. Add workers, or add memory and check tasks_bytes_max.
      - alert: DtssStoreSlow
        expr: histogram_quantile(0.95, sum by (instance, le) (rate(dtss_store_commit_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The 95th percentile of store commit time is {{ $value | humanizeDuration }} on {{ $labels.instance }}
          description: Every task submission waits for a commit. Check the store's disk, and the network to a remote store.
      - alert: DtssFileStorageNearlyFull
        expr: dtss_files_bytes / dtss_files_bytes_max > 0.75
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The file storage is at {{ $value | humanizePercentage }} of its size limit
          description: "After a week, old artifacts that nobody has fetched are removed. Remove tasks and run `dtss store gc`, or raise files_bytes_max."
      - alert: DtssFileStorageFull
        expr: increase(dtss_files_errors_total{reason="full"}[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: The file storage of {{ $labels.instance }} is full
          description: "Uploads are refused, and tasks with artifacts wait. Run `dtss cluster status` to see the limit."
      - alert: DtssFileStorageFails
        expr: sum without (reason) (increase(dtss_files_errors_total{reason!="full"}[5m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot read or write the file storage"
          description: Tasks with uploads or artifacts wait. The scheduler's log has the error.
      - alert: DtssTokenExpires
        expr: max by (job, role) (dtss_tokens_expiring) > 0
        labels: { severity: warning }
        annotations:
          summary: "Tokens of the role {{ $labels.role }} that have expired or expire within 7 days: {{ $value }}"
          description: "Run `dtss token ls` to find them, then `dtss token rotate NAME` or `dtss token revoke NAME`."
      - alert: DtssCertificateExpires
        expr: dtss_tls_certificate_daysleft < 30
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanize }} days"
          description: Clients reject an expired certificate. Renew it, or replace the CA if dtss cluster status says so.
      - alert: DtssNoWorkers
        expr: sum by (instance) (dtss_tasks{state="ready"}) > 0 and on (instance) dtss_worker_slots == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} tasks are ready, but no worker is online"
          description: "Run `dtss workers` to see when each worker was last seen."
      - alert: DtssWorkerPaused
        expr: dtss_workers_paused > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Workers are paused, because tasks fail there and succeed elsewhere
          description: "Run `dtss workers` to see a failed task of each. Repair the worker, then run `dtss uncordon WORKER`."
      - alert: DtssQueueStands
        expr: >
          sum by (instance, queue) (dtss_tasks{state="ready"}) > 0
          and on (instance, queue) increase(dtss_task_wait_seconds_count[30m]) == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} tasks are ready in queue {{ $labels.queue }}, but none has started for 30 minutes"
          description: "Run `dtss why ID` on one of the tasks. A common cause is a required tag or resource that no worker has."
      - alert: DtssTasksFail
        expr: >
          sum by (instance, queue) (dtss:tasks_finished:increase15m{state=~"failed|quarantined"}) > 5
          and on (instance, queue)
          sum by (instance, queue) (dtss:tasks_finished:increase15m{state=~"failed|quarantined"})
          > 0.2 * sum by (instance, queue) (dtss:tasks_finished:increase15m)
        labels: { severity: warning }
        annotations:
          summary: More than 20% of tasks are failing in queue {{ $labels.queue }}
          description: "Run `dtss ls --state failed --queue {{ $labels.queue }}` to list the failures."
      # The scheduler's verdict can change with each attempt, so it must hold for most of the range.
      - alert: DtssQueueFails
        expr: max by (job, queue) (avg_over_time(dtss_queue_failing[5m])) > 0.5
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Most attempts are failing in queue {{ $labels.queue }}
          description: "Run `dtss ls --state delayed,failed --queue {{ $labels.queue }}`, then `dtss show ID` and `dtss logs --stderr ID` for the error."
      - alert: DtssWorkersVanish
        expr: increase(dtss_attempts_total{outcome="lost"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Task attempts were lost with their worker
          description: "The scheduler runs the affected tasks again, unless they have no_requeue. Run `dtss workers` to see which workers are offline."
      # Times that were missed during downtime are counted before the first scrape. Only the gauge survives a restart.
      - alert: DtssScheduleSkips
        expr: >
          count by (job, reason) (increase(dtss_schedule_skips_total{reason!~"paused|excluded"}[1h]) > 0
          or dtss_schedule_skips_total{reason!~"paused|excluded"} > 0
          and on (job, instance) time() - dtss_start_time_seconds < 3600
          or time() - max_over_time(dtss_schedule_skip_time_seconds{reason!~"paused|excluded"}[1h]) < 3600)
        labels: { severity: warning }
        annotations:
          summary: "Scheduled times were skipped in the last hour, for the reason: {{ $labels.reason }}"
          description: "Run `dtss runs --skipped` to see them, with the backfill command that fills each gap."
      # Only the leader counts them, so the range bridges a failover.
      - alert: DtssScheduleOverdue
        expr: max by (job) (max_over_time(dtss_schedules_overdue[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Schedules that have had no success for longer than expected: {{ $value }}"
          description: "The overview of the web UI lists them, and `dtss schedule ls --json` marks them as overdue."
