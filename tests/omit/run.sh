#!/bin/sh
# SPDX-License-Identifier: MIT
# run.sh: runs program.c on the smallest library, and on the amalgamation without each optional part.
set -eu
build=$(realpath "$BUILD")
source=$(pwd)
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

# run NAME COMPILER_ARGUMENT...: the store was written by release 0.3, and has tokens and a cell map.
run() {
	name=$1
	shift
	$CC -std=c99 -pedantic -Wall -Wextra -Werror "$source/tests/omit/program.c" "$@" -lsqlite3 -pthread -o program
	rm -rf store && mkdir store && tar -xf "$source/tests/release/0.3.0/sqlite.tar.xz" -C store
	./program store/store.db
	echo "omit: passed without $name"
}

all=$(for part in $PARTS; do printf ' -DDTSS_OMIT_%s' "$part"; done)
# shellcheck disable=SC2086 # all is a list of flags.
run 'all optional parts' $all -I"$source/include" "$build/smallest/libdtss-sqlite.a" "$build/smallest/libdtss.a"
# shellcheck disable=SC2086
run 'all optional parts, in one file' $all -DDTSS_FULL -I"$build" "$build/dtss.c"
for part in $PARTS; do
	run "$part" "-DDTSS_OMIT_$part" -DDTSS_FULL -I"$build" "$build/dtss.c"
done
