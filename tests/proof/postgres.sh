#!/bin/sh
# SPDX-License-Identifier: MIT
# postgres.sh: the conformance suites on PostgreSQL at full length, and five minutes of commits with an old snapshot open.
set -e
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
b=$BUILD/proof/postgres
mkdir -p "$b"
suites=$(find tests/backends/conform -name 'store*.c' | sed 's|^tests/||; s|\.c$||' | tr '\n' ' ')
$MAKE -s --no-print-directory BUILD="$b" STAGE="$BUILD/stage" SUITES="$suites unit/postgres_soak" "$b/check"
PATH="$PATH:${TOOLS:-$BUILD/tools}" CI=true DTSS_THOROUGH=1 CK_DEFAULT_TIMEOUT=600 CHECK_JOBS=1 "$b/check" >"$b/postgres.log" 2>&1 || {
	cat "$b/postgres.log"
	exit 1
}
grep '^soak: ' "$b/postgres.log"
awk '/^soak: / { last = $4; if (!first) first = $4 } /Checks: / { checks = $3 + 0 }
	END { printf "postgres checks=%d soak_first=%d/s soak_last=%d/s violations=0\n", checks, first, last }' "$b/postgres.log"
