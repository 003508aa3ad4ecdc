#!/bin/sh
# SPDX-License-Identifier: MIT
# length.sh: the guide has at most 25,000 words, and under 225,000 together with the rendered man pages.
set -eu
text=$(mandoc -T ascii -I os=libdtss man/*.[1-8])
guide=$(cat man/guide/*.md | LC_ALL=C wc -w)
total=$(($(printf '%s\n' "$text" | LC_ALL=C wc -w) + guide))
code=0
[ "$guide" -le 25000 ] || { echo "length: the guide has $guide words; the limit is 25000"; code=1; }
[ "$total" -lt 225000 ] || { echo "length: the manual and the guide have $total words; they must have under 225000"; code=1; }
exit $code
