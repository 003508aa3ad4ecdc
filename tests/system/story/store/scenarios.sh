# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2016,SC2154
# Usage: sh scenarios.sh FUNCTION [ARGUMENT]. store.c runs each function as a test.

# shellcheck source=/dev/null
. "$DTSS_SOURCE/tests/system/story/store/common.sh"

# ---- backup and check ----

submit_until_done() {
	while [ ! -e finished ]; do add busy >>acknowledged; done
}

a_backup_under_load_has_every_acknowledged_task() {
	serve
	background submit_until_done
	load=$!
	eventually test -s acknowledged
	for i in 1 2 3; do
		last=$(tail -n 1 acknowledged)
		ok dtss store backup "copy$i?#%.db"
		ok dtss store check "copy$i?#%.db"
		[ "$(sed 's/.*: \([0-9]*\) unfinished.*/\1/' out)" -ge "$last" ] || fail "task $last is missing: $(cat out)"
	done
	touch finished
	wait "$load"
	same "$(stat -c %a copy*| xargs)" "600 600 600"
}

a_backup_overwrites_nothing_and_leaves_nothing_partial() {
	serve
	ok add first
	mkdir to
	echo precious >to/taken
	refused 1 'already exists' dtss store backup to/taken
	refused 1 'already exists' dtss store backup jobs.db
	refused 1 'uses this name' dtss store backup jobs.db.new
	refused 1 'No such file' dtss store backup missing/copy
	refused 1 'No such file' dtss store backup --path missing.db to/copy
	refused 1 'cannot copy' sh -c 'ulimit -f 20; dtss store backup to/copy'
	refused 2 'standard input and output' dtss store backup -
	refused 2 'with --path FILE' dtss store backup --url "$url" to/copy
	same "$(ls -A to) $(cat to/taken)" "taken precious"
}

a_check_changes_nothing() {
	serve
	ok add first
	ok dtss store check
	crash
	before=$(cksum jobs.db jobs.db-wal)
	ok dtss store check
	has out '1 unfinished and 0 finished'
	same "$(cksum jobs.db jobs.db-wal)" "$before"
	serve
	kill "$scheduler"
	wait "$scheduler"
	before=$(ls -A && cksum jobs.db)
	ok dtss store check jobs.db
	same "$(ls -A && cksum jobs.db)" "$before"
}

damaged_output_is_named() {
	serve
	agent jobs.db
	ok dtss run -- sh -c 'seq 30000; echo the-$((1 + 1))-output; echo the-$((1 + 1))-result >"$DTSS_RESULT"'
	plain_copy good
	kill -9 "$!"
	crash
	overwrite good the-2-output
	overwrite good the-2-result
	rm -r jobs.db*
	mv good jobs.db
	serve
	refused 1 'output of task 1 is damaged' dtss logs 1
	refused 1 'output of task 1 is damaged' dtss logs -f 1
	refused 1 'result of task 1 is damaged' dtss result 1
	has dtssd.log 'output of task 1 is damaged'
}

a_damaged_backup_is_refused() {
	serve
	agent jobs.db
	same "$(dtss run -- sh -c 'echo the-$((1 + 1))-output # the-command')" the-2-output
	ok dtss store backup good
	kill -9 "$!"
	crash
	before=$(cksum jobs.db jobs.db-wal)
	for damage in the-2-output the-command 'TABLE gone' short empty; do
		cp good bad
		case $damage in
		short) truncate -s -4096 bad ;;
		empty) : >bad ;;
		*) overwrite bad "$damage" ;;
		esac
		refused 1 'corrupt\|not a store' dtss store check bad
		refused 1 'corrupt\|not a store' dtss store restore bad
	done
	same "$(cksum jobs.db jobs.db-wal)" "$before"
	same "$(find . -name '.dtss-*' -o -name '*replaced*')" ""
}

# ---- restore ----

