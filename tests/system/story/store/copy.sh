# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2016,SC2034,SC2154
# Usage: sh copy.sh FUNCTION [ARGUMENT]. store_copy.c runs each function as a test. URL and CONNINFO name an empty
# PostgreSQL database, and SERVER is its server's directory.

# shellcheck source=/dev/null
. "$DTSS_SOURCE/tests/system/story/store/common.sh"
unset DTSS_PATH

sql() {
	bash "$DTSS_SOURCE/examples/demo/postgres.sh" psql "$SERVER" -At -d "${URL##*/}" -c "$1" || fail "failed: $1"
}

sql_holds() {
	[ "$(sql "SELECT $1")" = t ]
}

sqlite() {
	ok python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])' "$@"
}

release_store() {
	cp "$DTSS_SOURCE/tests/compat/data/${1:-0.2.0}/store.db" jobs.db
}

# start STORE [SETTING]
start() {
	echo "${2:-}" >conf
	: >listening
	background dtssd --store "$1" --config conf --listen 127.0.0.1:0 >listening 2>>dtssd.log
	scheduler=$!
	eventually grep -q listening listening
	DTSS_URL=$(sed 's/listening on //' listening)
	export DTSS_URL
	eventually curl -fs "$DTSS_URL/readyz"
}

stop() {
	kill "$scheduler"
	wait "$scheduler"
}

same_contents() {
	{ python3 "$DTSS_SOURCE/tests/system/story/store/dump.py" "$1" >one && python3 "$DTSS_SOURCE/tests/system/story/store/dump.py" "$2" >two; } || exit
	has one "'identity'"
	diff one two >out || fail "$1 and $2 differ: $(head -c 1000 out)"
	ok dtss store check "$2"
}

# ---- complete copies ----

a_store_of_a_release_survives_a_round_trip() {
	release_store "$1"
	ok dtss store copy --store-schema jobs sqlite:jobs.db "$URL"
	case $1 in
	0.1.0) has out 'verified 12 unfinished and 7 finished' && has out 'the original is jobs.db.format-2' ;;
	0.2.0) has out 'verified 22 unfinished and 10 finished' ;;
	esac
	ok dtss store copy --store-schema jobs "postgres:$CONNINFO" back.db
	same_contents jobs.db back.db
	same "$(grep -c "'kept'" two)" "$([ "$1" = 0.1.0 ] && echo 1 || echo 0)"
	same "$(stat -c %a back.db) $(find . -name '.dtss-*')" "600 "
}

# The list of streams has several pages. The table gone names the output of removed tasks.
all_output_is_copied_except_that_of_removed_tasks() {
	release_store
	sqlite jobs.db "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1100)
		INSERT INTO log SELECT 1000 + i / 3, 1 + i % 3, 0, randomblob(10) FROM n"
	cp jobs.db expected.db
	sqlite jobs.db "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
		INSERT INTO log SELECT 5000, 1, i - 1, x'21' FROM n; INSERT INTO gone VALUES (5000)"
	ok dtss store copy jobs.db "$URL"
	sql "INSERT INTO dtss.output VALUES (6000, 0, 1, 'x'); INSERT INTO dtss.removed VALUES (6000)"
	ok dtss store copy "$URL" back.db
	same_contents expected.db back.db
}

# The archive has several pages.
the_records_of_runs_are_copied() {
	start sqlite:jobs.db
	echo 'tasks: {a: "true"}' >flow.yaml
	ok dtss schedule add flow --cron @daily --tz UTC -f flow.yaml
	ok curl -fs -X POST "$DTSS_URL/api/v2/schedules/flow/fire?slot=20[10-19]-[01-12]-0[1-3]T00:00:00Z"
	stop
	ok dtss store copy jobs.db "$URL"
	ok dtss store copy "$URL" back.db
	same_contents jobs.db back.db
	same "$(grep -c '^(10, b.archive/' two)" 1440
}

events() {
	curl -fs "$DTSS_URL/api/v2/events?after=$1&limit=${2:-10000}"
}

observe() {
	dtss ls --columns id,state,name,queue | grep -v marker | cksum
	dtss logs 1 | cksum
	dtss show --json 1
	dtss result 1
	dtss schedule ls | cut -f 1
	dtss submit --key unique --hold -- true
	events "$((last - 3000))" 3000 | cksum
	curl -fsi -H 'Dtss-Store: *' "$DTSS_URL/healthz" | grep -i '^dtss-store:'
}

epoch() {
	curl -fs "$DTSS_URL/healthz" | sed 's/.*"epoch":\([0-9]*\).*/\1/'
}

