#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh RUNNER [PYTHON_FILE]...: runs a runner of C suites, unless RUNNER is empty, and then pytest on the files.
# CHECK_TESTS selects tests in both, and must match in one of them.
set -u
no_match=5 # the exit status of either, if it has selected no test
runner=$1
shift
c=$no_match python=$no_match
[ -z "$runner" ] || { "$runner"; c=$?; }
[ $# = 0 ] || { python3 -B -m pytest -q --capture=fd -k "${CHECK_TESTS:-}" "$@"; python=$?; }

if [ $c = $no_match ] && [ $python = $no_match ] && [ -n "${CHECK_TESTS:-}" ]; then
	echo "check: no suite or test has \"$CHECK_TESTS\" in its name" >&2
	exit 2
fi
for status in $c $python; do
	[ "$status" = 0 ] || [ "$status" = $no_match ] || exit "$status"
done