a_restore_refuses_a_store_in_use_and_other_files() {
	serve
	ok add first
	ok dtss store backup copy
	ok add second
	refused 1 'in use.*stop its scheduler' dtss store restore copy
	same "$(names)" "first second"
	echo notes >notes
	refused 1 'not a store' dtss store restore --path notes copy
	same "$(echo notes*) $(cat notes)" "notes notes"
}

a_restore_keeps_the_previous_store_with_its_log() {
	serve
	ok add first
	ok dtss store backup copy
	ok add second
	crash
	ok dtss store restore copy
	kept=$(sed -n 's/.*was kept as //p' out)
	serve
	same "$(names)" first
	crash
	ok dtss store restore "$kept"
	same "$(names)" "first second"
}

# Sets $id and $fence from a new task, and checks that both have grown.
run_with_higher_numbers() {
	numbers=$(dtss run -- sh -c 'echo $DTSS_TASK $DTSS_FENCE')
	[ "${numbers% *}" -gt "${id:-0}" ] || fail "ID: $numbers after $id"
	[ "${numbers#* }" -gt "${fence:-0}" ] || fail "fence: $numbers after $fence"
	id=${numbers% *} fence=${numbers#* }
}

numbers_move_forward_whatever_became_of_the_store() {
	serve
	agent "$url"
	run_with_higher_numbers
	ok dtss store backup copy
	for loss in 'true' 'rm jobs.db' 'rm -r jobs.db*' 'echo garbage >jobs.db'; do
		run_with_higher_numbers
		crash
		sh -c "$loss"
		ok dtss store restore copy
		serve
		refused 1 'no task' dtss show "$id"
		eventually has_task --state succeeded
	done
	run_with_higher_numbers
	has agent.log 'different store'
}

stores_of_earlier_releases_work() {
	cp "$DTSS_SOURCE/tests/compat/data/$1/store.db" old.db
	ok dtss store check old.db
	ok dtss store backup --path old.db copy
	cmp old.db "$DTSS_SOURCE/tests/compat/data/$1/store.db" || exit
	ok dtss store restore copy
	same "$(dtss ls --columns id,name)" "$(dtss ls --path old.db --columns id,name)"
	[ "$(add new)" -gt 100000000 ] || fail "the IDs have not moved"
	ok dtss store check
}

the_store_of_dtss_up_is_the_default() {
	unset DTSS_PATH
	echo "$1" | sed "s|DIR|$PWD|" >conf
	ok dtss up --listen 127.0.0.1:0 --config conf
	ok add first --hold
	ok dtss store backup copy
	ok add second --hold
	refused 1 'run dtss down' dtss store restore copy
	ok dtss down
	ok dtss store restore copy
	ok dtss up
	same "$(names)" first
	ok dtss store check
}

# ---- clients ----

# client NAME COMMAND...: its output and exit status go to NAME.out.
client() {
	name=$1
	shift
	background sh -c '"$@" & echo $! >"$0.pid"; wait $!; echo "status $?"' "$name" "$@" >"$name.out" 2>&1
	eventually test -s "$name.pid"
	started="$started $(cat "$name.pid")"
}

# Succeeds when the process has received data on a TCP connection.
has_responded() {
	ss -tnpi | grep -A 1 "pid=$(cat "$1")," | grep -q bytes_received
}

waiting_commands_notice_a_restore() {
	serve
	agent "$url"
	ok dtss store backup copy
	client run dtss --url "$url" run -- sh -c 'echo begun; exec sleep 60'
	eventually grep -q begun run.out
	client logs dtss --url "$url" logs -f 1
	client wait dtss --url "$url" wait 1
	client result dtss --url "$url" result --wait 1
	eventually grep -q begun logs.out
	eventually has_responded wait.pid
	eventually has_responded result.pid
	crash
	ok "$@"
	serve
	ok dtss submit -- echo hi
	for name in run logs wait result; do
		eventually grep -q '^status' $name.out
		has $name.out 'restored or replaced'
	done
	same "$(tail -qn 1 run.out logs.out wait.out result.out | xargs)" "status 125 status 1 status 1 status 1"
}

# The manual of release 0.2 described this, and it reuses task IDs.
restore_by_hand() {
	rm jobs.db-wal jobs.db-shm
	cp copy jobs.db
	python3 -c 'import sqlite3; sqlite3.connect("jobs.db", isolation_level=None).execute(
			"DELETE FROM meta WHERE key IN (?, ?)", ["identity", "backup"])'
}

