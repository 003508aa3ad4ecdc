# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2034,SC2154
# Usage: sh audit.sh FUNCTION. audit.c runs each function as a test. In some, URL names an empty PostgreSQL database.

# shellcheck source=/dev/null
. "$DTSS_SOURCE/tests/system/story/store/common.sh"
unset DTSS_PATH

# launch STORE [SETTING]
launch() {
	echo "${2:-}" >conf
	: >listening
	background dtssd --store "$1" --config conf --listen 127.0.0.1:0 >listening 2>>dtssd.log
	scheduler=$!
	eventually grep -q listening listening
	DTSS_URL=$(sed 's/listening on //' listening)
	export DTSS_URL
}

start() {
	launch "$@"
	eventually curl -fs "$DTSS_URL/readyz"
}

stop() {
	kill "$scheduler"
	wait "$scheduler"
}

# Prints "ACTOR ACTION OBJECT;" for each entry.
trail() {
	dtss audit "$@" | cut -f 2,4,5 | tr '\t\n' ' ;'
}

submit_under_a_key() {
	ok curl -fs -H 'Idempotency-Key: one' -d '{"argv":["true"]}' "$DTSS_URL/api/v2/tasks"
}

change_things() {
	submit_under_a_key
	submit_under_a_key
	ok dtss schedule add --name nightly --cron '0 3 1 1 *' -- true
	ok dtss hold --all
}
changes='127.0.0.1 task.submit 1;127.0.0.1 schedule.create nightly;127.0.0.1 task.hold 1;'

the_actor_without_tokens_is_the_address() {
	start memory
	same "$(dtss audit --json)" '{"entries":[],"gaps":[]}'
	change_things
	same "$(trail)" "$changes"
	same "$(trail --since 1h --actor 127.0.0.1)" "$changes"
	same "$(trail --actor 127.0.0)$(trail --since 2200-01-01T00:00:00Z)" ""
	ok dtss audit --json
	has out '"actor":"127.0.0.1","address":"127.0.0.1","action":"task.hold","object":"1","detail":"bulk","log":"control"}],"gaps":\[\]}$'
	refused 1 'since: expected a time' dtss audit --since yesterday
	refused 2 'must not be empty' dtss audit --actor ''
}

the_trail_survives_a_crash_and_a_restore() {
	start sqlite:jobs.db
	change_things
	crash
	start sqlite:jobs.db
	submit_under_a_key
	same "$(trail)" "$changes"
	ok dtss store backup --path jobs.db backup.db
	stop
	ok dtss store restore --path other.db backup.db
	start sqlite:other.db
	ok dtss cancel 1
	same "$(trail)" "${changes}127.0.0.1 task.cancel 1;"
}

the_trail_survives_copies_and_a_failover() {
	start sqlite:jobs.db
	change_things
	stop
	ok dtss store copy jobs.db "$URL"
	start "$URL" 'lead_ms = 2000'
	leader=$scheduler first=$DTSS_URL
	launch "$URL"
	ok dtss --url "$first" release 1
	kill -9 "$leader"
	eventually curl -fs "$DTSS_URL/readyz"
	submit_under_a_key
	ok dtss cancel 1
	dtss audit --json >before
	stop
	eventually dtss store copy "$URL" back.db # The killed leader counts as a member for a few seconds.
	start sqlite:back.db
	same "$(trail)" "${changes}127.0.0.1 task.release 1;127.0.0.1 task.cancel 1;"
	same "$(dtss audit --json)" "$(cat before)"
}

# One connection sends 1,200 requests, which is more than a page.
flood() {
	ok curl -fs -d '{"argv":["true"]}' "$DTSS_URL/api/v2/tasks#[1-1200]"
}

a_flood_leaves_other_entries_and_is_reported() {
	start memory
	change_things
	flood
	dtss audit --since 1h >out 2>err
	same "$(wc -l <out) $(cat err)" "1203 "
	same "$(dtss audit --json | python3 -c 'import json, sys; print(len(json.load(sys.stdin)["entries"]))')" 1203
	echo 'audit_bytes_max = 16384' >conf
	kill -HUP "$scheduler"
	eventually grep -q 'SIGHUP: reloaded' dtssd.log
	flood
	dtss audit >out 2>err || fail "dtss audit failed"
	has err '^dtss: some entries of this period are missing: the audit log "load" has deleted its entries up to 20'
	same "$(head -n 3 out | cut -f 4 | xargs)" "schedule.create task.hold task.submit"
	[ "$(wc -l <out)" -lt 300 ] || fail "retention has kept $(wc -l <out) entries"
	ok dtss audit --json
	has out '"gaps":\[{"log":"load","until":"20'
	dtss audit --since "$(dtss audit 2>/dev/null | tail -n 1 | cut -f 1)" >out 2>err
	same "$(cat err)" ""
}

