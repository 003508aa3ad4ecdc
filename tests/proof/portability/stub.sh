#!/bin/sh
# SPDX-License-Identifier: MIT
# stub.sh DIR SUFFIX PACKAGE...: make these packages of pkg-config available to the cross compiler $CC, in DIR.
# This system's headers are portable, and linking needs only a library that defines the same symbols. The result cannot run.
set -eu
dir=$1 suffix=$2
shift 2
mkdir -p "$dir"
for package; do
	case $package in
	sqlite3) library=sqlite3 headers=sqlite3.h ;;
	libcurl) library=curl headers=curl ;;
	yaml-0.1) library=yaml headers=yaml.h ;;
	jansson) library=jansson headers='jansson.h jansson_config.h' ;;
	libmicrohttpd) library=microhttpd headers=microhttpd.h ;;
	gnutls) library=gnutls headers=gnutls ;;
	libarchive) library=archive headers='archive.h archive_entry.h' ;;
	expat) library=expat headers='expat.h expat_external.h' ;;
	*) echo "stub.sh: unknown package $package" >&2; exit 1 ;;
	esac
	[ ! -f "$dir/$package.pc" ] || continue
	version=$(pkg-config --modversion "$package") || { echo "stub.sh: $package is not installed; run make deps" >&2; exit 1; }
	for header in $headers; do
		cp -pR "$(pkg-config --variable=includedir "$package")/$header" "$dir"
	done
	nm -D --defined-only --without-symbol-versions "$(pkg-config --variable=libdir "$package")/lib$library.so" |
		awk '$2 != "A" && $3 !~ /^_/ && !seen[$3]++ { print $2 == "T" ? "void " $3 "(void) {}" : "void *" $3 ";" }' >"$dir/stub.c"
	$CC -shared -o "$dir/lib$library.$suffix" "$dir/stub.c"
	printf 'Name: %s\nDescription: stub\nVersion: %s\nCflags: -I%s\nLibs: -L%s -l%s\n' \
		"$package" "$version" "$dir" "$dir" "$library" >"$dir/$package.pc"
done
