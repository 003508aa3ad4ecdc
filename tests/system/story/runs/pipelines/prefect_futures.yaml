# SPDX-License-Identifier: MIT
# After Prefect's concurrent tasks and futures: https://docs.prefect.io/v3/how-to-guides/workflows/run-work-concurrently
tasks:
  stop: {array: 1-4, max_active: 3, run: 'echo "moving to $DTSS_ARRAY_INDEX"; sleep 0; echo stopped'}
  greet: {after: stop, run: echo hello >"$DTSS_RESULT"}
  repeat: {after: greet, run: 'echo "it said $(cat "$DTSS_RESULTS/greet")"'}
