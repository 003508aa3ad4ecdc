#!/bin/sh
# SPDX-License-Identifier: MIT
# what_if.sh: dtss what-if predicts the median wait of a real run within 20 %. DAY_S is the length of the compressed day.
set -eu
BUILD=${BUILD:-build}
${MAKE:-make} -s --no-print-directory BUILD="$BUILD" "$BUILD/dtssd" "$BUILD/dtss-agent" "$BUILD/dtss"
DTSS_BUILD=$BUILD PYTHONPATH=tests/system/web:tests/support/python exec python3 -B tests/proof/what_if.py "${DAY_S:-40}"
