#!/bin/sh
# SPDX-License-Identifier: MIT
# versions.sh: prints the versions of this system's compiler and libraries on one line, for the guide's table.
printf 'gcc %s' "$(gcc -dumpfullversion)"
for library in sqlite3 libcurl libmicrohttpd jansson yaml-0.1 gnutls libpq hiredis libzstd raft libuv libnghttp2 libprotobuf-c \
	libarchive expat zlib; do
	version=$(pkg-config --modversion $library 2>/dev/null) && printf ', %s %s' $library "$version"
done
echo ", $(python3 --version), $(go env GOVERSION)"