# Each part of this store needs several batches or chunks.
fill_store() {
	agent "$DTSS_URL"
	ok dtss run --retries 1 -- sh -c \
		'dtss step once -- true; seq 300000; echo 42 >"$DTSS_RESULT"; [ -e "$0" ] || ! touch "$0"' "$PWD/tried"
	kill "$!"
	wait "$!"
	ok dtss submit --key unique --hold -- true
	ok dtss schedule add yearly --cron '0 0 1 1 *' -- true
	ok dtss submit --queue old --hold --array 1-10 -- true
	seq 5100 | sed 's/.*/{"argv":["true"],"queue":"old","name":"old-&"}/' >tasks
	ok dtss submit -f tasks
	sed 's/old/new/g' tasks | ok dtss submit -f - || exit
	ok dtss cancel --queue old
}

a_large_store_works_after_each_move() {
	start sqlite:jobs.db
	fill_store
	stop
	sqlite jobs.db 'DELETE FROM event WHERE seq < 5000' # as event_bytes_max does
	start sqlite:jobs.db
	last=$(curl -fs "$DTSS_URL/api/v2/cluster" | sed 's/"members":\[[^]]*\]//; s/.*"seq":\([0-9]*\).*/\1/')
	same "$(events "$((last - 3000))" 3000 | wc -l)" 3000
	! events 1 >/dev/null || fail "no event was removed"
	observe >before
	from=sqlite:jobs.db
	for to in "$URL" sqlite:back.db; do
		previous=$(epoch) id=$(add marker --hold)
		stop
		ok dtss store copy "$from" "$to"
		start "$to"
		same "$(observe)" "$(cat before)"
		[ "$(epoch)" -gt "$previous" ] || fail "epoch $(epoch) follows epoch $previous"
		same "$(add marker --hold)" "$((id + 1))"
		from=$to
	done
}

cluster_settings_are_copied_or_printed() {
	start "$URL" 'keep = forever
lease_ms = 20000'
	stop
	ok dtss store copy "$URL" jobs.db
	has out '^lease_ms = 20000$'
	sql "CREATE DATABASE ${URL##*/}_2 OWNER dtss"
	ok dtss store copy jobs.db "${URL}_2"
	start "${URL}_2"
	curl -fs "$DTSS_URL/api/v2/cluster" >out
	has out '"keep":"forever"'
}

a_terminal_gets_a_progress_bar() {
	release_store
	ok python3 -c 'import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) != 0)' dtss store copy jobs.db "$URL" </dev/null
	has out '\[#*-*\] *[0-9]*%  step 3 of 8: copying finished tasks'
	has out 'step 8 of 8: verifying events'
	ok dtss store copy "$URL" back.db
	! grep step out || fail "a file got a progress bar"
}

# ---- refusals ----

a_source_in_use_is_refused() {
	start sqlite:jobs.db
	refused 1 'in use by another process; stop its scheduler' dtss store copy jobs.db "$URL"
	stop
	ok dtss store copy jobs.db "$URL"
	start "$URL"
	refused 1 "in use by the scheduler $DTSS_URL" dtss store copy "$URL" back.db
	[ ! -e back.db ] || fail "the target exists"
}

a_moved_source_is_refused_until_it_is_reopened() {
	start sqlite:jobs.db
	ok add queued
	stop
	unset DTSS_URL
	ok dtss store copy jobs.db "$URL"
	refused 2 "was moved.*dtss store reopen $PWD/jobs.db" dtss --path jobs.db submit -- true
	ok dtss store copy "$URL" back.db
	for source in sqlite:jobs.db "$URL"; do
		refused 1 'was moved.*dtss store reopen' timeout 60 dtssd --store "$source" --listen 127.0.0.1:0
		refused 1 'was moved.*dtss store reopen' dtss store copy "$source" again.db
		ok dtss store reopen "$source"
		start "$source"
		same "$(names)" queued
		stop
	done
}

a_restored_source_needs_a_scheduler_first() {
	release_store
	ok dtss store copy jobs.db "$URL"
	sql "UPDATE dtss.head SET lineage = 'another server'"
	refused 1 'restored from a backup or promoted' dtss store copy "$URL" back.db
	start "$URL" 'lead_ms = 1000'
	stop
	ok dtss store copy "$URL" back.db
	start sqlite:back.db
	[ "$(add new)" -gt 100000000 ] || fail "the IDs have not moved"
}

