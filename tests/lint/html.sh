#!/bin/sh
# SPDX-License-Identifier: MIT
# html.sh: in the output of "make html", every link has a target and the index lists every page.
set -u
cd "${BUILD:-build}/html" || exit 1
{
	grep -Ho 'href="[^":]*"' ./*.html | sort -u | sed 's/:href="/ /; s/"$//' | while read -r page link; do
		case $link in
		'#'*) grep -qF "id=\"${link#?}\"" "$page" ;;
		*) [ -e "$link" ] ;;
		esac || echo "${page#./}: broken link to $link"
	done
	for page in *.[1-8].html; do
		grep -qF "href=\"$page\"" index.html || echo "$page is not in the index"
	done
} | sed 's/^/html: /' | grep . && exit 1
exit 0
