# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: step 'dtss logs' when='dtss wait 1 >/dev/null 2>&1'
