#!/bin/sh
# SPDX-License-Identifier: MIT
# portability.sh: cross-compile the libraries for macOS and FreeBSD with zig cc, and link a program against them.
# The Makefile builds every library that needs no package other than SQLite. Nothing is run.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
zig=$(command -v "${TOOLS:-$BUILD/tools}/zig/bin/zig" || command -v zig) ||
	{ echo 'portability.sh: zig is not installed; run make deps-portability' >&2; exit 1; }
mkdir -p "$BUILD/proof/portability"
top=$(cd "$BUILD/proof/portability" && pwd)
export ZIG_GLOBAL_CACHE_DIR="$top/cache" ZIG_LOCAL_CACHE_DIR="$top/cache"

# Zig has no SQLite. This system's header is portable, and linking needs only a library that defines the same functions.
stub_sqlite() {
	mkdir -p "$1"
	cp -p "$(pkg-config --variable=includedir sqlite3)/sqlite3.h" "$1"
	nm -D --defined-only "$(pkg-config --variable=libdir sqlite3)/libsqlite3.so" |
		awk '$2 == "T" && $3 ~ /^sqlite3_/ { print "void " $3 "(void) {}" }' >"$1/stub.c"
	$cc -shared -o "$1/libsqlite3.$2" "$1/stub.c"
	printf 'Name: SQLite\nDescription: stub\nVersion: 3\nCflags: -I%s\nLibs: -L%s -lsqlite3\n' "$1" "$1" >"$1/sqlite3.pc"
}

# The program refers to every exported function, so that the linker must resolve all the code of the archives.
write_program() {
	for archive in "$1"/*.a; do
		sed -n 's/^[[:space:]]*\(dtss_[a-z0-9_]*\);$/\1/p' "lib/$(basename "$archive" .a).map"
	done | awk '{ print "void " $1 "(void);"; all = all $1 ", " }
		END { print "void (*volatile all[])(void) = { " all "};\nint main(void) { return !all[0]; }" }'
}

for target in aarch64-macos x86_64-freebsd; do
	cc="$zig cc -target $target" dir=$top/$target
	lib=$dir/stage/lib
	case $target in
	*-macos) stub_sqlite "$dir/sqlite" dylib ;;
	*) stub_sqlite "$dir/sqlite" so ;;
	esac
	PKG_CONFIG_LIBDIR=$dir/sqlite PKG_CONFIG_PATH='' $MAKE -s --no-print-directory BUILD="$dir" CC="$cc" AR="$zig ar" \
		CFLAGS='-O0 -g0 -fno-sanitize=undefined' WERROR=-Werror lib stage >&2
	[ -f "$lib/libdtss-sqlite.a" ] || { echo "portability.sh: the SQLite store was skipped for $target" >&2; exit 1; }
	write_program "$lib" >"$dir/all.c"
	$cc -o "$dir/static" "$dir/all.c" "$lib"/*.a -L"$dir/sqlite" -lsqlite3 -pthread
	$cc -o "$dir/shared" "$dir/all.c" "$lib"/*.so -L"$dir/sqlite" -lsqlite3 -pthread
	figures="${figures:-portability zig=$("$zig" version)} $target=$(cd "$lib" && echo *.a | sed 's/\.a//g; s/ /,/g')"
done
echo "$figures"
