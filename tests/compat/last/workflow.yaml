# cli.jsonl submits and applies this workflow.
name: etl
schedule: {cron: "30 2 29 2 *", tz: UTC, begin: "2100-01-01T00:00:00Z", max_active_runs: 2}
set: {day: , table: sales}
tags: [x]
cwd: /
timeout: 10m
allow: [left_files]
tasks:
  arrived: {until: "true", every: 1s, give_up: 1h}
  list: {run: seq 2 >"$DTSS_RESULT", after: arrived}
  load: {run: echo "$table $DTSS_ITEM", for_each: list, max_active: 1}
  full: {run: echo full, after: load, if: test "$day" = sunday}
  delta: {run: echo delta, after: load, unless: test "$day" = sunday}
  stats: {run: "false", after: load, allow_failure: true}
  cached: {run: "true", after: "else:stats"}
  publish: {run: echo published, strict: true, renamed_from: announce, join: [full, delta]}
on_failure: echo alarm
