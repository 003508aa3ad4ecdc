#!/bin/sh
# SPDX-License-Identifier: MIT
# record.sh SOURCE: pins a release. It adds tests/compat/data/VERSION, and replaces the recordings in tests/compat/last.
# SOURCE is a git checkout of the release in which `make all stage python` has run.
# It needs GNU tar, clang, faketime, go, Python 3.11, PostgreSQL, Redis with redis-cli, libraft and SeaweedFS.
#
# Before you run it:
#   1. Add the release's new routes and commands to scenario.py, its new stored formats to stores*.py, and its new settings to
#      settings.txt.
#   2. Add its new APIs to last/program* and last/workflow.yaml, and remove what its manual no longer has.
#      The programs must not print error messages, because the wording of messages is not stable.
#   3. If it stores more for a job, or has new SQL calls, copy the previous release's queued.* or program.sql to data/VERSION and
#      extend the copy. This script copies the files that you have not.
#
# Stores contain the host name, so record under a neutral one: unshare --uts sh -c 'hostname recorder && sh record.sh SOURCE'
#
# Never change data/VERSION once it is committed.
set -u
[ $# = 1 ] || { echo 'usage: record.sh SOURCE' >&2; exit 2; }
source=$(cd "$1" && pwd) && here=$(cd "${0%/*}" && pwd) || exit 1
build=$source/build stage=$source/build/stage python=$source/build/python
export PYTHONPATH="$here/../../support/python:$here/../mixed" PATH="$PATH:$build/tools"
# shellcheck source=tests/compat/release/common.sh
. "$here/common.sh"
version=$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' "$source/include/dtss/version.h")
data=${here%/*}/data last=${here%/*}/last
to=$data/$version
fail() { echo "record.sh: $*" >&2; exit 1; }

# Prints each public struct and its members. The size of a struct is left out if the struct may grow: it begins with a size
# member, or it is part of the union in struct dtss_message.
members() {
	echo '#include <dtss.h>' |
		"$(command -v clang-14 || echo clang)" -I"$source/include" -x c - -fsyntax-only -Xclang -fdump-record-layouts-complete |
		awk '
			!sub(/^ *[0-9]+ \| /, "") { next }
			{ match($0, /^ */); depth = RLENGTH / 2; path[depth] = depth ? path[depth - 1] "." $NF : $2 }
			{ open[depth] = depth ? open[depth - 1] && /unnamed at/ : /^struct dtss_[a-z_]*$/ }
			!depth { first = 1; next }
			!open[depth - 1] { next }
			first && $NF != "size" && path[0] !~ /^dtss_message_/ { print "struct", path[0] }
			{ first = 0; print path[depth] }'
}

limits() {
	sed -n 's/^#define \(DTSS_[A-Z0-9_]*_MAX\)  *\([0-9][0-9]*\).*/\1 >= \2/p' "$source"/include/dtss/*.h
	sed -n 's/.*DTSS_AFTER_WHENS = \([0-9]*\).*/DTSS_AFTER_WHENS >= \1/p' "$source/include/dtss/task.h"
}

# Writes an archive of the installed headers that depends only on their names and contents.
pack_headers() {
	tar -C "$stage" -cf "$tmp/include.tar" --format=ustar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner \
		--mode=a=rX,u+w include && xz -6 --threads=1 -c "$tmp/include.tar"
}

copy_inputs() {
	previous=$(printf '%s\n' "$data"/* | grep -vxF "$to" | sort -V | tail -n 1)
	mkdir -p "$to" || exit 1
	for name in dtssd.conf program.sql queued.py queued.go queued.cpp; do
		[ -e "$to/$name" ] || sed "s/${previous##*/}/$version/" "$previous/$name" >"$to/$name" || exit 1
	done
}

record_interfaces() {
	pack_headers >"$last/include.tar.xz" || exit 1
	{ members && limits; } >"$tmp/names"
	grep -q '^dtss_' "$tmp/names" || fail 'clang printed no struct layouts'
	sh "$here/facts.sh" "$source" "$build" "$stage" "$tmp/names" | grep -v @DTSS_PRIVATE | sort -u >"$last/facts.txt"
	grep '^[a-z]' "$here/settings.txt" | sed 's/^/dtssd.conf /' | grep -vxFf "$last/facts.txt" && fail 'dtssd rejects these settings'
	rm -rf "$last/proto" && mkdir "$last/proto" || exit 1
	cp -R "$source"/examples/dtssd/proto/dtss "$source"/examples/dtssd/proto/*.proto "$last/proto" || exit 1
}

record_stores() {
	for kind in sqlite postgres redis raft; do
		DTSS_GO=$source/examples/go DTSS_PYTHON=$python python3 -B "$here/stores.py" record "$build" "$to" $kind ||
			fail "stores.py failed on $kind"
	done
	for kind in directory s3; do
		python3 -B "$here/files.py" record "$build" "$to" $kind || fail "files.py failed on $kind"
	done
	DTSS_BUILD=$build python3 -B "$here/marked.py" record "$to/marked.tar.xz" || fail 'marked.py failed'
}

record_queued_jobs() {
	{ build_go "$to/queued.go" && linked "$tmp/program" submit; } || fail 'queued.go failed'
	linked_to_store env PYTHONPATH="$python" python3 -B "$to/queued.py" submit || fail 'queued.py failed'
	{ build_cpp "$to/queued.cpp" "$stage/include" && linked_to_store "$tmp/program" submit; } || fail 'queued.cpp failed'
	xz -c "$tmp/store.db" >"$to/queued.db.xz" || exit 1
}

record_outputs() {
	rm -f "$last"/program*.txt "$last/changed.jsonl"
	for file in "$last"/program* "$to"/queued.py "$to"/queued.go "$to"/queued.cpp "$to"/scheduler.trace; do
		output_of "$file" "$stage/include" >"$(expected_of "$file")" || fail "$file failed"
	done
}

export GOCACHE="${GOCACHE:-$tmp/cache}"
commit=$(git -C "$source" rev-parse HEAD) || fail "$source is not a git checkout"
[ "$(printf '%s\n' "$data"/* "$to" | sort -V | tail -n 1)" = "$to" ] || fail "a later release than $version is already pinned"
copy_inputs
echo "$commit" | tee "$to/commit" >"$last/commit"
record_interfaces
record_stores
record_queued_jobs
python3 -B "$here/record.py" "$build" "$to" "$last" 2>"$tmp/log" || { cat "$tmp/log" >&2; fail 'record.py failed'; }
record_outputs
