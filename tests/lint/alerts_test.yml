# SPDX-License-Identifier: MIT
# Input for "promtool test rules".
rule_files: [../../examples/dtssd/alerts.yml]
tests:
  - name: no scheduler is scraped
    interval: 1m
    input_series:
      - { series: 'dtss_build_info{job="dtss",instance="a:8080"}', values: 1 stale }
    alert_rule_test:
      - eval_time: 5m
        alertname: DtssGone
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "Prometheus cannot scrape any dtssd scheduler"
              description: "Check that dtssd is running and that the scrape job sends the scheduler's bearer token."
  - name: one of two clusters is gone, and so is another service
    interval: 1m
    input_series:
      - { series: 'up{job="a",instance="a:8080"}', values: 1x200 }
      - { series: 'dtss_build_info{job="a",instance="a:8080"}', values: 1x200 }
      - { series: 'up{job="b",instance="b:8080"}', values: 1x10 0x190 }
      - { series: 'dtss_build_info{job="b",instance="b:8080"}', values: 1x10 stale }
      - { series: 'up{job="node",instance="c:9100"}', values: 0x200 }
    alert_rule_test:
      - eval_time: 190m
        alertname: DtssGone
        exp_alerts:
          - exp_labels: { severity: critical, job: b }
            exp_annotations:
              summary: "Prometheus cannot scrape any dtssd scheduler of job b"
              description: "Check that dtssd is running and that the scrape job sends the scheduler's bearer token."
  - name: no scheduler leads
    interval: 1m
    input_series:
      - { series: 'dtss_leader{job="dtss",instance="a:8080"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssNotLeading
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss }
            exp_annotations:
              summary: "No scheduler is the leader, so no tasks are accepted or assigned"
              description: "Request /readyz from each scheduler to see the reason."
  - name: a cell is unreachable
    interval: 1m
    input_series:
      - { series: 'dtss_cell_reachable{instance="a:8080",cell="0"}', values: 1 0 1x4 }
      - { series: 'dtss_cell_reachable{instance="a:8080",cell="1"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssCellUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:8080", cell: "1" }
            exp_annotations:
              summary: "a:8080 cannot reach cell 1"
              description: "Requests that need this cell fail. Run `dtss cell ls` to see the reason."
  - name: a standby knows no leader
    interval: 1m
    input_series:
      - { series: 'dtss_leader{job="dtss",instance="a:8080"}', values: 1x5 }
      - { series: 'dtss_cluster_has_leader{job="dtss",instance="a:8080"}', values: 1x5 }
      - { series: 'dtss_cluster_has_leader{job="dtss",instance="b:8080"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssLeaderMissing
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "b:8080" }
            exp_annotations:
              summary: "b:8080 knows no leader, although another scheduler is the leader"
              description: "The scheduler cannot redirect clients. Run `dtss cluster status` against it to see the reason."
  - name: the leader changes often
    interval: 1m
    input_series:
      - { series: 'dtss_leader_changes_total{job="dtss",instance="a:8080"}', values: 0+1x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: DtssLeaderChanges
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss }
            exp_annotations:
              summary: "The leader has changed more than 5 times in 15 minutes"
              description: "Check the logs of the schedulers for a slow database or network, or increase lead_ms."
  - name: a standby lags
    interval: 1m
    input_series:
      - { series: 'dtss_replication_lag_seconds{job="dtss",instance="a:8080"}', values: 0x5 }
      - { series: 'dtss_replication_lag_seconds{job="dtss",instance="b:8080"}', values: 30x5 }
      - { series: 'dtss_leader{job="dtss",instance="a:8080"}', values: 1x5 }
      - { series: 'dtss_replication_lag_seconds{job="outage",instance="c:8080"}', values: 30x5 }
      - { series: 'dtss_leader{job="outage",instance="c:8080"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssStandbyLags
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "b:8080" }
            exp_annotations:
              summary: "The standby b:8080 is 30s behind the store"
              description: "A standby must catch up before it can lead, so a failover to it would be slow."
  - name: a clock is wrong
    interval: 1m
    input_series:
      - { series: 'dtss_clock_skew_seconds{job="dtss",instance="a:8080"}', values: 1x5 }
      - { series: 'dtss_clock_skew_seconds{job="dtss",instance="b:8080"}', values: -600x5 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssClockSkew
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "b:8080" }
            exp_annotations:
              summary: "The clock of b:8080 differs from those of the other schedulers by 600 s"
              description: "Start times and schedules follow the leader's clock. Synchronize the clocks, for example with NTP."
  - name: the database is unreachable
    interval: 1m
    input_series:
      - { series: 'dtss_store_available{job="dtss",instance="b:8080"}', values: 1 0 0 0 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssStoreUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "b:8080" }
            exp_annotations:
              summary: "b:8080 cannot reach its database"
              description: "The scheduler keeps trying, and its log has the error."
  - name: a database failover loses events
    interval: 1m
    input_series:
      - { series: 'dtss_store_lost_events{job="dtss",instance="b:8080"}', values: 0 0 12 }
      - { series: 'dtss_store_losses_total{job="dtss",instance="b:8080"}', values: 0 0 1 }
    alert_rule_test:
      - eval_time: 2m
        alertname: DtssDataLost
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "b:8080" }
            exp_annotations:
              summary: "A database failover has lost at least 12 events"
              description: "Acknowledged tasks may be missing. Find them, and submit them again."
  - name: commits fail
    interval: 1m
    input_series:
      - { series: 'dtss_store_commit_failures_total{job="dtss",instance="a:8080"}', values: 0+1x5 }
      - { series: 'dtss_store_disk_full_total{job="dtss",instance="a:8080"}', values: 0x5 }
      - { series: 'dtss_store_commit_failures_total{job="dtss",instance="recovered:8080"}', values: 0 0 1x3 }
      - { series: 'dtss_store_disk_full_total{job="dtss",instance="recovered:8080"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 5m
        alertname: DtssStoreFails
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "a:8080" }
            exp_annotations:
              summary: "Commits to the store are failing on a:8080"
              description: "The logs of the scheduler and of the database have the error."
  - name: commits are slow
    interval: 1m
    input_series:
      - { series: 'dtss_store_commit_seconds_bucket{job="dtss",instance="a:8080",le="1"}', values: 0+10x20 }
      - { series: 'dtss_store_commit_seconds_bucket{job="dtss",instance="a:8080",le="+Inf"}', values: 0+10x20 }
    alert_rule_test:
      - eval_time: 15m
        alertname: DtssStoreSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:8080" }
            exp_annotations:
              summary: "The 95th percentile of store commit time is 950ms on a:8080"
              description: "Every task submission waits for a commit. Check the store's disk, and the network to a remote store."
  - name: a certificate expires soon
    interval: 1m
    input_series:
      - { series: 'dtss_tls_certificate_daysleft{job="dtss",instance="a:8443"}', values: 12x5 }
      - { series: 'dtss_tls_certificate_daysleft{job="dtss",instance="b:8443"}', values: 300x5 }
    alert_rule_test:
      - eval_time: 4m
        alertname: DtssCertificateExpires
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "a:8443" }
            exp_annotations:
              summary: "The TLS certificate of a:8443 expires in 12 days"
              description: "Clients reject an expired certificate. Renew it, or replace the CA if dtss cluster status says so."
  - name: no worker is online
    interval: 1m
    input_series:
      - { series: 'dtss_tasks{job="dtss",instance="a:8080",queue="etl",state="ready"}', values: 3x5 }
      - { series: 'dtss_worker_slots{job="dtss",instance="a:8080"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 4m
        alertname: DtssNoWorkers
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:8080" }
            exp_annotations:
              summary: "3 tasks are ready, but no worker is online"
              description: "Run `dtss workers` to see when each worker was last seen."
  - name: a queue makes no progress
    interval: 1m
    input_series:
      - { series: 'dtss_tasks{job="dtss",instance="a:8080",queue="etl",state="ready"}', values: 3x40 }
      - { series: 'dtss_task_wait_seconds_count{job="dtss",instance="a:8080",queue="etl"}', values: 0x40 }
    alert_rule_test:
      - eval_time: 35m
        alertname: DtssQueueStands
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:8080", queue: etl }
            exp_annotations:
              summary: "3 tasks are ready in queue etl, but none has started for 30 minutes"
              description: "Run `dtss why ID` on one of the tasks. A common cause is a required tag or resource that no worker has."
  - name: most attempts of a queue fail, until it recovers
    interval: 1m
    input_series:
      - { series: 'dtss_queue_failing{job="dtss",instance="a:8080",queue="mail"}', values: 0x9 1 1 1 1 0 1x9 0x9 }
      - { series: 'dtss_queue_failing{job="dtss",instance="a:8080",queue="burst"}', values: 0x14 1 1 0x19 }
      - { series: 'dtss_queue_oldest_ready_seconds{job="dtss",instance="a:8080",queue="backlog"}', values: 0+60x35 }
    alert_rule_test:
      - eval_time: 18m
        alertname: DtssQueueFails
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, queue: mail }
            exp_annotations:
              summary: "Most attempts are failing in queue mail"
              description: "Run `dtss ls --state delayed,failed --queue mail`, then `dtss show ID` and `dtss logs --stderr ID` for the error."
      - eval_time: 28m
        alertname: DtssQueueFails
        exp_alerts: []
  - name: tasks fail in an existing queue
    interval: 1m
    input_series:
      - { series: 'dtss_build_info{job="dtss",instance="a:8080"}', values: 1x40 }
      - { series: 'dtss_tasks_finished_total{job="dtss",instance="a:8080",queue="etl",state="failed"}', values: 0x20 20x20 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DtssTasksFail
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:8080", queue: etl }
            exp_annotations:
              summary: "More than 20% of tasks are failing in queue etl"
              description: "Run `dtss ls --state failed --queue etl` to list the failures."
  - name: the first tasks of a new queue fail
    interval: 1m
    input_series:
      - { series: 'dtss_build_info{job="dtss",instance="a:8080"}', values: 1x40 }
      - { series: 'dtss_tasks_finished_total{job="dtss",instance="a:8080",queue="etl",state="failed"}', values: _x20 20x20 }
    alert_rule_test:
      - eval_time: 22m
        alertname: DtssTasksFail
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:8080", queue: etl }
            exp_annotations:
              summary: "More than 20% of tasks are failing in queue etl"
              description: "Run `dtss ls --state failed --queue etl` to list the failures."
  - name: the alert for a new queue ends
    interval: 1m
    input_series:
      - { series: 'dtss_build_info{job="dtss",instance="a:8080"}', values: 1x40 }
      - { series: 'dtss_tasks_finished_total{job="dtss",instance="a:8080",queue="etl",state="failed"}', values: _x20 20x20 }
    alert_rule_test:
      - eval_time: 38m
        alertname: DtssTasksFail
        exp_alerts: []
  - name: old failures do not count when scraping starts
    interval: 1m
    input_series:
      - { series: 'dtss_build_info{job="dtss",instance="a:8080"}', values: 1x40 }
      - { series: 'dtss_tasks_finished_total{job="dtss",instance="a:8080",queue="etl",state="failed"}', values: 500x40 }
    alert_rule_test:
      - eval_time: 5m
        alertname: DtssTasksFail
        exp_alerts: []
  - name: a few failures among many successes do not count
    interval: 1m
    input_series:
      - { series: 'dtss_build_info{job="dtss",instance="a:8080"}', values: 1x40 }
      - { series: 'dtss_tasks_finished_total{job="dtss",instance="a:8080",queue="etl",state="failed"}', values: _x20 10x20 }
      - { series: 'dtss_tasks_finished_total{job="dtss",instance="a:8080",queue="etl",state="succeeded"}', values: _x20 900x20 }
    alert_rule_test:
      - eval_time: 22m
        alertname: DtssTasksFail
        exp_alerts: []
  - name: a worker is paused
    interval: 1m
    input_series:
      - { series: 'dtss_workers_paused{job="dtss",instance="a:8080"}', values: 0 1 1 1 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssWorkerPaused
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "a:8080" }
            exp_annotations:
              summary: "Workers are paused, because tasks fail there and succeed elsewhere"
              description: "Run `dtss workers` to see a failed task of each. Repair the worker, then run `dtss uncordon WORKER`."
  - name: attempts are lost
    interval: 1m
    input_series:
      - { series: 'dtss_attempts_total{job="dtss",instance="a:8080",outcome="lost"}', values: 0 0 2 }
    alert_rule_test:
      - eval_time: 2m
        alertname: DtssWorkersVanish
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, outcome: lost, instance: "a:8080" }
            exp_annotations:
              summary: "Task attempts were lost with their worker"
              description: "The scheduler runs the affected tasks again, unless they have no_requeue. Run `dtss workers` to see which workers are offline."
  - name: members are missing
    interval: 1m
    input_series:
      - { series: 'dtss_cluster_members_missing{job="dtss",instance="a:8080"}', values: 2x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssMembersMissing
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss }
            exp_annotations:
              summary: "Schedulers missing from the cluster: 2"
              description: "The cluster may not survive another failure. Run `dtss cluster status` to see which are missing."
  - name: the disk is full
    interval: 1m
    input_series:
      - { series: 'dtss_store_disk_full_total{job="dtss",instance="a:8080"}', values: 0+1x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssDiskFull
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "a:8080" }
            exp_annotations:
              summary: "The disk of the store is full on a:8080"
              description: "Running tasks continue, but no task starts or finishes. dtssd recovers once space is free."
  - name: the store nears its limit
    interval: 1m
    input_series:
      - { series: 'dtss_store_bytes{job="dtss",instance="a:8080"}', values: 80x12 }
      - { series: 'dtss_store_bytes_max{job="dtss",instance="a:8080"}', values: 100x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssStoreNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss }
            exp_annotations:
              summary: "The store is at 80% of its size limit"
              description: "Above 90%, tasks under the default retention are removed early. A full store rejects tasks. Raise store_bytes_max."
  - name: the backlog nears its limit
    interval: 1m
    input_series:
      - { series: 'dtss_tasks_bytes{job="dtss",instance="a:8080"}', values: 75x12 80x12 }
      - { series: 'dtss_tasks_bytes_max{job="dtss",instance="a:8080"}', values: 100x25 }
    alert_rule_test:
      - eval_time: 20m
        alertname: DtssBacklogNearlyFull
        exp_alerts: []
      - eval_time: 25m
        alertname: DtssBacklogNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss }
            exp_annotations:
              summary: "Unfinished tasks take 80% of their memory limit"
              description: "At the limit, new tasks are refused. Add workers, or add memory and check tasks_bytes_max."
  - name: the file storage nears its limit
    interval: 1m
    input_series:
      - { series: 'dtss_files_bytes{job="dtss",instance="a:8080"}', values: 80x12 }
      - { series: 'dtss_files_bytes_max{job="dtss",instance="a:8080"}', values: 100x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssFileStorageNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "a:8080" }
            exp_annotations:
              summary: "The file storage is at 80% of its size limit"
              description: "After a week, old artifacts that nobody has fetched are removed. Remove tasks and run `dtss store gc`, or raise files_bytes_max."
  - name: the file storage is full
    interval: 1m
    input_series:
      - { series: 'dtss_files_errors_total{job="dtss",instance="a:8080",reason="full"}', values: 0+1x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssFileStorageFull
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "a:8080", reason: full }
            exp_annotations:
              summary: "The file storage of a:8080 is full"
              description: "Uploads are refused, and tasks with artifacts wait. Run `dtss cluster status` to see the limit."
  - name: the file storage is unavailable
    interval: 1m
    input_series:
      - { series: 'dtss_files_errors_total{job="dtss",instance="a:8080",reason="unavailable"}', values: 0+1x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssFileStorageFails
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "a:8080" }
            exp_annotations:
              summary: "a:8080 cannot read or write the file storage"
              description: "Tasks with uploads or artifacts wait. The scheduler's log has the error."
  - name: a member stays stopped, and the cluster stays paused
    interval: 1m
    input_series:
      - { series: 'up{job="dtss",instance="b:8080"}', values: 0x16 }
      - { series: 'up{job="other",instance="c:9100"}', values: 0x16 }
      - { series: 'dtss_cluster_members_missing{job="dtss",instance="a:8080"}', values: 0x16 }
      - { series: 'dtss_paused{job="dtss",instance="a:8080"}', values: 1x16 }
    alert_rule_test:
      - eval_time: 16m
        alertname: DtssSchedulerDown
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, instance: "b:8080" }
            exp_annotations:
              summary: "Prometheus cannot scrape the scheduler b:8080"
              description: "Check its log and start it, or remove it from the scrape job."
      - eval_time: 16m
        alertname: DtssPaused
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss }
            exp_annotations:
              summary: "The scheduler is paused, so it starts no tasks and runs no schedules"
              description: "It was started with --paused. Run `dtss cluster resume`."
  - name: a token expires soon
    interval: 1m
    input_series:
      - { series: 'dtss_tokens_expiring{job="dtss",instance="a:8080",role="worker"}', values: 1x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssTokenExpires
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, role: worker }
            exp_annotations:
              summary: "Tokens of the role worker that have expired or expire within 7 days: 1"
              description: "Run `dtss token ls` to find them, then `dtss token rotate NAME` or `dtss token revoke NAME`."
  - name: a schedule skips times
    interval: 1m
    input_series:
      - { series: 'dtss_schedule_skips_total{job="dtss",instance="a:8080",reason="running"}', values: 0+1x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssScheduleSkips
        exp_alerts:
          - exp_labels: { severity: warning, job: dtss, reason: running }
            exp_annotations:
              summary: "Scheduled times were skipped in the last hour, for the reason: running"
              description: "Run `dtss runs --skipped` to see them, with the backfill command that fills each gap."
  - name: a schedule is overdue
    interval: 1m
    input_series:
      - { series: 'dtss_schedules_overdue{job="dtss",instance="a:8080"}', values: 1x12 }
    alert_rule_test:
      - eval_time: 12m
        alertname: DtssScheduleOverdue
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss }
            exp_annotations:
              summary: "Schedules that have had no success for longer than expected: 1"
              description: "The overview of the web UI lists them, and `dtss schedule ls --json` marks them as overdue."
