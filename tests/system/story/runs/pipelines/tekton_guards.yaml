# SPDX-License-Identifier: MIT
# After Tekton's when expressions:
# https://github.com/tektoncd/pipeline/blob/0b92faa9cabb03d6e399367994e4e06350564c19/examples/v1/pipelineruns/pipelinerun-with-when-expressions.yaml
set: {file: README.md}
tasks:
  create: {if: test "$file" = README.md, run: touch "$file"}
  check:
    after: create
    run: if test -f "$file"; then printf yes | tee "$DTSS_RESULT"; else printf no | tee "$DTSS_RESULT"; fi
  exists: {after: check, if: cat "$DTSS_RESULTS/check" | grep -q yes, run: echo found}
  missing: {after: check, unless: cat "$DTSS_RESULTS/check" | grep -q yes, run: exit 1}
finally: {if: test "$DTSS_GROUP_OUTCOME" = succeeded, run: echo done}
