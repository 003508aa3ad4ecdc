#!/bin/sh
# SPDX-License-Identifier: MIT
# owners.sh: with --fair-by owner, owners of 1-CPU and 4-CPU tasks get CPU time within 10 %. RUN_S is the length of each run.
set -eu
BUILD=${BUILD:-build}
${MAKE:-make} -s --no-print-directory BUILD="$BUILD" "$BUILD/dtssd" "$BUILD/dtss-agent" "$BUILD/dtss"
DTSS_BUILD=$BUILD PYTHONPATH=tests/system/web:tests/support/python exec python3 -B tests/proof/owners.py "${RUN_S:-30}"
