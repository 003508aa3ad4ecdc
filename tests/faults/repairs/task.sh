# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# task.sh: the commands and conditions of the generated workflows. workflows.py computes the same numbers.
# They use only shell builtins, because a sequence runs dozens of them. $WORLD is the workflow's directory:
#   in.KEY.PART   the external input of a part of a task, and 1 if that part is broken; PART is an index or "if"
#   out.KEY.PART  its last output, for the workflow that waits for this one
#   log           a line for each execution: KEY PART TASK-ID OUTPUT NAME-OF-RESULT...

# add WEIGHT FILE...: add the numbers in the files to $sum.
add() {
	weight=$1
	shift
	for file; do
		[ ! -f "$file" ] || while read -r number; do sum=$((sum + weight * number)); done <"$file"
	done
}

record() { echo "$KEY $part $DTSS_TASK $1 $names" >>"$WORLD/log"; }

# begin PART: fail if the part is broken, and otherwise sum up its external input and the upstream results.
begin() {
	part=$1 sum=0 broken=0 names='' results=${DTSS_RESULTS:-$WORLD/none}
	[ ! -f "$WORLD/in.$KEY.$part" ] || read -r sum broken <"$WORLD/in.$KEY.$part"
	[ "$broken" = 0 ] || { record failed; exit 2; }
	for file in "$results"/t*; do [ ! -e "$file" ] || names="$names ${file##*/}"; done
	add 1 "$results"/t*
	for index in 0 1 2; do add $((index + 1)) "$results"/t*/$index; done
}

mix() { hash=$((($1 % 1000000007) * ($1 % 999983 + 48271) % 1000000007)); }

# condition VERSION: an odd version reads the upstream results.
condition() {
	begin if
	mix $(($1 + $1 % 2 * sum))
	record $((hash % 2))
	exit $((hash % 2))
}

# compute VERSION [DIRECTORY]: the result has up to three items. DIRECTORY belongs to the awaited workflow.
compute() {
	begin "${DTSS_ARRAY_INDEX:-0}"
	add 5 artifact* ./*/artifact*
	[ $# = 1 ] || add 7 "$2"/out.*
	mix $(($1 + sum + 11 * part + 13 * ${DTSS_ITEM:-0}))
	for index in 0 1 2; do [ $((hash % 8)) -le $index ] || echo $((hash + index)); done >"$DTSS_RESULT"
	echo $hash >"artifact$KEY"
	echo $hash >"$WORLD/out.$KEY.$part"
	record $hash
}