a_used_target_is_refused() {
	release_store
	start "$URL"
	ok add precious
	refused 1 'the target is not empty' dtss store copy jobs.db "$URL"
	ok add second
	stop
	refused 1 'the target is not empty' dtss store copy jobs.db "$URL"
	refused 1 'the target is not empty' dtss store copy "$URL" "$URL"
	echo precious | tee taken >old-wal
	refused 1 'taken: the file already exists' dtss store copy "$URL" taken
	refused 1 'old-wal: the file already exists' dtss store copy "$URL" old
	same "$(cat taken)" precious
	start "$URL"
	same "$(names)" 'precious second'
}

refused_quietly() {
	refused "$@"
	! grep hunter2 out || fail "the password was printed"
}

bad_operands_are_refused_without_printing_a_password() {
	release_store
	refused 1 'No such file' dtss store copy missing.db "$URL"
	refused 1 'not a store' dtss store copy "$DTSS_SOURCE/README.md" "$URL"
	refused 1 'no store in this schema' dtss store copy "$URL" new.db
	refused 1 'No such file' dtss store copy jobs.db missing/new.db
	refused 2 'needs a PostgreSQL store' dtss store copy --store-schema other jobs.db new.db
	refused 1 'invalid --store-schema' dtss store copy --store-schema 'a"b' jobs.db "$URL"
	refused 2 'does not apply' dtss store copy --path jobs.db jobs.db new.db
	refused_quietly 2 'invalid TARGET' dtss store copy jobs.db "$CONNINFO password=hunter2"
	refused_quietly 2 'invalid SOURCE' dtss store copy "postgre://dtss:hunter2@${URL#*@}" new.db
	for address in "postgres://nobody:hunter2@${URL#*@}" "postgres://dtss:hunter2%zz@${URL#*@}" \
		"postgres:$CONNINFO password=my hunter2" "postgres:$CONNINFO password=hunter2 host=$PWD"; do
		refused_quietly 1 PostgreSQL dtss store copy jobs.db "$address"
		refused_quietly 1 PostgreSQL dtss store copy "$address" new.db
	done
	same "$(sql "SELECT count(*) FROM pg_namespace WHERE nspname = 'dtss'") $(find . -name 'new*' -o -name '.dtss*')" "0 "
	refused_quietly 0 verified dtss store copy jobs.db "postgres://dtss:hunter2@${URL#*@}"
}

waiting_submissions_are_not_dropped() {
	start sqlite:jobs.db
	sqlite app.db 'CREATE TABLE orders(id)'
	ok dtss outbox app.db
	stop
	refused 1 "takes tasks from the outbox $PWD/app.db, but the copy would not" dtss store copy jobs.db "$URL"
	start sqlite:jobs.db
	ok dtss outbox --remove app.db
	stop
	ok dtss store copy jobs.db "$URL"
	sql "SELECT dtss.submit('{\"argv\": [\"true\"], \"name\": \"from-sql\"}')" >out
	refused 1 'dtss.submit() still has waiting rows (1)' dtss store copy "$URL" back.db
	start "$URL"
	eventually has_task --name from-sql
	stop
	ok dtss store copy "$URL" back.db
	has out 'but the view "submissions" (rows: 1) and .* were not'
	start sqlite:back.db
	same "$(names)" from-sql
}

SUBMIT="SELECT dtss.submit('{\"argv\": [\"true\"]}')"

submit_is_refused() {
	! (sql "$SUBMIT") >out 2>&1 || fail "dtss.submit() succeeded"
	has out 'this store was copied'
}

a_copied_source_refuses_submissions_until_it_is_led() {
	start "$URL"
	stop
	background sql "BEGIN; $SUBMIT; SELECT pg_sleep(60)" >/dev/null 2>&1
	eventually sql_holds "count(*) > 0 $(activity PgSleep)"
	refused 1 'dtss.submit() is still open' dtss store copy "$URL" back.db
	sql "SELECT pg_terminate_backend(pid) $(activity PgSleep)" >out
	sql "BEGIN; $SUBMIT; ROLLBACK" >out

	# This transaction takes its snapshot before the copy, and submits after it.
	sql 'CREATE SEQUENCE gate' >out
	background sql "BEGIN ISOLATION LEVEL REPEATABLE READ; DO 'BEGIN WHILE NOT (SELECT is_called FROM gate) LOOP
		PERFORM pg_sleep(0.05); END LOOP; END'; $SUBMIT; COMMIT" >old.log 2>&1
	eventually sql_holds "count(*) > 0 $(activity PgSleep)"
	ok dtss store copy "$URL" back.db
	sql "SELECT nextval('gate')" >out
	eventually grep -q 'this store was copied' old.log
	submit_is_refused

	ok dtss store reopen "$URL"
	start "$URL"
	sql "BEGIN; $SUBMIT; ROLLBACK" >out
	stop
	sql "CREATE DATABASE ${URL##*/}_2 OWNER dtss"
	ok dtss store copy "$URL" "${URL}_2"
	submit_is_refused
	URL=${URL}_2
	sql "$SUBMIT" >out
}

