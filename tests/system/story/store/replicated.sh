# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2016,SC2034,SC2154
# Usage: sh replicated.sh FUNCTION. store_replicated.c runs each function as a test, on Redis and on Raft. For Redis, REDIS is
# the URL of an empty server and REDIS_PORT is its port.

# shellcheck source=/dev/null
. "$DTSS_SOURCE/tests/system/story/store/common.sh"
unset DTSS_PATH
mkdir tmp
export TMPDIR="$PWD/tmp"

# address NAME
address() {
	if [ -n "${REDIS:-}" ]; then echo "$REDIS?prefix=$1"; else echo "raft:$PWD/$1"; fi
}

# start NAME [SETTING]: the replica is NAME/replica/replica.db.
start() {
	printf 'lead_ms = 1000\n%s\n' "${2:-}" >conf
	: >listening
	[ -z "${REDIS:-}" ] || mkdir -p "$1"
	[ -n "${REDIS:-}" ] || dtssd --create-store --store "$(address "$1")" 2>>dtssd.log
	background dtssd --store "$(address "$1")" ${REDIS:+--state-dir "$1/replica"} --config conf \
		--listen 127.0.0.1:0 >listening 2>>dtssd.log
	scheduler=$!
	eventually grep -q listening listening
	DTSS_URL=$(sed 's/listening on //' listening)
	export DTSS_URL
	eventually curl -fs "$DTSS_URL/readyz"
}

stop() {
	kill "$scheduler"
	wait "$scheduler"
	unset DTSS_URL
}

sqlite() {
	ok python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])' "$@"
}

same_contents() {
	{ python3 "$DTSS_SOURCE/tests/system/story/store/dump.py" "$1" >one && python3 "$DTSS_SOURCE/tests/system/story/store/dump.py" "$2" >two; } || exit
	has one "'identity'"
	[ -n "${REDIS:-}" ] || sed -i "/^('identity'/d; /^('record'/d" one two # A copy from Raft renews these.
	diff one two >out || fail "$1 and $2 differ: $(head -c 1000 out)"
	ok dtss store check "$2"
}

metric() {
	curl -fs "$DTSS_URL/metrics" | sed -n "s/^$1 //p"
}

# ---- copies ----

a_store_survives_a_round_trip() {
	cp "$DTSS_SOURCE/tests/compat/data/0.2.0/store.db" jobs.db
	ok dtss store copy jobs.db "$(address a)"
	has out 'verified 22 unfinished and 10 finished'
	[ -z "${REDIS:-}" ] || has out 'remove replica.db'
	ok dtss store reopen jobs.db
	refused 1 'the target is not empty' dtss store copy jobs.db "$(address a)"
	ok dtss store copy "$(address a)" "$(address b)"
	ok dtss store copy "$(address b)" back.db
	same_contents jobs.db back.db
	same "$(ls -A tmp)" ""

	refused 1 'was moved.*dtss store reopen' timeout 60 dtssd --store "$(address b)" ${REDIS:+--state-dir moved} \
		--listen 127.0.0.1:0
	refused 1 'was moved.*dtss store reopen' dtss store copy "$(address b)" again.db
	ok dtss store reopen "$(address b)"
	start b 'tasks_max = 500
store_bytes_max = 50000000'
	ok dtss show 1
	refused 1 'the store is in use' dtss store copy "$(address b)" busy.db
	stop
	# The scheduler that was refused counts as a member for a few seconds.
	eventually sh -c 'dtss store copy "$0" settings.db >out 2>&1' "$(address b)"
	has out '^tasks_max = 500$'
	! grep -q store_bytes_max out || fail "SQLite would reject store_bytes_max"
	refused 1 'no store at this address\|cannot read the replica' dtss store copy "$(address absent)" absent.db
}

a_failed_copy_is_refused_and_can_be_repeated() {
	cp "$DTSS_SOURCE/tests/compat/data/0.2.0/store.db" jobs.db
	cp jobs.db damaged.db
	sqlite damaged.db 'DELETE FROM spec WHERE id = (SELECT max(id) FROM history)'
	refused 1 'the copy is incomplete' dtss store copy damaged.db "$(address a)"
	refused 1 'unfinished copy' dtss store copy "$(address a)" back.db
	refused 1 'unfinished copy' dtss store backup --store "$(address a)" back.db
	refused 1 'unfinished copy' timeout 60 dtssd --store "$(address a)" --listen 127.0.0.1:0
	ok dtss store copy jobs.db "$(address a)"
	ok dtss store copy "$(address a)" back.db
	same_contents jobs.db back.db
}