connected_programs_notice_a_restore() {
	[ -x "$DTSS_BUILD/wrapper-$1" ] || return 0
	serve
	ok dtss store backup copy
	client program "wrapper-$1" "dtss://$address" "do" greet 1 1
	eventually has_task
	crash
	ok dtss store restore copy
	serve
	eventually grep -q '^status' program.out
	has program.out 'replaced or restored'
	same "$(names)" ""
}

connected_workers_notice_a_restore() {
	[ -x "$DTSS_BUILD/wrapper-$1" ] || return 0
	serve
	ok dtss store backup copy
	mkfifo input
	exec 3<>input
	client worker sh -c 'exec "$@" <input' sh "wrapper-$1" "dtss://$address" work 1
	ok "wrapper-$1" jobs.db "do" greet 1 1
	crash
	ok dtss store restore copy
	serve
	eventually grep -q 'replaced or restored' worker.out
}

workers_outlive_an_in_memory_store() {
	[ -x "$DTSS_BUILD/wrapper-$1" ] || return 0
	export store=memory
	serve
	mkfifo input
	exec 3<>input
	client worker sh -c 'exec "$@" <input' sh "wrapper-$1" "dtss://$address" work 1
	for _ in before after; do
		ok timeout 20 "wrapper-$1" "dtss://$address" "do" greet 1 1
		has out 'hello, 0'
		crash
		serve
	done
}

has_read_the_task() {
	[ "$(ss -tnpi | grep -A 1 "pid=$(cat "$1")," | sed -n 's/.*data_segs_in:\([0-9]*\).*/\1/p')" -ge 4 ]
}

a_wait_does_not_follow_a_reused_id() {
	[ -x "$DTSS_BUILD/wrapper-$1" ] || return 0
	export store=memory
	serve
	client program "wrapper-$1" "dtss://$address" "do" greet 1 1
	eventually has_read_the_task program.pid
	kill -STOP "$(cat program.pid)"
	crash
	serve
	agent "$url"
	ok dtss --url "$url" run -- true
	kill -CONT "$(cat program.pid)"
	eventually grep -q '^status' program.out
	has program.out 'replaced or restored'
}

# ---- removed tries ----

a_removal_does_not_change_a_result() {
	serve
	agent jobs.db
	ok dtss run --name pay -- sh -c 'echo "try $DTSS_TASK" >"$DTSS_RESULT"'
	for try in 1 2; do
		ok dtss retry "$try"
		ok dtss wait "$((try + 1))"
	done
	refused 1 'remove task 2 first' dtss rm 3
	refused 1 'remove task 1 first' dtss rm 2
	same "$(dtss result 1)" "try 3"
	ok dtss rm --name pay
	same "$(names)" ""
}

a_removed_retry_is_named() {
	serve
	ok add first
	ok dtss cancel 1
	ok dtss retry 1
	ok dtss cancel 2
	ok dtss rm 2
	refused 1 'task 2 has been removed; submit the task again' dtss retry 1
}

# ---- outboxes ----

sql() {
	python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1], timeout=30).executescript(sys.argv[2])' "$@" ||
		exit
}

# register FILE [OPTION]
register() {
	sql "$1" 'PRAGMA journal_mode = WAL'
	ok dtss outbox "$@"
	sql "$1" "$(cat out)"
}

# insert FILE NAME
insert() {
	sql "$1" "INSERT INTO dtss_outbox(task) VALUES ('{\"name\": \"$2\", \"argv\": [\"true\"]}')"
	eventually has_task --name "$2"
}

