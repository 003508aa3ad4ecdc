#!/bin/sh
# readme.sh: the README's first program is examples/embed/hello.c; the README has at most 131 lines,
# and `make help` has the goals that it names and fits on one screen. examples/README.md lists the small programs.
set -u
code=0
program=$(sed -n '/^```c$/,/^```$/p' README.md | sed '1d;/^```$/,$d')
hello=$(sed 1d examples/embed/hello.c) # without the licence line
[ "$program" = "$hello" ] || { echo "readme: its first program is not examples/embed/hello.c"; code=1; }
[ "$(wc -l <README.md)" -le 131 ] || { echo "readme: it has more than 131 lines"; code=1; }
for goal in $(sed -n 's/^    make \([a-z -]*\).*/\1/p' README.md); do
	grep -q "^#> make $goal " Makefile || [ "$goal" = all ] || { echo "readme: make help does not have $goal"; code=1; }
done
sed -n 's/^#> \{0,1\}//p' Makefile | awk 'length > 80 || NR > 23 { exit 1 }' ||
	{ echo "readme: make help and the next prompt do not fit in 24 lines of 80 columns"; code=1; }
for program in examples/embed/*.c examples/embed/*.cpp examples/daemon/*.c examples/cpp/*.cpp; do
	grep -qF "(${program#examples/})" examples/README.md || { echo "readme: examples/README.md does not list $program"; code=1; }
done
exit $code
