#!/bin/sh
# SPDX-License-Identifier: MIT
# libraries.sh: builds the libdtss-app of each pinned release since 0.5 from the git history, and runs queues.c with that
# library and today's libdtss. libdtss-app calls private functions of libdtss, and a system may have them from two releases.
set -eu
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
for pin in tests/compat/release/*/commit; do
	release=$(basename "${pin%/*}")
	case $release in 0.[1-4].*) continue ;; esac
	mkdir "$tmp/$release"
	git archive "$(cat "$pin")" include lib | tar -x -C "$tmp/$release"
	(
		cd "$tmp/$release"
		shared=$(sed -n 's/^app_shared_objects := .(call objects,\(.*\))$/\1/p' lib/lib.mk)
		# shellcheck disable=SC2046,SC2086 # These are lists of files.
		$CC -std=c11 -D_GNU_SOURCE -shared -fPIC -fvisibility=hidden -Iinclude -Ilib $(find lib/runtime -name '*.c') $shared \
			-Wl,-soname,libdtss-app.so.0,--version-script=lib/libdtss-app.map,-z,defs -o libdtss-app.so.0 \
			-L"$DTSS_STAGE/lib" -ldtss-sqlite -ldtss -pthread -ldl
		export LD_LIBRARY_PATH="$PWD:$DTSS_STAGE/lib"
		$CC -std=c99 -Iinclude "$DTSS_SOURCE/tests/compat/released/queues.c" libdtss-app.so.0 -o queues
		./queues jobs.db
	)
	echo "libraries: libdtss-app $release works with today's libdtss"
done
