#!/bin/sh
# SPDX-License-Identifier: MIT
# app.sh: programs that use <dtss/app.h> are killed under AddressSanitizer and ThreadSanitizer, on a file and as the leader on
# PostgreSQL. Then the non-blocking calls are timed on a slow disk.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
source=$PWD
POSTGRES_DIR=$(mktemp -d) work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bash examples/demo/postgres.sh watch "$POSTGRES_DIR" $$
CONNINFO=$(bash examples/demo/postgres.sh start "$POSTGRES_DIR")
export POSTGRES_DIR CONNINFO

scenario() {
	(cd "$(mktemp -d "$work/XXXXXX")" && DTSS_BUILD=$b PYTHONPATH=$source/tests/support/python python3 -B "$source/tests/system/app/scenarios.py" "$@")
}

$MAKE -s --no-print-directory BUILD="$BUILD" "$BUILD/dtssd"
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
	export SCHEMA="$name"
	printf '%s: ' "$name"
	scenario a_file_survives_kills 2000 20
	printf '%s: ' "$name"
	scenario a_cluster_survives_its_leader 2100 5
done

$MAKE -s --no-print-directory BUILD="$BUILD" "$BUILD/app-latency" "$BUILD/app-member" "$BUILD/dtssd"
b=$(cd "$BUILD" && pwd)
scenario calls_give_up_on_an_unreachable_scheduler
latency=$("$BUILD/app-latency" "$work/latency.db")
echo "app lost=0 reports=0 $latency"
