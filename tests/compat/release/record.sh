#!/bin/sh
# SPDX-License-Identifier: MIT
# record.sh SOURCE: pins a release, so that `make check-all` verifies from then on that its programs and data keep working.
# SOURCE is a git checkout of the release in which `make all stage python` has run. The results go to tests/compat/release/VERSION
# next to this script, and the release's new facts are appended to facts.txt.
# It needs GNU tar, clang, faketime, go, Python 3.11, PostgreSQL, Redis with redis-cli, libraft and SeaweedFS.
#
# Before you run it:
#   1. Add the release's new routes and commands to scenario.py and stores*.py, and its new settings to settings.txt.
#   2. Create tests/compat/release/VERSION. Copy dtssd.conf, program.sql and workflow.yaml from the previous release, and extend them.
#   3. Write program.c, program.cpp, program.go, program.py, program_grpc.py, program_app.c, program_app.cpp,
#      queued.py and queued.go there for the new APIs. All but the last two are optional.
#      They must not print error messages, because the wording of messages is not stable.
#
# Stores contain the host name, so record under a neutral one: unshare --uts sh -c 'hostname recorder && sh record.sh SOURCE'
#
# Do not change the recorded files afterwards.
set -u
[ $# = 1 ] || { echo 'usage: record.sh SOURCE' >&2; exit 2; }
source=$(cd "$1" && pwd) && here=$(cd "${0%/*}" && pwd) || exit 1
build=$source/build stage=$source/build/stage python=$source/build/python
export PYTHONPATH="$here/../../support/python:$here/../mixed"
# shellcheck source=tests/compat/release/common.sh
. "$here/common.sh"
version=$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' "$source/include/dtss/version.h")
to=$here/$version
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

# add_facts FILE: replaces the release's lines in facts.txt with the facts of FILE that no other release has.
add_facts() {
	awk -v version="$version" '
		FILENAME == ARGV[1] { if ($1 != version) { print; is_known[substr($0, length($1) + 2)] = 1 }; next }
		!is_known[$0] { print version, $0 }' "$here/facts.txt" "$1" >"$tmp/all" && cp "$tmp/all" "$here/facts.txt"
}

[ -e "$to/dtssd.conf" ] || fail "$to/dtssd.conf does not exist; see the steps at the top of this script"
git -C "$source" rev-parse HEAD >"$to/commit" || fail "$source is not a git checkout"
pack_headers >"$to/include.tar.xz" || exit 1
{ members && limits; } >"$tmp/names"
grep -q '^dtss_' "$tmp/names" || fail 'clang printed no struct layouts'
sh "$here/facts.sh" "$source" "$build" "$stage" "$tmp/names" | grep -v @DTSS_PRIVATE | sort -u >"$tmp/facts"
grep '^[a-z]' "$here/settings.txt" | sed 's/^/dtssd.conf /' | grep -vxFf "$tmp/facts" && fail 'dtssd rejects these settings'
add_facts "$tmp/facts" || exit 1
rm -rf "$to/proto" && mkdir "$to/proto" && cp -R "$source"/examples/dtssd/proto/dtss "$source"/examples/dtssd/proto/*.proto "$to/proto" || exit 1
export GOCACHE="${GOCACHE:-$tmp/cache}"
for kind in sqlite postgres redis raft; do
	DTSS_GO=$source/examples/go DTSS_PYTHON=$python python3 -B "$here/stores.py" record "$build" "$to" $kind || fail "stores.py failed on $kind"
done
for kind in directory s3; do
	python3 -B "$here/files.py" record "$build" "$to" $kind || fail "files.py failed on $kind"
done
{ build_go "$to/queued.go" && linked "$tmp/program" submit; } || fail 'queued.go failed'
linked_to_store env PYTHONPATH="$python" python3 -B "$to/queued.py" submit || fail 'queued.py failed'
xz -c "$tmp/store.db" >"$to/queued.db.xz" || exit 1
python3 -B "$here/record.py" "$build" "$to" 2>"$tmp/log" || { cat "$tmp/log" >&2; fail 'record.py failed'; }
for file in "$to"/program*.c "$to"/program*.cpp "$to"/*.go "$to"/*.py "$to"/scheduler.trace; do
	[ ! -e "$file" ] || output_of "$file" >"$(expected_of "$file")" || fail "$file failed"
done
