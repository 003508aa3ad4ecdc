#!/bin/sh
# SPDX-License-Identifier: MIT
# programs.sh PATTERN: checks the files of tests/compat that match the pattern against the current build, and prints the
# differences. A program or a trace must still produce its recorded output, and each line of facts.txt must still be true.
set -u
source=$DTSS_SOURCE build=$DTSS_BUILD stage=$DTSS_STAGE python=$DTSS_PYTHON pattern=$1 code=0
here=$source/tests/compat/release
# shellcheck source=tests/compat/release/common.sh
. "$here/common.sh"
export GOCACHE="$build/go/cache"

check_facts() { # FILE
	sh "$here/facts.sh" "$source" "$build" "$stage" "$1" >"$tmp/facts"
	absent=$([ -e "$stage/lib/libdtss-raft.so" ] || echo '/^libdtss-raft /d') # make check does not need libraft
	[ -s "$1" ] && ! sed "$absent" "$1" | grep -vxFf "$tmp/facts" | sed 's/^/facts.txt: no longer true: /' | grep .
}

check_output() { # FILE [INCLUDE_DIR]
	output_of "$@" >"$tmp/output" || { echo "$*: failed with exit status $?"; code=1; }
	diff "$(expected_of "$1")" "$tmp/output" || { echo "$*: the output differs from the recorded one"; code=1; }
}

for file in "$source"/tests/compat/$pattern; do
	case $file in
	*/facts.txt) check_facts "$file" || code=1 ;;
	*/proto) sh "$source/tests/system/story/grpc/python.sh" "$here/proto.py" "$file" "$build/proto/all.desc" || code=1 ;;
	*/queued.cpp) check_output "$file" "$stage/include" ;;
	*.c | *.cpp) # a binary from the release must still run, and its source must still compile
		check_output "$file"
		check_output "$file" "$stage/include"
		;;
	*.go) ! command -v go >/dev/null || check_output "$file" ;; # make check reports a missing go
	*) check_output "$file" ;;
	esac
done
exit $code
