#!/bin/sh
# SPDX-License-Identifier: MIT
# embed.sh DIR...: print the C table of the web UI's files. See assets.h.
# Hidden files, editor backups and TypeScript declarations are left out.
set -eu
export LC_ALL=C

fail() {
	echo "embed.sh: $1" >&2
	exit 1
}

media_type() {
	case $1 in
	*.html) echo 'text/html; charset=utf-8' ;;
	*.js) echo 'text/javascript; charset=utf-8' ;;
	*.css) echo 'text/css; charset=utf-8' ;;
	*.txt) echo 'text/plain; charset=utf-8' ;;
	*.json) echo 'application/json' ;;
	*.svg) echo 'image/svg+xml' ;;
	*.png) echo 'image/png' ;;
	*) fail "$1: unknown file type; remove the file, or add its extension to media_type in this script" ;;
	esac
}

embed() {
	case $2 in *[!A-Za-z0-9._/-]*) fail "$1: a name may contain only letters, digits, '.', '_' and '-'" ;; esac
	type=$(media_type "$1")
	checksum=$(cksum <"$1")
	printf '{ "%s", "%s", "\\"%x-%x\\"", %s, ""\n' "$2" "$type" "${checksum% *}" "${checksum#* }" "${checksum#* }"
	od -An -v -to1 "$1" | sed 's/ *$//; s/  */\\/g; s/.*/"&"/' # The od of macOS pads the last line.
	echo '},'
}

echo '#include "dtssd/ui/assets.h"'
echo 'const struct asset assets[] = {'
for dir; do
	find "$dir" -type f ! -name '.*' ! -name '*~' ! -name '#*' ! -name '*.d.ts' | sort | while read -r file; do
		embed "$file" "${file#"$dir"/}"
	done
done
echo '{ 0 } };'
