#!/bin/sh
# SPDX-License-Identifier: MIT
# outage.sh: long jobs during network outages and a power failure, with the default times. It needs root, to make network
# namespaces.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
log=$BUILD/proof/outage.log
mkdir -p "$BUILD/proof"
$MAKE -s --no-print-directory BUILD="$BUILD" check-disruptions DISRUPTION_TESTS=test_outage.py OUTAGE_SCALE=1 V=1 >"$log" 2>&1 ||
	{ tail -n 100 "$log"; echo "outage: failed; see $log"; exit 1; }
grep '^outage: ' "$log" || { echo 'outage: skipped, because it needs root'; exit 1; }
