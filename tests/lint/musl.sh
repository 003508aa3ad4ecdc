#!/bin/sh
# SPDX-License-Identifier: MIT
# musl.sh: the library and the programs compile against the headers of musl.
set -u
if ! command -v musl-gcc >/dev/null; then
	echo 'musl: skipped because musl-gcc is not installed; run make deps-proof'
	[ -z "${CI:-}" ]
	exit
fi
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT

# Only the headers of the kernel and of our dependencies are made visible, so that glibc cannot supply a missing one.
for name in linux asm asm-generic curl jansson.h jansson_config.h microhttpd.h nghttp2 protobuf-c sqlite3.h yaml.h \
	archive.h archive_entry.h zconf.h zlib.h raft raft.h uv uv.h zstd.h zstd_errors.h gnutls expat.h \
	expat_config.h expat_external.h lmdb.h; do
	for dir in "/usr/include/$(${CC:-cc} -print-multiarch)" /usr/include; do
		[ -e "$dir/$name" ] && ln -s "$dir/$name" "$tmp/" && break
	done
done

# make deps does not install libraft, and tidy.sh reports it if it is missing.
without=$(pkg-config --atleast-version=0.22 raft || echo lib/store/raft)
find lib examples -path "${without:-none}" -prune -o -name '*.c' -print0 | xargs -0 -n 32 -P "$(nproc)" \
	musl-gcc -std=c11 -D_GNU_SOURCE -Wall -Werror -fsyntax-only -Iinclude -Ilib -Iexamples -idirafter "$tmp" \
	-idirafter "${BUILD:-build}/proto" -idirafter "$(pkg-config --variable=includedir libpq)" \
	-idirafter /usr/include/hiredis || exit 1