# The row "done" stays in the table, and only the ledger shows that it must not be submitted again.
an_outbox_with_a_removed_task() {
	register app.db --read-only
	insert app.db "done"
	ok dtss cancel --name "done"
	ok dtss rm --name "done"
	insert app.db waiting
}

# The argument says what happens to the store after the backup.
a_restore_submits_exactly_the_lost_rows_again() {
	serve
	an_outbox_with_a_removed_task
	ok dtss store backup copy
	ok dtss store backup --path copy second-copy
	insert app.db lost
	crash
	sh -c "$1"
	ok dtss store restore second-copy
	serve
	insert app.db new
	same "$(names)" "waiting lost new"
	same "$(find . -name '.dtss-*')" ""
}

a_copy_without_a_ledger_gets_the_rest_of_the_stores() {
	serve
	an_outbox_with_a_removed_task
	sql jobs.db "VACUUM INTO 'copy'"
	insert app.db lost
	crash
	ok dtss store restore copy
	serve
	insert app.db new
	same "$(names)" "waiting lost new"
}

undoing_a_restore_brings_the_ledger_back() {
	serve
	ok dtss store backup copy
	an_outbox_with_a_removed_task
	crash
	ok dtss store restore copy
	ok dtss store restore "$(sed -n 's/.*was kept as //p' out)"
	serve
	insert app.db new
	same "$(names)" "waiting new"
}

a_restore_keeps_outboxes_that_were_registered_later() {
	serve
	register first.db
	ok dtss store backup copy
	register second.db --read-only
	crash
	ok dtss store restore copy
	serve
	insert first.db first
	insert second.db second
}

a_trial_restore_takes_no_outbox_from_the_original() {
	serve
	register app.db
	ok dtss store backup copy
	ok dtss store restore --path trial.db copy
	has out 'warning: .*jobs.db still uses, such as .*app.db'
	same "$(cat trial.db.outboxes)" ""
	crash
	rm -r jobs.db*
	ok dtss store restore --path moved.db copy
	DTSS_PATH=$PWD/moved.db
	ok add first
	insert app.db second
}

has_held_rows() {
	dtss outbox --list | grep -q "are held ($1)"
}

has_no_held_rows() {
	dtss outbox --list | grep -q 'ok$'
}

# The arguments are the decision, and the tasks that result. The application prunes, and the store is restored, before that.
a_new_store_holds_the_rows_of_the_old_one() {
	serve
	register app.db --read-only
	insert app.db first
	insert app.db second
	crash
	rm -r jobs.db*
	serve
	register app.db --read-only
	insert app.db new
	insert app.db newer
	eventually has_held_rows 2
	register app.db --read-only
	same "$(names)" "new newer"
	ok dtss store backup copy
	crash
	ok dtss store restore copy
	serve
	eventually has_held_rows 2
	ok dtss outbox "$1" app.db
	eventually has_no_held_rows
	crash
	serve
	insert app.db last
	same "$(names)" "$2"
	ok has_no_held_rows
}

# outcome REF: prints what has become of a row.
outcome() {
	curl -fsS "$url/api/v2/outboxes/rows/$1"
}

has_outcome() {
	outcome "$1" | grep -q "$2"
}

a_new_store_does_not_report_the_task_ids_of_the_old_one() {
	ref=000102030405060708090a0b0c0d0e0f
	serve
	register app.db --read-only
	sql app.db "INSERT INTO dtss_outbox(ref, task) VALUES (x'$ref', '{\"name\": \"old\", \"argv\": [\"true\"]}')"
	eventually has_outcome "$ref" '"task_id":1\b'
	crash
	rm jobs.db jobs.db.lock jobs.db-wal
	serve
	insert app.db new
	same "$(names)" new
	ok outcome "$ref"
	has out 'became task 1 of a store that has been removed'
	! has_outcome "$ref" '"task_id":1' || fail "the old ID is still reported"
}

