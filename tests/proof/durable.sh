#!/bin/sh
# SPDX-License-Identifier: MIT
# durable.sh: make check-durable at full size, with every language on every store. SEED (the current time) chooses the kills.
# The tests mostly wait for failovers, so JOBS (4) of them run at once.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
log=$BUILD/proof/durable.log
mkdir -p "$BUILD/proof"
PAIRS=all WORKFLOWS=${WORKFLOWS:-1000} PIPELINES=${PIPELINES:-1000} \
	WAITS=${WAITS:-5000} SLEEPERS=${SLEEPERS:-100000} \
	$MAKE -s --no-print-directory BUILD="$BUILD" check-durable SEED="${SEED:-$(date +%s)}" V=1 >"$log" 2>&1 ||
	{ tail -n 100 "$log"; echo "durable: failed; see $log"; exit 1; }
grep '^durable: ' "$log"
