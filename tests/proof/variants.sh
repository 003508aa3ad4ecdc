#!/bin/sh
# SPDX-License-Identifier: MIT
# variants.sh: the suites that repeat tests of CI with the newest SQLite, without each optional part of the library,
# in the portable build and under further sanitizers, and the tests of the last release.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
suites='sqlite omit portable released python-asan tsan'
$MAKE -s --no-print-directory BUILD="$BUILD" check SUITES="$suites" >&2
echo "variants: these suites pass: $suites"
