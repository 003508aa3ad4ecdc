#!/bin/sh
# SPDX-License-Identifier: MIT
# upward.sh: layers.sh finds a call from a program's lowest folder to its highest one, even if no include shows it.
# The call is planted in a tree that has the programs' folders, and no other code.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
layers=$PWD/tests/lint/layers.sh
code=0

mkdir -p "$tmp/lib" "$tmp/tests/unit" "$tmp/examples"
cp examples/README.md "$tmp/examples/"
for folder in examples/dtss/*/ examples/dtssd/*/ examples/dtss-agent/*/; do mkdir -p "$tmp/$folder" "$tmp/build/$folder"; done
cd "$tmp" || exit 1

plant() { # FILE CODE
	echo "$2" >"$1.c" && ${CC:-cc} -c "$1.c" -o "build/$1.o"
}
for program in dtss dtssd dtss-agent; do
	# shellcheck disable=SC2016 # The backquotes are Markdown.
	sed -n '/^### `'$program'\/`/,/^#/s/^| `\([^`]*\)\/` |.*/\1/p' examples/README.md >folders
	low=examples/$program/$(head -n 1 folders)/planted high=examples/$program/$(tail -n 1 folders)/planted

	plant "$low" 'void low(void) {}' && plant "$high" 'void low(void); void high(void) { low(); }'
	BUILD=build sh "$layers" || { echo "upward: layers.sh rejects a downward call in $program"; code=1; }
	plant "$low" 'void high(void); void low(void) { high(); }'
	if BUILD=build sh "$layers" >report || ! grep -qF "$low.c uses" report; then
		echo "upward: layers.sh accepts an upward call in $program"
		code=1
	fi
	rm "$low.c" "$high.c"
done
exit $code
