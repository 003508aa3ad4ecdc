#!/bin/sh
# SPDX-License-Identifier: MIT
# clocks.sh: a real scheduler, whose wall clock goes over both changes of summer time and jumps by hours, and which is killed
# before and after; then the slots of its tasks are counted. Needs faketime.
set -e
BUILD=${BUILD:-build} MAKE=${MAKE:-make} port=${PORT:-18377}
lib=$(dpkg -L libfaketime 2>/dev/null | grep '/libfaketime\.so\.1$') || { echo 'clocks: needs faketime: make deps-proof' >&2; exit 1; }
$MAKE -s --no-print-directory BUILD="$BUILD" programs
PATH=$(cd "$BUILD" && pwd):$PATH DTSS_URL=http://127.0.0.1:$port
export DTSS_URL
dir=$(mktemp -d) pid='' kills=0
trap '[ -z "$pid" ] || kill -9 "$pid"; rm -rf "$dir"' EXIT

# Its clock stands there now, and goes on.
at() {
	offset=$(($(date -ud "$1" +%s) - $(date +%s)))
	echo "$offset" | sed 's/^[0-9]/+&/' >"$dir/new" && mv "$dir/new" "$dir/clock"
}
begin() {
	LD_PRELOAD=$lib FAKETIME_TIMESTAMP_FILE=$dir/clock FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 \
		dtssd --listen "127.0.0.1:$port" --store "sqlite:$dir/store.db" >/dev/null 2>>"$dir/log" &
	pid=$!
}
again() {
	kill -9 "$pid"
	wait "$pid" 2>/dev/null || :
	kills=$((kills + 1))
	begin
}
slots() { dtss ls --label "schedule=$1" --json | grep -o '"slot":"[^"]*"' | cut -d '"' -f 4; }
fail() {
	echo "clocks: $*"
	slots minute
	slots night
	tail -n 5 "$dir/log"
	exit 1
}
# Until a schedule has that slot.
sees() {
	tries=0
	until slots "$1" | grep -qx "$2"; do
		tries=$((tries + 1))
		[ $tries -lt 300 ] || fail "$1 has no slot $2"
		sleep 0.1
	done
}
next() { dtss schedule show "$1" --json | grep -q "\"next\":\"$2" || fail "the next run of $1 is not $2"; }
none() { ! slots "$1" | grep -qx "$2" || fail "$1 has slot $2"; }

at '2026-03-29 00:58:57'
begin
dtss schedule add --name minute --cron '* * * * *' --overlap allow -- true >/dev/null
dtss schedule add --name night --cron '30 2 * * *' --tz Europe/Berlin --overlap allow -- true >/dev/null
sees minute 2026-03-29T00:59:00Z
again
at '2026-03-29 00:59:57'
sees night 2026-03-29T01:00:00Z # half past two is not there: it comes when the clocks change
sees minute 2026-03-29T01:00:00Z
at '2026-03-29 05:00:30' # four hours were missed: one slot is made up for
sees minute 2026-03-29T05:00:00Z
[ "$(slots minute | wc -l)" -eq 4 ] || [ "$(slots minute | wc -l)" -eq 3 ] || fail 'more than one missed slot was made up for'
again
at '2026-03-29 04:00:57' # an hour back: it waits until that is over
at '2026-03-29 05:00:57'
sees minute 2026-03-29T05:01:00Z
none minute 2026-03-29T04:01:00Z
at '2026-03-29 01:30:48' # more than three hours back: what comes is looked at anew, once the jump was noticed
sees minute 2026-03-29T01:31:00Z
again
at '2026-03-29 04:59:30' # the slots of 05:00 and 05:01 come again, and have their tasks
sees minute 2026-03-29T04:59:00Z
next minute 2026-03-29T05:02:00
at '2026-03-29 05:01:50'
sees minute 2026-03-29T05:02:00Z
at '2027-03-29 05:02:30' # a year ahead, and back: what was missed runs at its time
sees minute 2027-03-29T05:02:00Z
at '2026-03-29 05:02:50'
next minute 2026-03-29T05:03:00
sees minute 2026-03-29T05:03:00Z
at '2026-10-25 00:29:57'
sees night 2026-10-25T00:30:00Z # the first half past two
again
at '2026-10-25 01:29:57'
sees minute 2026-10-25T01:30:00Z
none night 2026-10-25T01:30:00Z # and not the second
twice=$({ slots minute && slots night | sed 's/^/night /'; } | sort | uniq -d)
[ -z "$twice" ] || fail "twice: $twice"
echo "clocks slots=$({ slots minute && slots night; } | wc -l) kills=$kills violations=0"
