#!/bin/sh
# SPDX-License-Identifier: MIT
# libraries.sh: runs queues.c with the libdtss-app of the last release and today's libdtss. libdtss-app calls private
# functions of libdtss, and a system may have them from two releases.
set -eu
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"
cp "$DTSS_LAST/build/stage/lib/libdtss-app.so.0" .
export LD_LIBRARY_PATH="$tmp:$DTSS_STAGE/lib"
$CC -std=c99 -I"$DTSS_LAST/build/stage/include" "$DTSS_SOURCE/tests/compat/released/queues.c" libdtss-app.so.0 -o queues
LD_BIND_NOW=1 ./queues jobs.db # A missing function fails even if this program does not reach it.
echo "libraries: the last release's libdtss-app works with today's libdtss"
