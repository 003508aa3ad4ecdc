#!/bin/sh
# SPDX-License-Identifier: MIT
# release.sh: the programs of each release beside today's, as real processes: scheduler, agent and client of either, in every
# mixture; and the scheduler upgraded while an old agent works. A release is built from the repository's history; where that
# is not there, it is left out by name. RELEASE=0.8.0 selects one. Exit status 1: something was not as it must be.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make} CC=${CC:-cc}
today=$(cd "$BUILD" && pwd) dir=$(mktemp -d) || exit 1
releases=0 mixtures=0 upgrades=0 bad=0 scheduler='' agent='' what=''
export PYTHONPATH="$PWD/tests/support/python" PATH="$PATH:${TOOLS:-$today/tools}"
trap 'stop; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM HUP
rights=$([ "$(id -u)" != 0 ] || echo --allow-root)

stop() {
	for pid in $agent $scheduler; do kill "$pid" 2>/dev/null && wait "$pid" 2>/dev/null; done
	agent='' scheduler=''
}

wrong() { echo "release: $what: $*"; bad=$((bad + 1)); }
expect() { [ "$2" = "$3" ] || wrong "$1: expected '$2', got '$3'"; }

eventually() { # COMMAND...: waits until it succeeds
	tries=300
	until "$@" >/dev/null 2>&1; do
		tries=$((tries - 1))
		[ $tries -gt 0 ] || { wrong "not within 30 seconds: $*"; return 1; }
		sleep 0.1
	done
}

start_scheduler() { # PROGRAMS ADDRESS
	: >"$dir/url"
	"$1/dtssd" --listen "$2" --store "sqlite:$dir/store.db" >"$dir/url" 2>>"$dir/dtssd.log" &
	scheduler=$!
	eventually grep -q '^listening on ' "$dir/url"
	DTSS_URL=$(sed -n 's/^listening on //p' "$dir/url")
	export DTSS_URL
}

start_agent() { # PROGRAMS
	"$1/dtss-agent" --server "$DTSS_URL" --name a --tags x --slots 2 --grace 1 --work-dir "$dir/work" $rights 2>>"$dir/agent.log" &
	agent=$!
}

is() { "$client" show "$1" | grep -qw "$2"; }

# What people do with it, and what only the two programs say to each other.
work() { # PROGRAMS of the client
	client=$1/dtss
	said=$("$client" run --tag x -- sh -c 'echo out; echo err >&2; exit 7' 2>"$dir/err")
	expect 'status of run' 7 $?
	expect 'output of run' out "$said"
	expect 'errors of run' err "$(cat "$dir/err")"
	said=$("$client" run --retries 1 --timeout 1m --env A=b --label l=m -- sh -c 'echo $A$DTSS_ATTEMPT; [ $DTSS_ATTEMPT = 2 ]')
	expect 'status of a retry' 0 $?
	expect 'output of a retry' 'b1 b2' "$(echo $said)"
	id=$("$client" submit --key k -- sleep 600)
	expect 'a known key' "$id" "$("$client" submit --key k -- sleep 600)"
	eventually is "$id" running
	"$client" cancel "$id" || wrong 'cancel fails'
	eventually is "$id" cancelled
	id=$("$client" submit -- sh -c 'head -c 300000 /dev/zero')
	"$client" wait "$id" || wrong 'wait fails'
	expect 'bytes of a log' 300000 "$("$client" logs "$id" | wc -c)"
	expect 'names of workers' a "$("$client" workers | cut -f1)"
}

mix() { # each of the three: PROGRAMS
	rm -rf "$dir/work" "$dir"/store.db*
	mkdir "$dir/work"
	start_scheduler "$1" 127.0.0.1:0
	start_agent "$2"
	work "$3"
	stop
	mixtures=$((mixtures + 1))
}

# The task goes on, in its only attempt, and what was there is there.
upgrade() { # PROGRAMS of the release
	rm -rf "$dir/work" "$dir"/store.db* "$dir/go"
	mkdir "$dir/work"
	client=$today/dtss
	start_scheduler "$1" 127.0.0.1:0
	start_agent "$1"
	id=$("$client" submit --key before -- sh -c 'echo before; until [ -e "$0" ]; do sleep 0.1; done; echo after' "$dir/go")
	eventually is "$id" running
	kill -9 "$scheduler"
	wait "$scheduler" 2>/dev/null
	start_scheduler "$today" "${DTSS_URL#http://}"
	expect 'a key from before' "$id" \
		"$("$client" submit --key before -- sh -c 'echo before; until [ -e "$0" ]; do sleep 0.1; done; echo after' "$dir/go")"
	touch "$dir/go"
	"$client" wait "$id" || wrong 'the task does not succeed'
	expect 'output over the upgrade' 'before after' "$(echo $("$client" logs "$id"))"
	expect 'attempts over the upgrade' 1 "$("$client" ls | cut -f6)"
	work "$1"
	stop
	upgrades=$((upgrades + 1))
}

