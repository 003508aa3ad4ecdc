#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh COMMAND...: runs tests of C++ programs with ThreadSanitizer. It fails if any process reports an error, even
# one whose exit status no test checks.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
# A handler that calls exit() destroys its own node, which then cannot join its threads.
echo 'thread:checks::exit_in_handler' >"$tmp/suppressions"
export TSAN_OPTIONS="log_path=$tmp/report:suppressions=$tmp/suppressions:atexit_sleep_ms=0"

# The tests compile programs with this command.
printf '#!/bin/sh\nPATH=%s exec %s -fsanitize=thread -g1 "$@"\n' "'$PATH'" "${CXX:-c++}" >"$tmp/c++"
chmod 755 "$tmp/c++"

# The sanitizer of GCC 12 cannot start where vm.mmap_rnd_bits is above 28, so addresses are not randomized. A container
# may forbid that, and then the host's setting decides.
! setarch -R true 2>/dev/null || set -- setarch -R "$@"

PATH=$tmp:$PATH "$@"
status=$?
for report in "$tmp"/report.*; do
	! grep -qs ThreadSanitizer "$report" || { head -n 100 "$report"; status=1; }
done
exit $status
