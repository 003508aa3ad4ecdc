#!/bin/sh
# SPDX-License-Identifier: MIT
# repairs.sh: make check-repairs passes ROUNDS (2000) sequences from SEED (by default, one that depends on the time), and finds
# the bug of each patch in tests/faults/planted/repairs.
set -u
# shellcheck source=tests/faults/planted/tree.sh
. tests/faults/planted/tree.sh
seed=${SEED:-$(date +%s)000} rounds=${ROUNDS:-2000} found=0 total=0

$MAKE -s --no-print-directory BUILD="$BUILD" check-repairs SEED="$seed" ROUNDS="$rounds" || exit 1
copy_tree && cp -pR "$BUILD/examples" "$tree/build" || exit 1
for file in tests/faults/planted/repairs/*.patch; do
	name=$(basename "$file" .patch) total=$((total + 1))
	apply_patch "$file" || { echo "$name: the patch does not apply"; continue; }
	make_copy check-repairs SEED="$seed" ROUNDS=2000
	if sed -n "s/^repairs: seed/$name found by seed/p" "$log" | grep -m1 .; then
		found=$((found + 1))
	else
		echo "$name NOT FOUND: $(tail -n 5 "$log")"
	fi
	restore_files "$file" || exit 1
done
echo "repairs: $rounds sequences passed from seed $seed; $found of $total bugs found"
[ "$found" -eq "$total" ]
