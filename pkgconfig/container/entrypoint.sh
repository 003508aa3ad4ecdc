#!/bin/sh
# SPDX-License-Identifier: MIT
# The image's entry point. It gives dtssd an address and the token in DTSS_TOKEN, and runs other commands unchanged.
set -eu
case ${1:-dtssd} in
dtssd) [ $# = 0 ] || shift ;;
-*) ;;
*) exec "$@" ;;
esac
if [ -n "${DTSS_TOKEN:-}" ]; then
	file=$(mktemp /dev/shm/dtss-token.XXXXXX) # The file is private, and is in memory only.
	printf '%s\n' "$DTSS_TOKEN" >"$file"
	set -- --token-file "$file" "$@"
elif [ $# = 0 ]; then # With options, dtssd itself refuses this address unless it has a token.
	echo 'dtssd: the scheduler requires a token; set DTSS_TOKEN to 16 or more random characters, or use --token-file' >&2
	exit 2
fi
# The container's network is private, and whoever publishes the port decides who else reaches it.
exec dtssd --listen 0.0.0.0:8080 --allow-plaintext "$@"
