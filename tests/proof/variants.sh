#!/bin/sh
# SPDX-License-Identifier: MIT
# variants.sh: the suites that repeat tests of CI with the newest SQLite, and without each optional part of the library.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" check SUITES='sqlite omit' >&2
echo 'variants: the suites sqlite and omit pass'
