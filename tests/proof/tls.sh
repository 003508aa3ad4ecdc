#!/bin/sh
# SPDX-License-Identifier: MIT
# tls.sh: 1,000 workers reconnect at once over TLS, after a cut and after a crash of dtssd, and keep their leases.
# Then 1,000 real agents do the same after a crash.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" all "$BUILD/dtss-bench" || exit 1
figures=$("$BUILD/dtss-bench" --plain reconnect:1000) || exit 1
echo "$figures"
echo "$figures" | grep -q 'leases_kept=1000' || exit 1
DTSS_BUILD=$BUILD PATH="$(cd "$BUILD" && pwd):$PATH" PYTHONPATH=tests/support/python \
	python3 -B tests/proof/tls_agents.py "${AGENTS:-1000}"
