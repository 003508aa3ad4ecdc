# SPDX-License-Identifier: MIT
# After Nextflow's first script: https://www.nextflow.io/docs/latest/your-first-script.html
set: {text: Hello world!}
tasks:
  split: {run: printf %s "$text" | split -b 6 - chunk_ && ls chunk_* >"$DTSS_RESULT", artifacts: ["chunk_*"]}
  upper: {for_each: split, after: split, run: tr a-z A-Z <"$DTSS_ITEM"}