a_damaged_ledger_is_not_backed_up() {
	serve
	register app.db --read-only
	insert app.db first
	kill "$scheduler"
	wait "$scheduler"
	overwrite jobs.db.outboxes.db 'TABLE entries'
	refused 1 'jobs.db.outboxes.db: .*corrupt' dtss store backup copy
	same "$(find . -name '.dtss-*' -o -name copy)" ""
}

# ---- the file of a running store ----

# Unlike a backup, this copy can be used as it is.
plain_copy() {
	sql jobs.db "VACUUM INTO '$1'"
}

a_backup_in_place_of_the_store_must_be_restored() {
	serve
	ok add first
	ok dtss store backup copy
	ok add second
	crash
	cp copy jobs.db
	refused 1 "a backup.*dtss store restore --path $PWD/jobs.db $PWD/jobs.db" dtssd --store sqlite:jobs.db --listen 127.0.0.1:0
	refused 2 'is a backup' dtss submit -- true
	ok cmp copy jobs.db
	ok dtss store restore --path "$PWD/jobs.db" "$PWD/jobs.db"
	[ "$(add third)" -gt 100000000 ] || fail "the IDs have not moved"
	same "$(names)" "first third"

	ok dtss store copy copy other.db
	[ "$(add fourth --path other.db)" -gt 100000000 ] || fail "the IDs of the copy have not moved"
}

the_next_client_gets_the_new_file() {
	ok add first
	plain_copy copy
	ok add second
	sh -c "$1"
	ok add third
	plain_copy now
	same "$(names --path now)" "$2"
	[ ! -e moved ] || same "$(names --path moved)" "first second"
}

a_renamed_store_can_be_opened_at_once() {
	ok add first
	for name in second third fourth; do
		mv "$DTSS_PATH" "$name.db"
		DTSS_PATH=$PWD/$name.db
		ok add "$name"
	done
	same "$(names)" "first second third fourth"
	ok dtss store check
}

a_second_name_gets_no_second_scheduler() {
	serve
	ok add first
	ln jobs.db other.db
	refused 1 'in use through another path' dtssd --store sqlite:other.db --listen 127.0.0.1:0
	ok add second
	same "$(names)" "first second"
}

# The submission fails, or is repeated until the next scheduler takes it. The argument names the tasks in the new file.
only_the_next_scheduler_acknowledges() {
	client submit dtss --url "$url" submit --name late -- true
	eventually grep -q 'removed or replaced' dtssd.log
	wait "$scheduler"
	same $? 1
	if [ ! -e jobs.db ]; then
		refused 1 'remove jobs.db.lock' timeout 30 dtssd --store sqlite:jobs.db --listen 127.0.0.1:0
		rm jobs.db.lock
	fi
	serve
	eventually grep -q '^status' submit.out
	if grep -q '^status 0' submit.out; then
		same "$(names)" "${1:+$1 }late"
	else
		same "$(names)" "$1"
	fi
}

a_restore_by_sqlite_ends_the_scheduler() {
	serve
	ok add first
	plain_copy copy
	ok add second
	ok python3 -c 'import sqlite3; sqlite3.connect("copy").backup(sqlite3.connect("jobs.db", timeout=30))'
	only_the_next_scheduler_acknowledges first
	ok dtss store check
}

a_scheduler_exits_when_its_file_is_removed() {
	serve
	ok add first
	rm jobs.db
	only_the_next_scheduler_acknowledges ""
}

