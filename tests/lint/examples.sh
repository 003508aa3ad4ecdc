#!/bin/sh
# examples.sh: the programs in examples/embed are short.
set -u
find examples/embed -name '*.c' -exec wc -l {} \; | awk '$1 >= 100 { print "examples: " $2 ": " $1 " lines, under 100"; bad = 1 } END { exit bad }'
