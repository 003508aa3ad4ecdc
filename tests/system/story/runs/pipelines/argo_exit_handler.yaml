# SPDX-License-Identifier: MIT
# After Argo's exit handlers:
# https://github.com/argoproj/argo-workflows/blob/0b0aac926740171ae428f3f05586bef77b5cbd1f/examples/exit-handlers.yaml
tasks:
  fail: echo failing on purpose; exit 1
on_failure: echo "$DTSS_GROUP_FAILED" | mail -s failed ops
finally: echo "$DTSS_GROUP_NAME $DTSS_GROUP_OUTCOME" | mail -s finished ops
