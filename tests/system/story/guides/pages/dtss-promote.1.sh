# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2016 # The scripts that it writes expand their own variables.
#: step 'dtss promote' when='dtss ls --state delayed --cause exit | grep -q .' then='dtss wait 1 >&2'
echo '{"argv": ["sh", "-c", "test $DTSS_ATTEMPT = 2"], "queue": "mail",
	"retry": {"attempts_max": 2, "backoff_ms_min": 600000, "backoff_ms_max": 600000}}' | dtss submit --file -
