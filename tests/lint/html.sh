#!/bin/sh
# SPDX-License-Identifier: MIT
# html.sh: in the output of "make html", every link has a target and the index lists every page.
set -u
cd "${BUILD:-build}/html" || exit 1
{
	grep -HoE '\b(href="[^":]*|id="[^"]*)"' -- *.html | awk -F '"' -v files="$(printf ' %s' *) " '
		{ page = $1; sub(/:.*/, "", page) }
		$1 ~ /:id=$/ { anchors[page, "#" $2]; next }
		{ links[page, $2] }
		END {
			for (link in links) {
				split(link, part, SUBSEP)
				if (!(link in anchors) && !index(files, " " part[2] " ")) print part[1] ": broken link to " part[2]
			}
		}' | sort
	for page in *.[1-8].html; do
		grep -qF "href=\"$page\"" index.html || echo "$page is not in the index"
	done
} | sed 's/^/html: /' | grep . && exit 1
exit 0
