#!/bin/sh
# amalgamation.sh: the library in one file compiles without a word as C99, by gcc, clang and tcc, and for Windows, and defines no
# global name without dtss_. A compiler that is not there is named; where CI is set, that is an error.
# GCC needs half a minute for -Wmisleading-indentation on the amalgamation. The ordinary build checks each file for it.
set -u
build=${BUILD:-build}
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0

try() { # COMPILER DEFINE: what it is with the define, and, but for what only an optimizer sees, without
	command -v "$1" >/dev/null || {
		echo "amalgamation: not tried with $1; make deps-proof installs it"
		[ -z "${CI:-}" ] || code=1
		return
	}
	"$@" -std=c99 -pedantic -Wall -Wextra -Werror -Wno-misleading-indentation -c "$build/dtss.c" -o "$tmp/one.o" || { code=1; return; }
	nm -g --defined-only "$tmp/one.o" | awk 'NF == 3 && $3 !~ /^[.]?dtss_/ { print "amalgamation: it defines " $3 }' | grep . && code=1
	"$1" -std=c99 -pedantic -Wall -Wextra -Werror -Wno-misleading-indentation -fsyntax-only -c "$build/dtss.c" -o "$tmp/none.o" || code=1
}

try gcc -DDTSS_FULL -O2 # Inlining across source files finds warnings that the ordinary build cannot.
rm -f "$tmp/one.o"
try clang-14 -DDTSS_FULL -DDTSS_API= -fvisibility=hidden
[ -e "$tmp/one.o" ] && readelf -sW "$tmp/one.o" |
	awk '$5 != "LOCAL" && $6 == "DEFAULT" && $7 != "UND" { print "amalgamation: a vendored copy exports " $8 }' | grep . && code=1
try tcc
try x86_64-w64-mingw32-gcc
exit $code
