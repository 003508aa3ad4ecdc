#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh COMMAND...: runs tests against the sanitized programs in DTSS_BUILD. It fails if any process reports an error, even
# a daemon whose exit status no test checks.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
chmod 1777 "$tmp" # Some tests run programs as other users.
# Undefined behaviour traps with SIGILL; see asan.mk.
export ASAN_OPTIONS="log_path=$tmp/report:handle_sigill=1" UBSAN_OPTIONS="log_path=$tmp/report:print_stacktrace=1"
# UBSan writes to standard error, which pytest must leave alone, or the report is lost with the process.
export PYTEST_ADDOPTS=--capture=sys

# The interpreter is not instrumented, so it must load the runtime first. It does not free its own memory at exit.
python=python3
$python -c 'import pytest' 2>/dev/null || python=/usr/bin/python3
cat >"$tmp/python3" <<END
#!/bin/sh
LD_PRELOAD=$(${CC:-cc} -print-file-name=libasan.so) ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 PYTHONMALLOC=malloc \\
	exec $($python -c 'import sys; print(sys.executable)') "\$@"
END
chmod 755 "$tmp/python3"

PATH=$tmp:$PATH "$@"
status=$?
for report in "$tmp"/report.*; do
	! grep -qsE 'ERROR: |runtime error' "$report" || { head -n 60 "$report"; status=1; }
done
exit $status
