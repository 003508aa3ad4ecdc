#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# demo-ha.sh BUILD: three schedulers share a private PostgreSQL server, and the leader is killed while tasks are submitted and run.
# The exit status is 0 only if every statement that the script prints has been checked.
# shellcheck disable=SC2034 # cluster.sh reads it.
me=demo-ha
here=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=/dev/null
. "$here/cluster.sh"

dir='' build='' dtss='' # cluster_prepare sets these.
members=() urls=() submitter='' leader=''

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
seconds_since() {
	local ms=$(($(now_ms) - $1))
	printf '%d.%d s' $((ms / 1000)) $((ms % 1000 / 100))
}
tell() { printf '%7s  %s\n' "$(seconds_since "$began")" "$*"; }

# await DESCRIPTION COMMAND...: repeats the command until it succeeds.
await() {
	until "${@:2}"; do
		moves "$1" "timed out waiting for $1"
		sleep 0.05
	done
}

close_all() {
	local status=$? pid
	trap '' INT TERM HUP
	trap - EXIT
	touch "$dir/stop" "$dir/release"
	! alive "$submitter" || killed "$submitter"
	cluster_stop
	for pid in "${members[@]}"; do ! alive "$pid" || killed "$pid"; done
	bash "$here/postgres.sh" kill "$dir/postgres"
	rm -rf "$dir"
	exit "$status"
}

listens() {
	alive "${members[$1]}" || fail 'dtssd failed to start'
	urls[$1]=$(sed -n 's/^listening on //p' "$dir/url$1")
	[ -n "${urls[$1]}" ]
}

member_start() {
	: >"$dir/url$1"
	"$build/dtssd" --listen 127.0.0.1:0 --store "postgres:$conninfo" >"$dir/url$1" 2>"$dir/dtssd$1.log" &
	members[$1]=$!
	await "scheduler $1" listens "$1"
}

has_lines() { [ "$("$dtss" "${@:3}" 2>/dev/null | grep -c "$2")" -ge "$1" ]; }
has_submitted() {
	alive "$submitter" || fail 'a submission failed'
	[ "$(wc -l <"$dir/ids")" -ge "$1" ]
}

# Sets leader to the index of the running scheduler whose log says that it leads.
has_leader() {
	for leader in "${!members[@]}"; do
		! grep -q ': leading, epoch' "$dir/dtssd$leader.log" || return 0
	done
	return 1
}

show_cluster() {
	tell '$ dtss cluster status'
	"$dtss" cluster status | awk -F'\t' '{ printf "           %-24s %s\n", $1, $2 }'
}

# Each task appends its ID to a file, so a task that ran twice or never is found.
submit_until_stopped() {
	until [ -e "$dir/stop" ]; do
		"$dtss" submit --no-env -- sh -c "echo \$DTSS_TASK >>'$dir/runs'; sleep 0.2" >>"$dir/ids" 2>>"$dir/client.log" || exit 1
		sleep 0.02
	done
}

# replace_leader SIGNAL
replace_leader() {
	local old=$leader since count
	since=$(now_ms)
	kill -"$1" "${members[old]}"
	tell "kill -$1 the leader, ${urls[old]}"
	wait "${members[old]}" 2>/dev/null
	unset "members[old]"
	await "a leader after SIG$1" has_leader
	tell "${urls[leader]} is the leader after $(seconds_since "$since")"
	count=$(wc -l <"$dir/ids")
	await "submissions after SIG$1" has_submitted $((count + 20))
	tell "the client continues without an error: $(wc -l <"$dir/ids") tasks submitted"
}

began=$(now_ms)
cluster_prepare "${1:-build}"
trap close_all EXIT
chmod 711 "$dir" # PostgreSQL does not run as root.
conninfo=$(bash "$here/postgres.sh" start "$dir/postgres") || exit 1
tell 'started a private PostgreSQL server'
for i in 0 1 2; do member_start "$i"; done
DTSS_URL=${urls[0]},${urls[1]},${urls[2]}
export DTSS_URL
agents_start
await 'a leader' has_leader
await 'the standbys' has_lines 2 standby cluster status
tell 'started three schedulers and three agents'
show_cluster

long=$("$dtss" submit --no-env -- sh -c "echo started; until [ -e '$dir/release' ]; do sleep 0.2; done") || fail 'cannot submit a task'
await 'the long task' has_lines 1 started logs "$long"
: >"$dir/ids"
submit_until_stopped &
submitter=$!
await 'the first submissions' has_submitted 20
tell "task $long runs throughout, and a client keeps submitting short tasks"

replace_leader KILL
show_cluster
replace_leader TERM

touch "$dir/stop" "$dir/release"
wait "$submitter" || fail 'a submission failed'
mapfile -t ids <"$dir/ids"
"$dtss" wait "$long" "${ids[@]}" >"$dir/wait.log" 2>&1 || fail 'a task did not succeed'
cmp -s <(sort "$dir/ids") <(sort "$dir/runs") || fail 'a task was lost or ran twice'
tell "all ${#ids[@]} short tasks succeeded, and each ran exactly once"
[ "$("$dtss" ls --columns id,tries | awk -v id="$long" '$1 == id { print $2 }')" = 1 ] || fail "task $long was restarted"
tell "task $long ran under three leaders and succeeded in its first attempt"
echo "demo-ha: schedulers=3 agents=3 killed=1 handed_over=1 lost=0 duplicated=0 ok"
