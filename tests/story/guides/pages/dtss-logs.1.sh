# SPDX-License-Identifier: MIT
dtss submit -- sh -c 'echo copying; echo retrying >&2; echo disk full >&2'
dtss submit -- sh -c 'echo 42 >"$DTSS_RESULT"'
