#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# cluster.sh BUILD: a scheduler and three agents on this machine, until Ctrl-C. The demos read it for its functions.
# Everything is in one fresh directory, and only what was started here is ever signalled.
set -u
dir=
patience_s=60 # a busy machine is slow; one on which nothing moves for so long is not

fail() {
	echo "$me: $*" >&2
	[ -z "$dir" ] || tail -n 3 "$dir"/*.log >&2
	exit 1
}

# moves STATE SENTENCE: fails with the sentence when the state has been the same for too long.
moves() {
	[ "$1" = "${moves_state-}" ] || { moves_state=$1; moves_since=$SECONDS; }
	[ $((SECONDS - moves_since)) -lt $patience_s ] || fail "$2"
}

cluster_prepare() {
	build=$(cd "$1" && pwd) || fail "directory $1 does not exist; run make first"
	for program in dtssd dtss-agent dtss; do
		[ -x "$build/$program" ] || fail "$build/$program is missing; run make to see which package it needs"
	done
	dir=$(mktemp -d "${TMPDIR:-/tmp}/dtss-$me.XXXXXX") || fail 'cannot create a temporary directory'
	trap cluster_close EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	scheduler=; agent_a=; agent_b=; agent_c=
	dtss=$build/dtss
}

# Times are short, so that a killed agent is noticed within seconds; see dtssd.conf(5).
cluster_open() {
	cluster_prepare "$1"
	printf '%s\n' 'heartbeat_ms = 500' 'suspicious_ms = 2000' 'offline_ms = 3000' 'lease_ms = 6000' >"$dir/dtssd.conf"
	scheduler_start 127.0.0.1:0
	DTSS_URL=$(sed -n 's/^listening on //p' "$dir/url")
	export DTSS_URL
	agents_start
}

agents_start() {
	agent_start a red,green; agent_start b green,blue; agent_start c blue,red
	until [ "$("$dtss" workers 2>/dev/null | grep -c '\<online\>')" = 3 ]; do
		moves 'agents start' "the agents did not come online within $patience_s seconds"
		sleep 0.1
	done
}

scheduler_start() {
	: >"$dir/url"
	"$build/dtssd" --listen "$1" --store "sqlite:$dir/store.db" --config "$dir/dtssd.conf" >"$dir/url" 2>>"$dir/dtssd.log" &
	scheduler=$!
	until grep -q '^listening on ' "$dir/url"; do
		alive "$scheduler" || fail 'dtssd failed to start'
		moves "dtssd $scheduler starts" "dtssd did not start listening within $patience_s seconds"
		sleep 0.05
	done
}

agent_start() {
	local rights=
	[ "$(id -u)" != 0 ] || rights=--allow-root
	"$build/dtss-agent" --server "$DTSS_URL" --name "$1" --tags "$2" --slots 4 --grace 1 --work-dir "$dir/work" $rights \
		>>"$dir/$1.log" 2>&1 &
	eval "agent_$1=$!"
}

alive() { [ -n "$1" ] && kill -0 "$1" 2>/dev/null; }

# Without a word from the shell about how it ended.
killed() {
	kill -9 "$1"
	wait "$1" 2>/dev/null
}

# The second signal means: at once.
cluster_stop() {
	local pid signal
	for signal in TERM INT; do
		for pid in $agent_a $agent_b $agent_c; do
			alive "$pid" && kill -"$signal" "$pid"
		done
		sleep 0.2
	done
	for pid in $agent_a $agent_b $agent_c; do wait "$pid" 2>/dev/null; done
	alive "$scheduler" && kill -TERM "$scheduler"
	[ -z "$scheduler" ] || wait "$scheduler" 2>/dev/null
	agent_a=; agent_b=; agent_c=; scheduler=
}

cluster_close() {
	local status=$?
	trap '' INT TERM HUP
	trap - EXIT
	cluster_stop
	rm -rf "$dir"
	exit "$status"
}

[ "${BASH_SOURCE[0]}" = "$0" ] || return 0

me=cluster
cluster_open "${1:-build}"
sh "$(dirname "$0")/samples.sh" "$dtss" || fail 'cannot submit the sample work'
cat <<END
A scheduler and three agents with four slots each are running sample work. Press Ctrl-C to stop them.
Watch it in a browser:

    $DTSS_URL/

Or try these commands in another shell:

    export DTSS_URL=$DTSS_URL PATH=$build:\$PATH
    dtss workers
    dtss run -- sh -c 'echo hello from \$(hostname); exit 7'; echo \$?
    dtss run --tag red --retries 2 -- sh -c 'echo attempt \$DTSS_ATTEMPT; [ \$DTSS_ATTEMPT = 3 ]'
    dtss run --tag gren -- true
    dtss ls
    curl $DTSS_URL/api/v2/tasks

The logs and the store are in $dir, which is removed on exit.
END
while alive "$scheduler"; do
	sleep 1 &
	wait $! # a signal ends this at once
done
fail 'dtssd exited unexpectedly'