a_missing_store_is_not_replaced_silently() {
	refused 1 'dtssd --create-store --store sqlite:jobs.db' timeout 30 dtssd --require-store --store sqlite:jobs.db \
		--listen 127.0.0.1:0
	if [ -e jobs.db ] || [ -e jobs.db.lock ]; then fail "the refusal has left a file"; fi
	serve
	has dtssd.log 'creating a new, empty store in jobs.db'
	ok add first
	ok dtssd --create-store --store sqlite:jobs.db
	kill "$scheduler"
	wait "$scheduler"

	mv jobs.db away.db
	refused 1 'its lock file shows that it has existed' timeout 30 dtssd --store sqlite:jobs.db --listen 127.0.0.1:0
	[ ! -e jobs.db ] || fail "the refusal has created a store"
	mv away.db jobs.db
	same "$(names)" first

	ok dtssd --create-store --require-store --store sqlite:new.db
	background dtssd --require-store --store sqlite:new.db --listen 127.0.0.1:0 >required 2>&1
	eventually grep -q 'listening on' required
}

a_stale_log_is_not_applied_to_a_backup_that_was_moved_into_place() {
	serve
	ok add first
	ok dtss store backup copy
	ok add second
	crash
	mv copy jobs.db
	refused 2 'is a backup' dtss ls
	ok dtss store restore jobs.db
	same "$(names)" first
	ok dtss store check
}

another_programs_checkpoint_is_harmless() {
	serve
	for mode in PASSIVE TRUNCATE; do
		ok add "$mode"
		ok python3 -c "import sqlite3; sqlite3.connect('jobs.db', timeout=30).execute('PRAGMA wal_checkpoint($mode)')"
		touch jobs.db
	done
	same "$(names --url "$url")" "PASSIVE TRUNCATE"
}

long_paths_work() {
	long=$(printf '%0150d' 0)
	mkdir "$long"
	DTSS_PATH=$PWD/$long/$long.db
	ok add first
	agent "$DTSS_PATH"
	same "$(dtss run -- echo hi)" hi
	# The agent follows when another scheduler takes over.
	rm "$DTSS_PATH"
	same "$(dtss run -- echo again)" again
	ok dtss store backup "$long/$long.copy"
	for program in "$DTSS_BUILD"/wrapper-*; do
		background "$program" "$DTSS_PATH" "do" greet 1 1 >/dev/null 2>&1
		eventually has_task --name greet
		kill "$!"
		ok dtss cancel --name greet
		ok dtss rm --name greet
	done
	mkdir -p "$long/$long/$long"
	refused 2 'at most 504' dtss --path "$long/$long/$long/$long" submit -- true
}

as_owner() {
	setpriv --reuid 65534 --regid 65534 --clear-groups env DTSSD="$PWD/dtssd" ./dtss "$@"
}

root_does_not_lock_the_owner_out() {
	[ "$(id -u)" = 0 ] && command -v setpriv >/dev/null || return 0
	cp "$DTSS_BUILD/dtss" "$DTSS_BUILD/dtssd" .
	chmod 755 .
	mkdir home
	chown 65534:65534 home
	DTSS_PATH=$PWD/home/jobs.db
	ok dtss store restore "$DTSS_SOURCE/tests/compat/data/0.1.0/store.db"
	touch home/jobs.db.log
	ok add by-root
	ok dtss store check
	ok as_owner submit --name by-owner -- true
	same "$(names --limit 2)" "by-root by-owner"
	same "$(find home ! -user 65534)" ""
}

a_root_scheduler_serves_the_owner() {
	[ "$(id -u)" = 0 ] && command -v setpriv >/dev/null || return 0
	cp "$DTSS_BUILD/dtss" "$DTSS_BUILD/dtssd" .
	chmod 755 .
	mkdir "$1"
	chown 65534:65534 "$1"
	DTSS_PATH=$PWD/$1/jobs.db
	export store="sqlite:$DTSS_PATH"
	ok dtss store restore "$DTSS_SOURCE/tests/compat/data/0.1.0/store.db"
	serve
	ok as_owner submit --name by-owner -- true
	register app.db --read-only
	insert app.db by-outbox
	same "$(names --limit 2)" "by-owner by-outbox"
	same "$(find "$1" ! -user 65534 ! -name '*.trace')" ""
	ok dtss store backup copy
	crash
	ok dtss store restore copy
	same "$(find "$1" ! -user 65534 ! -name '*.trace')" ""
}

"$@"
