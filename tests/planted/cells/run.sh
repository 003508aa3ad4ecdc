#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh: the suite unit/cell_sim passes, and finds a violation with each patch of this directory. SEEDS=N limits the search.
set -u
tree=${BUILD:-build}/planted/cells
code=0

simulate() {
	DTSS_CELL_SEEDS=${SEEDS:-3000} "${MAKE:-make}" -C "$tree" -s BUILD=build CC="${CC:-cc}" check SUITES=unit/cell_sim \
		>"$tree/log" 2>&1
}

rm -rf "$tree" && mkdir -p "$tree" && cp -R Makefile include lib examples pkgconfig tests "$tree" || exit 1
simulate || { tail "$tree/log"; echo "planted: unit/cell_sim fails without a mutation"; exit 1; }
for file in tests/planted/cells/*.patch; do
	name=$(basename "$file" .patch)
	patch -d "$tree" -p1 -s -f --no-backup-if-mismatch <"$file" || exit 1
	simulate
	sed -n "s/.*violation \([^ ]*\) seed \([0-9]*\):.*/$name found \1 after \2 seeds/p" "$tree/log" | grep -m1 . ||
		{ echo "$name NOT FOUND"; code=1; }
	patch -d "$tree" -p1 -s -f -R --no-backup-if-mismatch <"$file" || exit 1
done
exit $code
