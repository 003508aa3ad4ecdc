# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2016 # The scripts that it writes expand their own variables.
dtss submit -- sh -c 'echo copying; echo retrying >&2; echo disk full >&2'
dtss submit -- sh -c 'echo 42 >"$DTSS_RESULT"'
