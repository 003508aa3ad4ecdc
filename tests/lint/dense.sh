#!/bin/sh
# SPDX-License-Identifier: MIT
# dense.sh: no statement of the product nests ?:, or mixes five or more of &&, || and ?. The check first proves itself on samples.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0

sample() { # STATUS STATEMENT
	printf '%b\n' "$2" >"$tmp/sample.c"
	python3 tests/lint/dense.py "$tmp/sample.c" >/dev/null
	[ $? = "$1" ] || { echo "dense: dense.py should exit with $1 for: $2"; code=1; }
}
sample 1 'x = a ? 1 : b ? 2 : 3;'
sample 1 'x = a ? f(1, 2) : b ? 2 : 3;'
sample 1 'x = a ? f(b ? 1 : 2, 3) : 4;'
sample 1 '#define X(a, b) ((a) ? 1 : \\\n(b) ? 2 : 3)'
sample 1 'if (a && b && (c || d) && e && f) g();'
sample 0 'f(a ? 1 : 2, b ? 3 : 4);'
sample 0 'if (a || b || c || d || e || f) g();'
sample 0 'x = a ? "? ?" : 0; /* ? ? */'

python3 tests/lint/dense.py || code=1
exit $code
