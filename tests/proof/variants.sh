#!/bin/sh
# SPDX-License-Identifier: MIT
# variants.sh: the suites that repeat tests of CI with the newest SQLite, without each optional part of the library,
# and under ThreadSanitizer.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" check SUITES='sqlite omit tsan' >&2
echo 'variants: the suites sqlite, omit and tsan pass'
