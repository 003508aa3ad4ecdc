# A workflow file for 0.3. cli.jsonl submits it.
name: etl
set: {day: , table: sales}
tags: [x]
timeout: 10m
tasks:
  extract:
    run: echo "$day" >"$DTSS_RESULT"
    concurrency: {db: 1}
    rate: {crm: 100/s}
    fair_key: acme
  load:
    run: [echo, $table]
    after: extract
    retries: 1
  report: {run: cat "$DTSS_RESULTS/extract", after: [extract, "any:load"]}
on_failure: echo alarm
finally: echo done
