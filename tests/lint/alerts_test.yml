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
  - name: no scheduler leads
    interval: 1m
    input_series:
      - { series: 'dtss_leader{job="dtss",instance="a:8080"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 3m
        alertname: DtssNotLeading
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "No scheduler is the leader, so no tasks are accepted or assigned"
              description: "Request /readyz from each scheduler to see the reason."
  - name: commits fail
    interval: 1m
    input_series:
      - { series: 'dtss_store_commit_failures_total{job="dtss",instance="a:8080"}', values: 0 0 1 }
    alert_rule_test:
      - eval_time: 2m
        alertname: DtssStoreFails
        exp_alerts:
          - exp_labels: { severity: critical, job: dtss, instance: "a:8080" }
            exp_annotations:
              summary: "Commits to the store are failing on a:8080"
              description: "The usual cause is a full disk. In that case dtssd recovers automatically once space is free."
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
              description: "Every task submission waits for a commit. Check for other processes that write to the same disk."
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
              description: "The scheduler runs the affected tasks again. Run `dtss workers` to see which workers are offline."
