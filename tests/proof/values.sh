#!/bin/sh
# SPDX-License-Identifier: MIT
# values.sh: make check-values passes ROUNDS (1000) generated values from SEED (by default, the time) on Python 3.8 and 3.14,
# and the property test finds two known bugs when they are put back. It needs make deps-values.
set -eu
seed=${SEED:-$(date +%s)} rounds=${ROUNDS:-1000}
check() { $MAKE -s --no-print-directory BUILD="$BUILD" check-values SEED="$seed" ROUNDS="$rounds" "$@"; }

# plant FILE SCRIPT: edit a copy of the package with sed, and expect a changed value.
plant() {
	rm -rf "$copy/dtss" && cp -R "$BUILD/python/dtss" "$copy" && sed -i "$2" "$copy/dtss/$1"
	check PYTHONS=3.14 VALUES_PACKAGE="$copy" VALUES_TESTS='-x -k generated' >"$copy/log" 2>&1 || :
	grep -m1 '^AssertionError: changed value' "$copy/log" || { echo "values.sh: the bug in $1 was not found" >&2; exit 1; }
}

echo "values: seed $seed"
check
copy=$(mktemp -d) && trap 'rm -rf "$copy"' EXIT
# Unset fields are neither restored nor compared.
plant _models.py '/used -= /d; s/name in used or has_root/True or has_root/'
# A result that its annotation does not restore causes no warning.
plant _call.py 's/change = _convert.check(value, copy, .*/change = ""/'
echo "values python=3.8,3.14 pydantic=1,2 seed=$seed rounds=$rounds bugs_found=2 failures=0"
