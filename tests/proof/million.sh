#!/bin/sh
# SPDX-License-Identifier: MIT
# million.sh: 100 cells with 1,000,000 workers in virtual time; see tests/faults/torture/many_cells.c.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
log=$BUILD/proof/million.log
mkdir -p "$BUILD/proof"
DTSS_MILLION=1 nice "$MAKE" -s --no-print-directory BUILD="$BUILD" check SUITES=torture/many_cells >"$log" 2>&1 || {
	cat "$log"
	exit 1
}
grep '^million ' "$log"
