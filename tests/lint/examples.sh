#!/bin/sh
# examples.sh: examples/ is smaller than lib/, and the programs in examples/embed are short.
set -u
code=0
lines() { find "$1" -name '*.[ch]' -exec cat {} + | wc -l; }

lib=$(lines lib) examples=$(lines examples)
[ "$examples" -lt "$lib" ] || { echo "examples: $examples lines, not fewer than the $lib of lib/"; code=1; }
find examples/embed -name '*.c' -exec wc -l {} \; | awk '$1 >= 100 { print "examples: " $2 ": " $1 " lines, under 100"; bad = 1 } END { exit bad }' || code=1
exit $code