the_other_commands_name_their_alternatives() {
	for address in "postgres://dtss:hunter2@${URL#*@}" "postgres:$CONNINFO password=hunter2"; do
		refused_quietly 2 'use pg_dump' dtss store backup --path "$address" backup.db
		refused_quietly 2 'use pg_dump' env DTSS_PATH="$address" dtss store restore backup.db
		refused_quietly 2 'use pg_dump' dtss store restore --path jobs.db "$address"
		refused_quietly 2 'use pg_dump' dtss store check "$address"
	done
	echo "store = $address" >conf
	ok dtss up --listen 127.0.0.1:0 --config conf
	refused_quietly 2 'use pg_dump' dtss store backup backup.db
}

# ---- failures ----

# on_output BODY: runs PL/pgSQL for each chunk of output that the store receives.
on_output() {
	sql "CREATE OR REPLACE FUNCTION dtss.test() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN $1; RETURN NEW; END \$\$;
		SET client_min_messages = warning; DROP TRIGGER IF EXISTS test ON dtss.output;
		CREATE TRIGGER test BEFORE INSERT ON dtss.output FOR EACH ROW EXECUTE FUNCTION dtss.test()"
}

activity() {
	echo "FROM pg_stat_activity WHERE datname = current_database() AND wait_event = '$1'"
}

no_scheduler_accepts_it() {
	refused 1 'unfinished copy' dtssd --store "$URL" --listen 127.0.0.1:0
	refused 1 'unfinished copy' dtss store copy "$URL" back.db
}

a_failed_copy_to_postgres_is_refused_and_can_be_repeated() {
	start sqlite:damaged.db
	ok add first
	ok add the-second
	ok dtss cancel 2
	stop
	sqlite damaged.db 'DELETE FROM spec WHERE id = 2'
	refused 1 'damaged.db: cannot read the finished tasks' dtss store copy damaged.db "$URL"
	no_scheduler_accepts_it

	release_store
	on_output 'NEW.data := set_byte(NEW.data, 0, get_byte(NEW.data, 0) # 1)'
	refused 1 'verification failed: the checksum of the output' dtss store copy jobs.db "$URL"
	no_scheduler_accepts_it

	on_output 'PERFORM pg_sleep(60)'
	background dtss store copy jobs.db "$URL"
	eventually sql_holds "count(*) > 0 $(activity PgSleep)"
	kill -9 "$!"
	sql "SELECT pg_terminate_backend(pid) $(activity PgSleep)" >out
	no_scheduler_accepts_it

	on_output NULL
	ok dtss store copy jobs.db "$URL"
	ok dtss store copy "$URL" back.db
	same_contents jobs.db back.db
}

# blocked_copy COMMAND MESSAGE: copies to to/back.db, and runs the psql command while the copy waits for a lock. The
# store waits only a few seconds for a lock, so the session that holds it runs the command and releases it.
blocked_copy() {
	locks="SELECT FROM pg_locks WHERE relation = 'dtss.output'::regclass
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
	background bash "$DTSS_SOURCE/examples/demo/postgres.sh" psql "$SERVER" -d "${URL##*/}" -c 'BEGIN; LOCK dtss.output' \
		-c "DO \$\$ BEGIN WHILE NOT EXISTS ($locks AND NOT granted) LOOP PERFORM pg_sleep(0.01); END LOOP; END \$\$" \
		-c "$1" -c COMMIT >/dev/null
	eventually sql_holds "EXISTS ($locks AND mode = 'AccessExclusiveLock')"
	refused 1 "$2" sh -c 'echo $$ >pid; exec dtss store copy "$URL" to/back.db'
	same "$(ls -A to)" ""
	wait "$!" || fail "the session with the lock failed"
}

an_interrupted_copy_to_sqlite_leaves_nothing() {
	release_store
	mkdir to
	ok dtss store copy jobs.db "$URL"
	blocked_copy "\\! cd $PWD && ls to >listed && read -r pid <pid && kill \$pid" 'the copy was interrupted'
	same "$(wc -c <listed)" 0
	blocked_copy "SELECT dtss.submit('{\"argv\": [\"true\"]}')" 'still has waiting rows'
	sql 'DELETE FROM dtss.outbox'
	refused 1 'to/back.db\|to/.dtss' sh -c 'ulimit -f 140; dtss store copy "$URL" to/back.db'
	same "$(ls -A to)" ""
}

"$@"
