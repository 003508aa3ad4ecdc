#!/bin/sh
# SPDX-License-Identifier: MIT
# html.sh DIRECTORY: render every man page as NAME.SECTION.html in DIRECTORY, with an index of all pages.
set -eu
here=$(dirname "$0") out=$1
command -v mandoc >/dev/null || { echo 'make html needs mandoc; run make deps' >&2; exit 1; }
mkdir -p "$out"
rm -f "$out"/*.html
cp "$here/style.css" "$out/"

for page in "$here"/*.[1-8]; do
	mandoc -T html -I os=libdtss -O 'man=%N.%S.html,style=style.css' "$page" |
		sed 's|^<body>|&<nav><a href="index.html">libdtss manual</a></nav>|' >"$out/${page##*/}.html"
done

# list TITLE PAGE...: one part of the index. An entry shows all names on the page, so that each function can be found.
list() {
	echo "<h2>$1</h2><dl>"
	shift
	for page; do
		file=${page##*/}
		sed -n '/^\.Sh NAME/,/^\.Nd/{s/&/\&amp;/g; s/</\&lt;/g; p;}' "$page" | awk -v file="$file" -v section="${file##*.}" '
			$1 == ".Nm" { names = names (names ? ", " : "") $2 "(" section ")" }
			$1 == ".Nd" { print "<dt><a href=\"" file ".html\">" names "</a></dt><dd>" substr($0, 5) "</dd>" }'
	done
	echo '</dl>'
}

{
	echo '<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><title>libdtss manual</title>'
	echo '<meta name="viewport" content="width=device-width, initial-scale=1">'
	echo '<link rel="stylesheet" href="style.css"></head><body><h1>libdtss manual</h1>'
	list 'Guides and concepts' "$here"/*.7
	list 'Programs' "$here"/*.[18]
	list 'File formats' "$here"/*.5
	list 'C functions' "$here"/*.3
	echo '</body></html>'
} >"$out/index.new"
mv "$out/index.new" "$out/index.html"