an_outbox_is_recorded_when_it_is_added_or_removed() {
	start sqlite:jobs.db
	: >app.db
	for route in outboxes outboxes outboxes/remove; do
		ok curl -fs -d "$PWD/app.db" "$DTSS_URL/api/v2/$route"
	done
	same "$(trail)" "127.0.0.1 outbox.add $PWD/app.db;127.0.0.1 outbox.remove $PWD/app.db;"
	crash
	start sqlite:jobs.db
	same "$(dtss audit | wc -l)" 2
}

tokens_and_invitations_are_recorded_without_their_text() {
	start memory
	token=$(dtss token create ci --role submitter --queue a --queue b --run-as build 2>/dev/null)
	ok env DTSS_TOKEN="$token" dtss submit --queue a -- true
	ok env DTSS_TOKEN="$token" dtss cancel 1
	refused 1 'admin or operator' env DTSS_TOKEN="$token" dtss audit
	has dtssd.log 'denied a request from ci at 127.0.0.1 for /api/v2/audit: .*admin or operator'
	admin=$(dtss token create boss --role admin 2>/dev/null)
	invitation=$(curl -fs -H "Authorization: Bearer $admin" -d '{"name":"w"}' "$DTSS_URL/api/v2/invitations" |
	 grep -o 'dtss_[0-9a-f]*')
	ok curl -fs -H "Authorization: Bearer $invitation" -d '{"name":"w"}' "$DTSS_URL/api/v2/join"
	ok dtss token revoke ci
	same "$(trail --actor ci)" "ci task.submit 1;ci task.cancel 1;"
	ok dtss audit
	same "$(cut -f 4,5 out | grep -v task | xargs)" \
		"token.create ci token.create boss invitation.create w invitation.use w token.revoke ci"
	has out 'token.create	ci	role submitter; run as build; queues a,b$'
	has out '	dtss:[a-z]*	local	token.revoke'
	refused 1 token env DTSS_TOKEN="$token" dtss audit
	ok curl -fs -H "Authorization: Bearer $admin" "$DTSS_URL/metrics"
	has out '^dtss_rejections_total{reason="unauthenticated"} 1$'
	has out '^dtss_rejections_total{reason="forbidden"} 1$'
	same "$(dtss audit --json | cat - dtssd.log | grep -c -e "$token" -e "$invitation")" 0
}

an_entry_names_the_task_that_acts_for_its_owner() {
	start memory
	ci=$(dtss token create ci --role submitter 2>/dev/null)
	(umask 077 && dtss token create one --role worker >one.token 2>/dev/null)
	background dtss-agent --server "$DTSS_URL" --name one --token-file one.token --allow-root 2>>agent.log
	ok env DTSS_TOKEN="$ci" dtss run -- "$DTSS_BUILD/dtss" submit -- true
	ok dtss audit --actor ci
	same "$(cut -f 4-6 out | xargs)" "task.submit 1 - task.submit 2 by task 1"
}

user_text_stays_text() {
	start memory
	name=$(printf 'a\tb\033[31m\nc')
	ok dtss schedule add --name s --on-signal "$name" -- true
	ok dtss signal "$name"
	ok dtss audit
	same "$(wc -l <out) $(tail -n 1 out | cut -f 5)" '2 a\x09b\x1b[31m\x0ac'
	ok dtss audit --json
	has out '"object":"a\\tb\\u001[bB]\[31m\\nc"'
	ok curl -s -H 'Origin: http://localhost' "$DTSS_URL/api/v2/schedules/a%0aforged%1b/zone"
	has dtssd.log 'denied a request from 127.0.0.1 for /api/v2/schedules/a\\x0aforged\\x1b/zone: '
	ok curl -fs "$DTSS_URL/metrics"
	has out '^dtss_rejections_total{reason="forbidden"} 1$'
}

"$@"
