#!/bin/sh
# SPDX-License-Identifier: MIT
# history.sh: the manual describes the current release, and names others only where history.py allows it.
# The check first proves itself on samples.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0

sample() { # STATUS PAGE TEXT
	printf '%b\n' "$3" >"$tmp/$2"
	python3 -B tests/lint/history.py "$tmp/$2" >"$tmp/out"
	if [ $? != "$1" ] || [ "$(wc -l <"$tmp/out")" -ne "$1" ]; then
		echo "history: history.py should report $1 findings for: $3"
		code=1
	fi
}
sample 1 page.3 '.Sh HISTORY\nIt is new.'
sample 1 dtss_versions.7 '.Sh HISTORY\nIt is new.'
sample 1 page.3 'Since 0.4.'
sample 1 page.md 'Release 0.10 added it.'
sample 0 page.3 'It takes 0.4 seconds.'
sample 0 dtss_versions.7 'Upgrade from 0.9.'

python3 -B tests/lint/history.py || code=1
exit $code
