#!/bin/sh
# SPDX-License-Identifier: MIT
# awk.sh: the awk programs of the build and of the installation give the same output with gawk, mawk and BusyBox's awk.
set -u
build=${BUILD:-build}
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0 first=

# generate DIR: runs each program, through its own rule where it has one. make takes the archive as it is.
generate() {
	mkdir -p "$1/private" && cp "$build/private/libdtss.a" "$1/private/" &&
		${MAKE:-make} -s --no-print-directory BUILD="$1" -o "$1/private/libdtss.a" amalgamation "$1/libdtss.a" &&
		rm "$1/libdtss.a" "$1/private/libdtss.a" &&
		awk -f pkgconfig/manual.awk man/*.[1-8] >"$1/manual" &&
		awk -v pages=cron.md:dtss_tutorial -f pkgconfig/guide.awk man/guide/*.md >"$1/guide" &&
		sh pkgconfig/dist/libraries.sh "$(command -v ls)" >"$1/libraries" &&
		sh tests/lint/core.sh "$build/core.o"
}

for name in gawk mawk busybox; do
	program=$(command -v $name || command -v $name-static) || {
		echo "awk: not tested with $name; make deps-proof installs it"
		[ -z "${CI:-}" ] || code=1
		continue
	}
	mkdir "$tmp/bin-$name" && ln -s "$(realpath "$program")" "$tmp/bin-$name/awk"
	(PATH=$tmp/bin-$name:$PATH && generate "$tmp/$name") || { echo "awk: the build fails with $name"; code=1; continue; }
	diff -rq "$tmp/${first:=$name}" "$tmp/$name" || { echo "awk: $first and $name give different output"; code=1; }
done
exit $code
