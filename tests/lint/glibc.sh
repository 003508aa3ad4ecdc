#!/bin/sh
# SPDX-License-Identifier: MIT
# glibc.sh: the archive's minimum glibc version comes from symbols, and the programs need none that is newer than 2.34.
set -eu
getconf GNU_LIBC_VERSION >/dev/null 2>&1 || exit 0
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT

echo 'int gettid(void); int thread(void) { return gettid(); }' | ${CC:-cc} -shared -fPIC -x c - -o "$tmp/sample.so"
minor=$(sh pkgconfig/dist/glibc.sh "$tmp/sample.so")
[ "$minor" = 30 ] || { echo "glibc: gettid() needs 2.30, but pkgconfig/dist/glibc.sh reports 2.$minor"; exit 1; }

# Newer headers redirect functions such as strtol() to new symbols, so the check applies only up to Debian 12.
[ "$(getconf GNU_LIBC_VERSION | cut -d. -f2)" -le 36 ] || exit 0
minor=$(sh pkgconfig/dist/glibc.sh "${BUILD:=build}/dtss" "$BUILD/dtssd" "$BUILD/dtss-agent")
[ "$minor" -le 34 ] || { echo "glibc: the programs need 2.$minor, but dtss-agent(8) promises 2.34"; exit 1; }
