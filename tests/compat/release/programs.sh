#!/bin/sh
# SPDX-License-Identifier: MIT
# programs.sh SOURCE BUILD STAGE PYTHON NAME: checks the file NAME of each release against the current build, and prints
# the differences. A program or a trace must still produce its recorded output. All releases share one facts.txt, and each of
# its lines must still be true.
set -u
source=$1 build=$2 stage=$3 python=$4 name=$5 code=0
releases=$source/tests/compat/release
# shellcheck source=tests/compat/release/common.sh
. "$releases/common.sh"
export GOCACHE="$build/go/cache"

check_facts() {
	sh "$releases/facts.sh" "$source" "$build" "$stage" >"$tmp/facts"
	absent=$([ -e "$stage/lib/libdtss-raft.so" ] || echo '/^[^ ]* libdtss-raft /d') # make check does not need libraft
	sed "$absent" "$releases/facts.txt" | awk '
		FILENAME != "-" { is_true[$0] = 1; next }
		{ fact = substr($0, length($1) + 2); checked++ }
		!is_true[fact] { print "facts.txt: true since " $1 ", but no longer: " fact; failed = 1 }
		END { exit failed || !checked }' "$tmp/facts" -
}

check_output() { # FILE [INCLUDE_DIR]
	output_of "$@" >"$tmp/output" || { echo "$*: failed with exit status $?"; code=1; }
	diff "$(expected_of "$1")" "$tmp/output" || { echo "$*: the output differs from the recorded one"; code=1; }
}

if [ "$name" = facts.txt ]; then
	check_facts
	exit
fi
for file in "$releases"/../data/*/"$name"; do
	case $name in
	*.c | *.cpp) # a binary from the release must still run, and its source must still compile
		check_output "$file"
		check_output "$file" "$stage/include"
		;;
	proto) sh "$source/tests/system/story/grpc/python.sh" "$releases/proto.py" "$file" "$build/proto/all.desc" || code=1 ;;
	*.go) ! command -v go >/dev/null || check_output "$file" ;; # make check reports a missing go
	*) check_output "$file" ;;
	esac
done
exit $code
