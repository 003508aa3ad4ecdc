# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: step 'dtss eta' then='dtss eta --json 4 | grep -c estimated' prints='1\n'
for _ in 1 2 3; do dtss run --name report -- true; done
dtss submit --name report --in 1h -- true
