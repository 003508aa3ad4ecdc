# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: step 'dtss cancel --queue test --dry-run' then='dtss ls --state delayed --columns id,priority' prints='2\t10\n'
! dtss run -- false && dtss submit --queue test --in 1h -- true
