schedule: {cron: "35 2 1,2 3 *", tz: UTC}
set: {days: null}
cwd: ${{ days }}
tasks:
  sold:
    after_run: sales
    give_up: 20h
    run: cp "${DTSS_SLOT_LOCAL%T*}/total" "$DTSS_RESULT"
  busy:
    after: sold
    if: test "$(cat "$DTSS_RESULTS/sold")" -ge 10
    run: 'echo "busy day: $(cat "$DTSS_RESULTS/sold")" >"$DTSS_RESULT"'
  quiet:
    after: sold
    unless: test "$(cat "$DTSS_RESULTS/sold")" -ge 10
    run: 'echo "quiet day: $(cat "$DTSS_RESULTS/sold")" >"$DTSS_RESULT"'
  publish:
    join: [busy, quiet]
    run: cat "$DTSS_RESULTS"/[a-z]* >"${DTSS_SLOT_LOCAL%T*}/report"
