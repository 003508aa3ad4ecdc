schedule: {cron: "30 2 1,2 3 *", tz: UTC}
set: {days: null}
shell: bash -euo pipefail
tasks:
  arrived:
    until: test -d "$days/${DTSS_SLOT_LOCAL%T*}"
    every: 1m
    give_up: 6h
  list:
    after: arrived
    run: ls "$days/${DTSS_SLOT_LOCAL%T*}"/*.csv >"$DTSS_RESULT"
  load:
    for_each: list
    run: cut -d, -f2 "$DTSS_ITEM" | sort -n >sold
    artifacts: [sold]
  total:
    after: load
    run: awk '{ n += $1 } END { print n }' */sold >"$days/${DTSS_SLOT_LOCAL%T*}/total"
on_failure: echo "$DTSS_GROUP_FAILED failed" >>"$days/alerts.txt"
