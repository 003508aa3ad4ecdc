#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh: runs program.c on the smallest library and on the amalgamation without cells, and compiles the amalgamation
# without each optional part.
# GCC needs half a minute for -Wmisleading-indentation on the amalgamation. The ordinary build checks each file for it.
set -eu
build=$(realpath "${BUILD:-build}")
source=$(pwd)
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

# run NAME COMPILER_ARGUMENT...: the store was written by release 0.3, and has tokens and a cell map.
run() {
	name=$1
	shift
	$CC -std=c99 -pedantic -Wall -Wextra -Werror -Wno-misleading-indentation "$source/tests/lint/omit/program.c" "$@" -lsqlite3 -pthread -o program
	rm -rf store && mkdir store && tar -xf "$source/tests/compat/data/0.3.0/sqlite.tar.xz" -C store
	./program store/store.db
	echo "omit: passed without $name"
}

all=$(for part in $PARTS; do printf ' -DDTSS_OMIT_%s' "$part"; done)
# shellcheck disable=SC2086 # all is a list of flags.
run 'all optional parts' $all -I"$source/include" "$build/smallest/libdtss-sqlite.a" "$build/smallest/libdtss.a"
run cells -DDTSS_OMIT_CELLS -DDTSS_FULL -I"$build" "$build/dtss.c"

# A private function is static there, so a call into an omitted part is an error without linking.
for flags in $all "$all" -DDTSS_OMIT_SQLITE; do
	[ "$flags" != -DDTSS_OMIT_CELLS ] || continue # It was compiled above.
	# shellcheck disable=SC2086
	$CC -std=c99 -pedantic -Wall -Wextra -Werror -Wno-misleading-indentation -fsyntax-only -DDTSS_FULL $flags "$build/dtss.c"
done
