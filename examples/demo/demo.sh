#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# demo.sh BUILD: three workers compile dtss, the command line of this library, a task for each file, while the scheduler and
# one of them are killed. Exits with 0 only if everything that it says was checked and is true. On a busy machine each new
# process may take a second, so there are few of them.
me=demo
here=$(dirname "${BASH_SOURCE[0]}")
. "$here/cluster.sh"

shopt -s checkwinsize
root=$(cd "$here/../.." && pwd)
began=${EPOCHREALTIME/[.,]/}
succeeded=0 submitted=0 running=0 last_quarter=0 board=0
declare -A runs=([a]= [b]= [c]=)
[ -t 1 ] && [ -z "${NO_COLOR-}" ] && green=$'\e[32m' red=$'\e[31m' plain=$'\e[0m' || green= red= plain=

# Above the board, if that is there: lines of a terminal that change in place.
tell() {
	local ms=$(((${EPOCHREALTIME/[.,]/} - began) / 1000)) there=$board
	clear_board
	printf '%3d.%d s  %s\n' $((ms / 1000)) $((ms % 1000 / 100)) "$*"
	[ "$there" = 0 ] || show_board
}

clear_board() {
	[ $board = 0 ] || printf '\e[%dA\r\e[J' $board
	board=0
}

# ---- what the tasks do --------------------------------------------------------------------------------------------

# They get a copy of the sources, so that nobody who saves a file meanwhile is in the way. The pause is for the eye; the first
# file has bad luck twice.
prepare() {
	local flags libs sources
	flags=$(pkg-config --cflags libcurl jansson yaml-0.1 2>/dev/null) libs=$(pkg-config --libs libcurl jansson yaml-0.1 2>/dev/null)
	mkdir "$dir/src" && cd "$dir/src" && cp -r "$root/include" . && mkdir examples objects &&
		cp -r "$root/examples/common" "$root/examples/dtss" examples || fail 'cannot copy the sources'
	rm examples/common/bundle/{libarchive,receive,scan,send}.c # These need optional packages, and absent.c replaces them.
	rm examples/dtss/linux_absent.c examples/common/os/owner_absent.c # Only macOS uses these replacements.
	mapfile -t sources < <(find examples/common examples/dtss -name '*.c' | sort)
	cat >compile <<-END
		#!/bin/sh
		sleep 1
		[ "\$1" != ${sources[0]} ] || [ \$DTSS_ATTEMPT = 3 ] || { echo 'simulated failure' >&2; exit 1; }
		exec ${CC:-cc} -std=gnu11 -D_GNU_SOURCE -w -Iinclude -Iexamples $flags -c "\$1" -o "objects/\$DTSS_TASK.o"
	END
	cat >link <<-END
		#!/bin/sh
		exec ${CC:-cc} ${LDFLAGS:-} objects/*.o $build/private/libdtss-tls.a $build/private/libdtss.a ${libs:--lcurl -ljansson -lyaml} -lm -o dtss
	END
	chmod +x compile link
	printf './compile %s\n' "${sources[@]}" >"$dir/commands.txt"
}

# ---- what is seen -------------------------------------------------------------------------------------------------

# Asks for the tasks, and shows them. What was known stays while the scheduler is away.
look() {
	local id state worker tries command quarter
	alive "$scheduler" || fail 'dtssd exited unexpectedly'
	if "$dtss" ls --columns id,state,worker,tries,command >"$dir/table.new" 2>/dev/null; then
		mv "$dir/table.new" "$dir/table"
		runs=([a]= [b]= [c]=) succeeded=0 submitted=0 running=0
		while IFS=$'\t' read -r id state worker tries command; do
			submitted=$((submitted + 1))
			case $state in
			succeeded) succeeded=$((succeeded + 1)) ;;
			running)
				running=$((running + 1))
				command=${command##*/}
				runs[$worker]+="${command%\'} "
				;;
			esac
		done <"$dir/table"
	fi
	if [ -t 1 ]; then
		show_board
	elif quarter=$((succeeded * 4 / total_count)) && [ $quarter != $last_quarter ]; then
		last_quarter=$quarter
		tell "$succeeded of $total_count tasks have succeeded"
	fi
	moves "$running $succeeded" "no progress for $patience_s seconds: $succeeded of $total_count tasks have succeeded"
}

