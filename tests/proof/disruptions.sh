#!/bin/sh
# SPDX-License-Identifier: MIT
# disruptions.sh: make check-disruptions with ROUNDS (90) rounds. SEED (the current time) chooses the disruptions.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
log=$BUILD/proof/disruptions.log
mkdir -p "$BUILD/proof"
$MAKE -s --no-print-directory BUILD="$BUILD" check-disruptions ROUNDS="${ROUNDS:-90}" SEED="${SEED:-$(date +%s)}" V=1 >"$log" 2>&1 ||
	{ tail -n 100 "$log"; echo "disruptions: failed; see $log"; exit 1; }
grep '^disruptions: ' "$log"
