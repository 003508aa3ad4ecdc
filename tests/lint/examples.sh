#!/bin/sh
# examples.sh: the programs in examples/embed are short. A complete store or transport gets more lines.
set -u
find examples/embed -name '*.c' -exec wc -l {} \; | awk '
	{ max = 100 }
	$2 ~ /lmdb[.]c$/ { max = 560 }
	$2 ~ /udp[.]c$/ { max = 350 }
	$1 >= max { print "examples: " $2 ": " $1 " lines, under " max; bad = 1 }
	END { exit bad }'
