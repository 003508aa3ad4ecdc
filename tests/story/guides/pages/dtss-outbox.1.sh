# SPDX-License-Identifier: MIT
#: step 'dtss logs' when='dtss wait 1 >/dev/null 2>&1'
