#!/bin/sh
# SPDX-License-Identifier: MIT
# programs.sh SOURCE BUILD STAGE PYTHON NAME: checks the file NAME of each release against the current build, and prints
# the differences. Each line of facts.txt must still be true. A program or a trace must still produce its recorded output.
set -u
source=$1 build=$2 stage=$3 python=$4 name=$5 code=0
# shellcheck source=tests/compat/release/common.sh
. "$source/tests/compat/release/common.sh"
export GOCACHE="$build/go/cache"

check_facts() { # FILE
	[ -e "$tmp/facts" ] || sh "$source/tests/compat/release/facts.sh" "$source" "$build" "$stage" | sort -u >"$tmp/facts"
	absent=$([ -e "$stage/lib/libdtss-raft.so" ] || echo '/^libdtss-raft /d') # make check does not need libraft
	sed "$absent" "$1" | sort -u | comm -23 - "$tmp/facts" | sed "s|^|${1#"$source"/}: no longer true: |" | grep . && code=1
}

check_output() { # FILE [INCLUDE_DIR]
	output_of "$@" >"$tmp/output" || { echo "$*: failed with exit status $?"; code=1; }
	diff "$(expected_of "$1")" "$tmp/output" || { echo "$*: the output differs from the recorded one"; code=1; }
}

for file in "$source"/tests/compat/release/[0-9]*/"$name"; do
	case $name in
	facts.txt) check_facts "$file" ;;
	*.c | *.cpp) # a binary from the release must still run, and its source must still compile
		check_output "$file"
		check_output "$file" "$stage/include"
		;;
	proto) sh "$source/tests/system/story/grpc/python.sh" "$source/tests/compat/release/proto.py" "$file" "$build/proto/all.desc" || code=1 ;;
	*.go) ! command -v go >/dev/null || check_output "$file" ;; # make check reports a missing go
	*) check_output "$file" ;;
	esac
done
exit $code
