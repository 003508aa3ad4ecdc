#!/bin/sh
# SPDX-License-Identifier: MIT
# model.sh: Spin finds no violation in the model of failover, and finds one in each of its broken variants.
set -u
command -v spin >/dev/null || { echo 'model: skipped, spin is not installed; run make deps'; [ -z "${CI:-}" ]; exit; }
model=$PWD/tests/faults/model/failover.pml
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
cd "$tmp" || exit 1
code=0

# verify MACRO: writes the result of an exhaustive search to the file "out".
verify() {
	{ spin "-D$1" -a "$model" && ${CC:-cc} -w -DSAFETY -DNOREDUCE -o pan pan.c && ./pan -m200000 -w22; } >out 2>&1
}

complain() {
	echo "model: $1"
	sed 10q out
	code=1
}

verify CORRECT
if ! grep -q 'errors: 0$' out || grep -q -e 'too small' -e 'not completed' out; then
	complain "the protocol was not verified"
fi
grep -o 'BUG_[A-Z][A-Z_]*' "$model" | sort -u >bugs
while read -r bug; do
	verify "$bug"
	grep -q 'assertion violated' out || complain "no violation was found with $bug"
done <bugs
exit $code