a_copy_raises_the_size_limit_or_fails() {
	start a 'store_bytes_max = 4194304'
	ok add first --hold
	stop
	ok dtss store backup --store "$(address a)" large.db
	sqlite large.db "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5)
		INSERT INTO log SELECT i, 1, 0, randomblob(1000000) FROM n; DELETE FROM meta WHERE key = 'backup'"
	ok dtss store restore --store "$(address b)" large.db
	has out 'store_bytes_max was raised to'
	[ -n "${REDIS:-}" ] || return 0
	ok redis-cli -p "$REDIS_PORT" flushall
	ok redis-cli -p "$REDIS_PORT" config set maxmemory 20mb
	refused 1 'raise maxmemory' dtss store restore --store "$(address c)" large.db
}

# ---- backups ----

a_backup_of_a_running_store_is_restored_into_a_new_one() {
	start a 'tasks_max = 500'
	ok add kept --hold
	ok dtss store backup --store "$(address a)" backup.db
	has out '1 unfinished and 0 finished'
	ok dtss store check backup.db
	ok add lost --hold
	stop
	refused 1 'the target is not empty' dtss store restore --store "$(address a)" backup.db
	ok dtss store restore --store "$(address b)" backup.db
	start b
	same "$(names)" kept
	[ "$(add new --hold)" -gt 100000000 ] || fail "the task IDs did not skip ahead"
	ok dtss cluster status --json
	has out '"tasks_max":"500"'
	same "$(ls -A tmp)" ""
}

a_replica_restores_a_lost_store() {
	start a
	has dtssd.log 'the store is new and empty'
	ok add kept --hold
	crash
	unset DTSS_URL
	ok dtss store restore --store "$(address b)" a/replica/replica.db
	start b
	same "$(names)" kept
}

a_restore_warns_of_tokens_only_if_it_succeeds() {
	start a
	ok dtss token create root --role admin
	stop
	ok dtss store backup --store "$(address a)" backup.db
	refused 1 'the target is not empty' dtss store restore --store "$(address a)" backup.db
	! grep 'valid again' out || fail "a failed restore has warned of tokens"
	ok dtss store restore --store "$(address b)" backup.db
	has out 'are valid again'
}

# A failover of the server raises the epoch to the time in microseconds.
a_backup_after_a_failover_has_a_checksum() {
	cp "$DTSS_SOURCE/tests/compat/data/0.2.0/store.db" jobs.db
	sqlite jobs.db "UPDATE meta SET value = 1798000000000000 WHERE key = 'epoch'"
	ok dtss store copy jobs.db "$(address a)"
	ok dtss store backup --store "$(address a)" backup.db
	sqlite backup.db "UPDATE log SET data = 'changed'"
	refused 1 'do not match its checksum' dtss store check backup.db
}

addresses_are_checked_and_passwords_are_not_printed() {
	refused 2 'with --store' dtss store backup --path "redis://:hunter2@127.0.0.1:1" backup.db
	cp out all
	refused 2 'with --store' dtss store check "redis://:hunter2@127.0.0.1:1"
	cat out >>all
	refused 2 'expected a redis:// URL or raft:DIR' dtss store backup --store "reddis://:hunter2@127.0.0.1:1" backup.db
	cat out >>all
	refused 2 'use pg_dump' dtss store backup --store "postgres://u:hunter2@127.0.0.1:1" backup.db
	refused 2 'not both' dtss store backup --store raft:a --path jobs.db backup.db
	refused 1 'cannot open the store' dtss store restore --store "$(address a)" absent.db
	! grep hunter2 all out || fail "a password was printed"
}

# ---- the size limit ----

# fill OPTION...: submits a task of 100 kB.
fill() {
	dtss submit --no-env --env "A=$(head -c 75000 /dev/urandom | base64 -w 0)" "$@" -- true
}

has_limit() {
	[ "$(metric dtss_store_bytes_max)" = "$1" ] && dtss cluster status --json | grep -q "\"store_bytes_max\":\"$1\""
}

