#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh: check that the simulator detects each mutation. Every NAME.patch in this directory puts a small bug into lib/.
# A copy of the tree is patched, built and simulated until an invariant is violated. The exit status is 1 if a bug is not found.
#   PLANTED="NAME..."  run only these patches
#   SAMPLE=N SEED=S    run N patches, chosen by S (default: 1)
#   SEEDS=N            simulate at most N seeds for each patch (default: 4000)
#   JOBS=N             simulate in N processes
# A patch to the pool's indexes runs in dtss-sim-strained, because dtss-sim has too few workers to use them.
# A patch whose name begins with cluster_ is tested only on clusters with a shared store.
# If the simulator would need too many seeds, a line "Suite: unit/NAME" in the patch names the suite that must detect the bug.
set -u
here=tests/faults/planted
# shellcheck source=tests/faults/planted/tree.sh
. $here/tree.sh
seeds=${SEEDS:-4000} jobs=${JOBS:-1}
out=$BUILD/planted/out
found=0 total=0

# Patches are ranked by a hash of the seed and their name, so a new patch changes at most one member of a sample. Patches that
# need a suite are left out: the simulator reads no clock, so its results do not depend on the machine's load.
# Patches to a header are left out too, because they can take minutes to compile.
choose_sample() {
	grep -L -e '^Suite: ' -e '^--- a/.*\.h$' $here/*.patch | sed 's|.*/||; s|\.patch$||' | while read -r candidate; do
		echo "$(echo "${SEED:-1} $candidate" | sha256sum) $candidate"
	done | LC_ALL=C sort | head -n "$SAMPLE" | sed 's/.* //'
}

simulate() { "$tree/build/$sim" run ${2:+"$2"} --seeds "$1" --jobs "$jobs" --until-violation --brief --plain 2>/dev/null >"$out"; }

# Each simulator is built and run without a patch when it is first needed.
check_healthy() {
	make_copy "build/$sim" || { cat "$log"; echo "planted: the tree does not build"; exit 1; }
	simulate 100 || { sed -n '/^violation/p' "$out"; echo "planted: $sim finds a violation without a patch"; exit 1; }
	cp "$tree/build/$sim" "$tree/healthy.$sim"
}

# Succeeds if the suite builds, and reports a failed test.
detect_by_suite() {
	make_copy SUITES="$suite" build/check || { echo "$name: it does not build: $(grep -m1 error "$log")"; return 1; }
	make_copy SUITES="$suite" JOBS=1 check
	sed -n "s/^[^ ]*:[FE]:[^:]*:\([^:]*\):.*/$name found by the test \1/p" "$log" | grep -m1 . && return
	echo "$name NOT FOUND by $suite"
	return 1
}

# Succeeds if the simulator builds, and reports a violation.
detect_by_simulator() {
	make_copy "build/$sim" || { echo "$name: it does not build: $(grep -m1 error "$log")"; return 1; }
	! cmp -s "$tree/build/$sim" "$tree/healthy.$sim" || { echo "$name: the patch changes nothing"; return 1; }
	case $name in cluster_*) simulate "$seeds" --shared ;; *) simulate "$seeds" ;; esac
	sed -n "s/^violation \([^ ]*\) seed \([0-9]*\):.*/$name found \1 after \2 seeds/p" "$out" | grep -m1 . && return
	echo "$name NOT FOUND in $seeds seeds"
	return 1
}

if [ -z "${SAMPLE:-}" ]; then
	names=${PLANTED:-$(cd $here && printf '%s\n' * | sed -n 's/\.patch$//p')}
elif [ -z "${PLANTED:-}" ] && [ "$SAMPLE" -gt 0 ] 2>/dev/null; then
	names=$(choose_sample)
else
	echo "planted: SAMPLE must be a positive number, and cannot be combined with PLANTED" >&2
	exit 2
fi

copy_tree || exit 1
for name in $names; do
	total=$((total + 1))
	patch=$here/$name.patch
	[ -e "$patch" ] || { echo "$name: there is no such patch"; continue; }
	sim=dtss-sim
	grep '^--- a/lib/core/pool' "$patch" | grep -qv /pool/scan.c && sim=dtss-sim-strained
	suite=$(sed -n 's/^Suite: //p' "$patch")
	[ -n "$suite" ] || [ -e "$tree/healthy.$sim" ] || check_healthy
	[ -z "$suite" ] || make_copy SUITES="$suite" JOBS=1 check || { echo "$name: $suite fails without the patch"; continue; }
	apply_patch "$patch" || { echo "$name: the patch does not apply"; continue; }
	if [ -n "$suite" ]; then detect_by_suite; else detect_by_simulator; fi && found=$((found + 1))
	restore_files "$patch" || exit 1
done
echo "planted: $found of $total found"
[ "$found" -eq "$total" ]