# The C, C++, Go and Python programs of a release, built with the wrappers of one version, use the scheduler of the other.
wrappers() ( # RELEASE_DIR, then SOURCE and BUILD of the wrappers, then PROGRAMS of the scheduler
	source=$2 stage=$3/stage python=$3/python build=$4 code=0
	# shellcheck source=tests/compat/release/common.sh
	. tests/compat/release/common.sh
	for file in "$1"/program.cpp "$1"/program.go "$1"/program.py "$1"/program_app.c "$1"/queued.py "$1"/queued.go; do
		[ ! -e "$file" ] || output_of "$file" "$stage/include" | diff "$(expected_of "$file")" - || code=1
	done
	exit $code
)

# The programs of a release use a deployment with several cells.
cells() ( # BUILD of the release, SCRIPT, SCENARIO
	script=$PWD/tests/system/story/cells/$2
	cd "$(mktemp -d "$dir/cells.XXXXXX")" &&
		DTSS_BUILD=$today DTSS_CLIENTS=$1 DTSS_PYTHON=$1/python python3 -B "$script" "$3"
)

$MAKE -s --no-print-directory BUILD="$BUILD" CC="$CC" all stage python || exit 1
for release in tests/compat/release/${RELEASE:-[0-9]*}; do
	version=${release##*/}
	mkdir "$dir/$version"
	git archive "$(cat "$release/commit")" 2>/dev/null | tar x -C "$dir/$version" 2>/dev/null
	[ -e "$dir/$version/Makefile" ] || { echo "release: $version is left out: its commit is not in this repository"; continue; }
	$MAKE -s --no-print-directory -C "$dir/$version" BUILD=build CC="$CC" all || exit 1
	old=$dir/$version/build releases=$((releases + 1))
	for programs in "$today $old $old" "$old $today $old" "$old $old $today" "$old $today $today" "$today $old $today" \
		"$today $today $old"; do
		what=$(echo "scheduler, agent, client of $programs" | sed "s|$old|$version|g; s|$today|today|g")
		mix $programs
	done
	what="upgrade from $version"
	upgrade "$old"
	what="rollback to $version"
	case $version in 0.[12].*) ;; *) python3 -B tests/compat/release/rollback.py "$old" "$today" || wrong 'it fails' ;; esac
	what="extended leases beside $version"
	case $version in 0.6.*) python3 -B tests/compat/release/extended_leases.py "$old" "$today" || wrong 'it fails' ;; esac
	for kind in postgres redis raft; do
		[ -e "$release/$kind.tar.xz" ] || continue # Clusters appeared in 0.3.
		what="rolling upgrade from $version on $kind"
		python3 -B tests/compat/release/upgrade.py "$old" "$today" $kind || wrong 'it fails'
		upgrades=$((upgrades + 1))
	done
	what="programs of $version, cells of today"
	case $version in 0.[12].*) # These releases do not know cells.
		cells "$old" earlier.py old_programs_work_or_report_an_error || wrong 'the scenario fails' ;;
	esac
	[ -e "$release/program.go" ] || continue # 0.1.0 has no wrappers
	$MAKE -s --no-print-directory -C "$dir/$version" BUILD=build CC="$CC" stage python || exit 1
	what="large values and programs of $version"
	case $version in 0.3.*) python3 -B tests/compat/release/large.py "$old" "$today" || wrong 'the scenario fails' ;; esac
	what="control flow and programs of $version"
	case $version in 0.3.*) python3 -B tests/compat/release/flow.py "$old" "$today" || wrong 'the scenario fails' ;; esac
	what="wrappers of $version, scheduler of today"
	wrappers "$PWD/$release" "$dir/$version" "$old" "$today" || wrong 'the output differs'
	what="wrappers of today, scheduler of $version"
	wrappers "$PWD/$release" "$PWD" "$today" "$old" || wrong 'the output differs'
	what="clients of $version, cells of today"
	$MAKE -s --no-print-directory -C "$dir/$version" BUILD=build CC="$CC" build/wrapper-cpp build/wrapper-go build/wrapper-python || exit 1
	cells "$old" events.py the_cli_waits_for_many_tasks_of_several_cells || wrong 'dtss cannot wait'
	cells "$old" events.py wrappers_wait_for_tasks_of_another_cell || wrong 'a wrapper cannot wait'
	mixtures=$((mixtures + 3))
done
[ $bad = 0 ] || tail -n 5 "$dir"/*.log
echo "release releases=$releases mixtures=$mixtures upgrades=$upgrades violations=$bad"
[ $bad = 0 ]
