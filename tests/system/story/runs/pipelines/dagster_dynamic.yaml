# SPDX-License-Identifier: MIT
# After Dagster's dynamic mapping and collection: https://docs.dagster.io/api/dynamic
tasks:
  sample: mkdir -p sample && echo one >sample/a && echo two >sample/b
  files: {after: sample, run: find sample -type f >"$DTSS_RESULT"}
  process: {for_each: files, run: wc -c <"$DTSS_ITEM" >"$DTSS_RESULT"}
  summarize: {after: process, run: 'awk ''{ sum += $1 } END { print sum; exit sum != 8 }'' "$DTSS_RESULTS"/process/*'}
  other_files: {after: sample, run: find sample -name '*.csv' >"$DTSS_RESULT"}
  process_others: {for_each: other_files, run: work "$DTSS_ITEM"}
