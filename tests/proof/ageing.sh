#!/bin/sh
# SPDX-License-Identifier: MIT
# ageing.sh: installations with default settings go through ten years of a shifted clock. It needs faketime.
set -e
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" all
DTSS_BUILD=$(cd "$BUILD" && pwd) DTSS_SOURCE=$PWD
export DTSS_BUILD DTSS_SOURCE PYTHONPATH="$DTSS_SOURCE/tests/support/python"
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
for name in up cluster cron raft; do
	mkdir "$dir/$name"
	(cd "$dir/$name" && python3 -B "$DTSS_SOURCE/tests/proof/ageing/$name.py")
done
echo 'ageing: all four installations still run jobs, within their bounds'
