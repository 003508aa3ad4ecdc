#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh: the suite unit/cell_sim passes, and finds a violation with each patch of this directory. SEEDS=N limits the search.
set -u
. tests/faults/planted/tree.sh
export DTSS_CELL_SEEDS="${SEEDS:-3000}"
code=0

simulate() { make_copy check SUITES=unit/cell_sim; }

copy_tree || exit 1
simulate || { tail "$log"; echo "planted: unit/cell_sim fails without a mutation"; exit 1; }
for file in tests/faults/planted/cells/*.patch; do
	name=$(basename "$file" .patch)
	apply_patch "$file" || { echo "$name: the patch does not apply"; code=1; continue; }
	simulate
	sed -n "s/.*violation \([^ ]*\) seed \([0-9]*\):.*/$name found \1 after \2 seeds/p" "$log" | grep -m1 . ||
		{ echo "$name NOT FOUND"; code=1; }
	restore_files "$file" || exit 1
done
exit $code
