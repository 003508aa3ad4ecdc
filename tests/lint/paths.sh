#!/bin/sh
# SPDX-License-Identifier: MIT
# paths.sh: every source file that the man pages and README files name exists.
set -u
{
	grep -HoE '(lib|examples|tests|pkgconfig)/[a-z0-9_/.-]+\.(c|h|mk|md|sh|txt|yml|service)\b' man/*.[1-8] README.md lib/README.md
	grep -HoE '`(base|cron|codec|core|agent|schedule|link|store|node|sim)/[a-z_/]+\.[ch]' lib/README.md | sed 's|`|lib/|'
} | sort -u | while IFS=: read -r page path; do
	[ -e "$path" ] || echo "paths: $page names $path, which does not exist"
done | grep . && exit 1
exit 0
