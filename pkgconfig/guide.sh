#!/bin/sh
# SPDX-License-Identifier: MIT
# guide.sh NAME SUMMARY PAGES CHAPTER...: print chapters of the guide as the man page NAME(7). guide.awk describes PAGES.
set -eu
name=$1 summary=$2 pages=$3
shift 3
text=$(for chapter; do echo && awk -v page="$name" -v pages="$pages" -f "${0%/*}/guide.awk" "$chapter" || exit; done)
page=$(printf '# NAME\n\n%s - %s\n%s\n' "$name" "$summary" "$text" |
	lowdown -s -tman --parse-no-intraemph --out-no-smarty -M "title=$(echo "$name" | tr '[:lower:]' '[:upper:]')" -M section=7)
# Hyphenation would split options and the names of variables.
printf '%s\n' "$page" | awk '{ print } /^\.TH / { print ".nr HY 0\n.nh" }'
