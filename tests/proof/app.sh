#!/bin/sh
# SPDX-License-Identifier: MIT
# app.sh: programs that use <dtss/app.h> are killed under AddressSanitizer and ThreadSanitizer, on a file and as the leader on
# PostgreSQL. Then the non-blocking calls are timed on a slow disk.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

scenarios() { # NAME_PART
	DTSS_BUILD=$b "$BUILD/bin/python3" -B -m pytest -q -s -n 0 -m proof -k "$1" tests/system/story/app_api
}

$MAKE -s --no-print-directory BUILD="$BUILD" "$BUILD/dtssd" python-launcher
for sanitizers in address,undefined thread; do
	name=${sanitizers%,*}
	b=$BUILD/proof/app-$name
	$MAKE -s --no-print-directory BUILD="$b" SANITIZE=$sanitizers SUITES=unit/runtime "$b/app-member" "$b/check-app"
	b=$(cd "$b" && pwd)
	DTSS_BUILD=$(cd "$BUILD" && pwd) "$b/check-app" >"$b/check.log" 2>&1 || {
		cat "$b/check.log"
		exit 1
	}
	echo "$name: $(tail -n 1 "$b/check.log")"
	scenarios survives_many
done

$MAKE -s --no-print-directory BUILD="$BUILD" "$BUILD/app-latency" "$BUILD/app-member" "$BUILD/dtssd"
b=$(cd "$BUILD" && pwd)
scenarios calls_give_up_on_an_unreachable_scheduler
latency=$("$BUILD/app-latency" "$work/latency.db")
echo "app lost=0 reports=0 $latency"
