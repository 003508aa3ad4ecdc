# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# Helpers for the scenarios in this directory. Each runs in an empty directory, and prints nothing if it passes.

PATH=$DTSS_BUILD:$PATH
export DTSSD="$DTSS_BUILD/dtssd" DTSS_PATH="$PWD/jobs.db" XDG_STATE_HOME="$PWD/state"
unset DTSS_URL DTSS_TOKEN
started=
# A scheduler that was started automatically exits when its file is removed with the directory.
trap 'kill -9 $started 2>/dev/null; [ ! -d state/dtss ] || dtss down >/dev/null 2>&1' EXIT

fail() {
	echo "$*"
	exit 1
}

same() {
	[ "$1" = "$2" ] || fail "expected \"$2\", got \"$1\""
}

has() {
	grep -q -- "$2" "$1" || fail "expected \"$2\" in: $(cat "$1")"
}

ok() {
	"$@" >out 2>&1 || fail "$* failed: $(cat out)"
}

# refused STATUS MESSAGE COMMAND...
refused() {
	status=$1 message=$2
	shift 2
	"$@" >out 2>&1
	same "$*: $?" "$*: $status"
	has out "$message"
}

eventually() {
	tries=0
	until "$@" >/dev/null 2>&1; do
		[ $((tries += 1)) -lt 600 ] || fail "timed out waiting for: $*"
		if [ $tries -lt 5 ]; then sleep 0.02; else sleep 0.1; fi # Each try starts programs.
	done
}

background() {
	"$@" &
	started="$started $!"
}

# Serves jobs.db as the process $scheduler at $url. The address stays the same after a restart. Its host is this
# shell's own, so that no other test takes the port in between.
serve() {
	: "${address:=127.$(($$ / 65536 + 4)).$(($$ / 256 % 256)).$(($$ % 256)):0}"
	: >listening
	background dtssd --store "${store:-sqlite:jobs.db}" --listen "$address" >listening 2>>dtssd.log
	scheduler=$!
	eventually grep -q listening listening
	url=$(sed 's/listening on //' listening)
	address=${url#http://}
}

crash() {
	kill -9 "$scheduler"
	wait "$scheduler" 2>/dev/null
}

# agent SERVER
agent() {
	background dtss-agent --server "$1" --name one --slots 4 --allow-root 2>>agent.log
}

names() {
	dtss ls --columns name "$@" | xargs
}

add() {
	dtss submit --name "$@" -- true
}

has_task() {
	[ -n "$(dtss ls "$@")" ]
}

# overwrite FILE TEXT: changes one byte where TEXT is stored.
overwrite() {
	at=$(grep -obUa "$2" "$1" | tail -n 1 | cut -d: -f1)
	[ -n "$at" ] || fail "$1 does not contain $2"
	printf '#' | dd of="$1" bs=1 seek="$at" conv=notrunc 2>/dev/null
}