set_limit() {
	sed -i "s/^store_bytes_max.*/store_bytes_max = $1/" conf
	kill -HUP "$scheduler"
	eventually has_limit "$1"
}

history_is_pruned_first_and_then_submissions_are_rejected() {
	start a 'store_bytes_max = 5000000'
	agent "$DTSS_URL"
	ok dtss submit --name running -- sh -c "until [ -e $PWD/stop ]; do sleep 0.05; done; echo late; echo 42 >\$DTSS_RESULT"
	for i in 1 2 3 4 5 6; do
		ok dtss run --name "loud$i" -- head -c 900000 /dev/urandom
	done
	eventually sh -c '! dtss show 2'
	ok dtss show 7
	has dtssd.log 'warning: the store is above 90% .* removing the oldest finished tasks'
	same "$(metric dtss_store_bytes_max)" 5000000

	ok dtss submit --hold --name repeated --key known -- true
	ok dtss submit --after 1 -- sh -c "$(command -v dtss) result 1 >$PWD/used"
	ok dtss schedule add yearly --cron @yearly -- true
	count=0
	while fill --hold --queue held >out 2>&1; do
		[ $((count += 1)) -lt 100 ] || fail "the store has no limit"
	done
	has out 'the store has reached its size limit of 5000000 bytes'
	[ "$count" -ge 25 ] || fail "only $count tasks fitted, so the history was not pruned"
	eventually sh -c '[ -z "$(dtss ls --state succeeded)" ]'
	same "$(dtss ls --queue held | wc -l)" "$count"
	set_limit 4194304
	refused 1 'size limit' dtss schedule fire yearly
	has dtssd.log 'warning: the store has reached its size limit'
	ok dtss cluster status
	has out 'the store has reached its size limit of 4194304 bytes'
	ok dtss submit --hold --name repeated --key known -- true

	touch stop
	eventually test -s used
	same "$(cat used)" 42

	set_limit 50000000
	ok fill --hold
	has dtssd.log 'the store is below its size limit again'
	ok dtss cluster status
	! grep -q 'size limit' out || fail "the warning has stayed"
}

history_that_a_rule_keeps_fills_the_store() {
	start a 'store_bytes_max = 4194304
keep = queue=held forever, 7d'
	count=0
	while fill --hold --queue held >out 2>&1; do
		[ $((count += 1)) -lt 100 ] || fail "the store has no limit"
		ok dtss cancel "$count"
	done
	has out 'the store has reached its size limit of 4194304 bytes'
	same "$(dtss ls --queue held | wc -l)" "$count"
	set_limit 50000000
	ok fill --hold
}

# keyed FIRST LAST: submits held tasks with keys of 200 bytes.
keyed() {
	seq -f '{"argv":["true"],"hold":true,"key":"%0200.0f"}' "$1" "$2" | paste -s -d , | sed 's/.*/[&]/' |
		curl -fsS -H 'Content-Type: application/json' --data-binary @- "$DTSS_URL/api/v2/tasks"
}

# The keys alone would take more than the limit.
the_oldest_keys_make_room_for_new_tasks() {
	start a "store_bytes_max = 4194304
trace = $PWD/trace"
	for first in $(seq 1 500 10000); do
		eventually keyed "$first" $((first + 499))
		eventually curl -fsS -X POST "$DTSS_URL/api/v2/tasks/cancel?all=yes"
	done
	eventually dtss submit --hold -- true
	ok dtss show 10000
	ok keyed 9001 9001
	has out '"id":9001'
	ok keyed 1 1
	has out '"id":10002'
	stop
	ok dtss-sim replay trace
}

keys_that_a_setting_keeps_fill_the_store() {
	start a "store_bytes_max = 4194304
key_ttl_ms = 172800000"
	first=1
	while keyed "$first" $((first + 499)) >out 2>&1 || ! dtss cluster status 2>&1 | grep -q 'reached its size limit'; do
		[ $((first += 500)) -lt 50000 ] || fail "the store has no limit"
		eventually curl -fsS -X POST "$DTSS_URL/api/v2/tasks/cancel?all=yes"
	done
	set_limit 50000000
	eventually keyed 1 1
	ok keyed 1 1
	has out '"id":1\b'
}

"$@"