show_board() {
	local width=$((${COLUMNS:-80} - 14)) filled=$((succeeded * 40 / total_count)) bar worker what colour
	[ $board = 0 ] || printf '\e[%dA\r' $board
	for worker in a b c; do
		what=${runs[$worker]} colour=$green
		[ $worker != b ] || [ -n "$agent_b" ] || { what="killed${what:+; waiting for the leases to expire: $what}"; colour=$red; }
		printf '  worker %s  %s%s%s\e[K\n' $worker "$colour" "${what:0:width}" "$plain"
	done
	printf -v bar '%40s' ''
	bar=${bar// /#}
	printf '  [%s%*s] %d of %d\e[K\n' "${bar:0:filled}" $((40 - filled)) '' $succeeded $total_count
	board=4
}

# Shows progress until at least so many tasks have succeeded.
until_succeeded() {
	while look; [ "$succeeded" -lt "$1" ]; do sleep 0.2; done
}

# ---- what goes wrong ----------------------------------------------------------------------------------------------

kill_scheduler() {
	local succeeded_before=$succeeded submitted_before=$submitted
	cp "$dir/table" "$dir/table.before"
	killed "$scheduler"
	tell "kill -9 scheduler: $succeeded of $submitted tasks had succeeded, $running were running"
	sleep 0.5
	scheduler_start "${DTSS_URL#http://}"
	submitted=0 succeeded=0
	until look; [ "$submitted" != 0 ]; do sleep 0.1; done
	[ "$submitted" = "$submitted_before" ] || fail 'tasks were lost when the scheduler was killed'
	[ "$succeeded" -ge "$succeeded_before" ] || fail 'results were lost when the scheduler was killed'
	tell "scheduler restarted: it recovered all $submitted tasks and $succeeded results$(went_on && echo '; running tasks were not interrupted')"
}

# None of the tasks that ran has been begun anew.
went_on() {
	awk -F'\t' 'NR == FNR { if ($2 == "running") tries[$1] = $4; next } $1 in tries && $4 != tries[$1] { lost = 1 } END { exit lost }' \
		"$dir/table.before" "$dir/table"
}

# It is stopped first, so that the list is that of the moment in which it dies; by then it has finished some, too. The task
# with bad luck is to have no more of it.
kill_worker() {
	while :; do
		kill -STOP "$agent_b"
		sleep 0.1
		look
		awk -F'\t' '$3 == "b" && $2 == "running" { print $1 }' "$dir/table" >"$dir/orphans"
		[ ! -s "$dir/orphans" ] || grep -qx "$unlucky" "$dir/orphans" || ! grep -q $'\tsucceeded\tb\t' "$dir/table" || break
		kill -CONT "$agent_b"
		sleep 0.1
	done
	killed "$agent_b"
	agent_b=
	tell "kill -9 worker b: it was compiling ${runs[b]}"
}

# ---- what is checked ----------------------------------------------------------------------------------------------

check_orphans() {
	"$dtss" ls --columns id,state,worker,tries | awk -F'\t' -v list="$dir/orphans" '
		BEGIN { while ((getline id <list) > 0) { orphan[id] = 1; left++ } }
		($1 in orphan) && $2 == "succeeded" && $3 != "b" && $4 > 1 { left-- }
		END { exit left != 0 }' || fail "the tasks of worker b did not succeed on another worker: $(paste -sd' ' "$dir/orphans")"
	tell "other workers took over the tasks of worker b after its leases expired"
}

check_unlucky() {
	"$dtss" show "$unlucky" | awk -F'\t' 'NF > 4 { print $4 }' | paste -sd, >"$dir/ends"
	[ "$(cat "$dir/ends")" = 'exit 1,exit 1,exit 0' ] || fail "task $unlucky ended with $(cat "$dir/ends")"
	tell "task $unlucky failed twice on purpose and succeeded on its third attempt"
}

# Every task is accounted for, and every worker has had its share.
check_table() {
	"$dtss" ls --columns state,worker | awk -F'\t' -v want="$total_count" '
		$1 == "succeeded" { good++; ran[$2]++ }
		END { printf "a %d, b %d, c %d", ran["a"], ran["b"], ran["c"]
			exit !(NR == want && good == want && ran["a"] && ran["b"] && ran["c"]) }' >"$dir/shares" ||
		fail "a task did not succeed, or a worker ran no task: $(cat "$dir/shares")"
	tell "all $total_count tasks succeeded exactly once; tasks per worker: $(cat "$dir/shares")"
}

# The program that they built does what the one does that make has built.
check_program() {
	local columns=id,state,command,worker,tries,runtime,end
	"$dtss" ls --columns $columns >"$dir/expected"
	"$dir/src/dtss" ls --columns $columns | cmp -s - "$dir/expected" || fail 'the dtss built by the workers behaves differently from the one built by make'
	tell 'the dtss built by the workers behaves like the one built by make. Its task list ends with:'
	"$dir/src/dtss" ls --columns $columns --limit 5
}

check_nothing_left() {
	local process processes
	cd "$root" || fail "cannot change to $root"
	cluster_stop
	processes=(/proc/[0-9]*/cmdline) # before grep is one of them
	process=$(grep -lF "$dir" "${processes[@]}" 2>/dev/null)
	[ -z "$process" ] || fail "a process is still running: $process"
	rm -rf "$dir"
	[ ! -e "$dir" ] || fail "cannot remove $dir"
	tell 'all processes have stopped and all temporary files are removed'
}

tell 'three workers compile dtss while the scheduler and one worker are killed'
cluster_open "${1:-build}"
prepare
file_count=$(wc -l <"$dir/commands.txt") total_count=$((file_count + 1))
# --no-env: a compiler that is killed leaves files in its TMPDIR, which is to be nobody's
"$dtss" submit --no-env --retries 2 --lines "$dir/commands.txt" >"$dir/ids" || fail 'cannot submit the compile tasks'
unlucky=$(head -n 1 "$dir/ids")
tell "\$ dtss submit --retries 2 --lines commands.txt  # $file_count files to compile"
total=$("$dtss" submit --no-env $(sed 's/^/--after=/' "$dir/ids") -- ./link) || fail 'cannot submit the link task'
tell "\$ dtss submit --after ... ./link  # $("$dtss" why "$total")"

until_succeeded $((file_count / 6))
kill_scheduler
until_succeeded $((file_count / 3))
kill_worker
until_succeeded "$total_count"
clear_board
check_orphans
check_unlucky
check_table
check_program
check_nothing_left
echo "demo: files=$file_count agents=3 retried=1 agent_killed=1 scheduler_killed=1 ok"
trap - EXIT
