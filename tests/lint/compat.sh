#!/bin/sh
# SPDX-License-Identifier: MIT
# compat.sh: the product has code only for the last release's programs, and a fixture for each old format that it reads.
# The check first proves itself on a sample tree.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0

mkdir -p "$tmp/include/dtss" "$tmp/lib" "$tmp/tests/lint" "$tmp/tests/compat/data/0.3.0" "$tmp/tests/compat/data/0.9.0"
echo lib/exempt.c >"$tmp/tests/lint/exempt.txt"

version() { # MINOR
	echo "#define DTSS_VERSION_MINOR $1" >"$tmp/include/dtss/version.h"
}
sample() { # FINDINGS FILE TEXT
	printf '%b\n' "$3" >"$tmp/lib/$2"
	python3 tests/lint/compat.py "$tmp" >"$tmp/out"
	if [ $? != "$1" ] || [ "$(wc -l <"$tmp/out")" -ne "$1" ]; then
		echo "compat: compat.py should report $1 findings for: $3"
		code=1
	fi
	rm "$tmp/lib/$2"
}

version 10
sample 0 a.c '/* compat 0.9: workers of 0.9 send this. */'
sample 1 a.c '/* compat 0.8: a fallback. */'
sample 1 exempt.c '/* A fallback; compat\n * 0.8. */'
sample 0 a.c '/* data 0.3: journals before 0.4 have no boot ID. */\n\nsay("a journal of release 0.3");'
sample 1 a.c '/* data 0.4: there is no fixture. */'
sample 1 a.py '# Since 0.5.'
sample 1 a.c '{ .name = "x", .since = "0.10" },'
sample 1 a.c '/* data 0.3: a reader. */\n\n/* A scheduler of 0.7 rejects this. */'
sample 0 exempt.c '/* Since 0.5. A scheduler of 0.7 rejects this. */'
sample 0 a.c '/* It waits for less than 0.5 seconds. */\nquery.since = now * 0.5;'

# Raising the version demands the recording of the last release, and then reports the code for the one before it.
version 11
sample 1 a.c ''
mkdir "$tmp/tests/compat/data/0.10.0"
sample 0 a.c '/* compat 0.10: a fallback. */'
sample 1 a.c '/* compat 0.9: a fallback. */'

python3 tests/lint/compat.py || code=1
exit $code
