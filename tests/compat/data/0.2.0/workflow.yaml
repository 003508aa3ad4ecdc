# A workflow file for 0.2. cli.jsonl submits it.
name: etl
set: {day: , table: sales}
env: {DAY: $day}
tags: [x]
timeout: 10m
tasks:
  extract: echo "$DAY" >"$DTSS_RESULT"
  load: &load
    run: [echo, $table, $$table, 012]
    after: extract
    retries: 1
    labels: {team: data}
  report:
    <<: *load
    run: cat "$DTSS_RESULTS/extract"
    after: [extract, "any:load"]
  alarm: {run: echo alarm, after: notok:load}
finally: echo done
