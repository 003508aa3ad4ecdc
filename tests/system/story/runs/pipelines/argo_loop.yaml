# SPDX-License-Identifier: MIT
# After Argo's loop over a generated list:
# https://github.com/argoproj/argo-workflows/blob/0605a1489a2b7fbc110f322e880b7d97ecd4daa3/examples/loops-param-result.yaml
tasks:
  generate: |
    #!/usr/bin/env python3
    import json, os
    with open(os.environ["DTSS_RESULT"], "w") as out:
        json.dump([0, 0.01, 0.02], out)
  pause: {for_each: generate, run: 'echo "pausing for $DTSS_ITEM s"; sleep "$DTSS_ITEM"; echo done'}
