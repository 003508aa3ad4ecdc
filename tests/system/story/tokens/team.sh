# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2016,SC2034,SC2094,SC2154
# Usage: sh team.sh FUNCTION. team.c runs each function as a test of a team that shares a scheduler.

# shellcheck source=/dev/null
. "$DTSS_SOURCE/tests/system/story/store/common.sh"
unset DTSS_PATH DTSS_TASK
umask 077
serve
export DTSS_URL="$url"

# token NAME ROLE [OPTION]...: saves a new token in the file NAME.
token() {
	name=$1 role=$2
	shift 2
	dtss token create "$name" --role "$role" "$@" >"$name" 2>err || fail "$(cat err)"
}

as() {
	file=$1
	shift
	dtss --token-file "$file" "$@"
}

is_online() {
	dtss workers | grep -q "^$1	.*online"
}

# worker NAME [OPTION OF ITS TOKEN]...
worker() {
	name=$1
	shift
	token "$name" worker "$@"
	background dtss-agent --server "$url" --name "$name" --token-file "$name" --tags all --slots 4 --allow-root 2>>agent.log
	eventually is_online "$name"
}

lacks() {
	! grep -q -- "$2" "$1" || fail "did not expect \"$2\" in: $(cat "$1")"
}

owners() {
	dtss schedule ls "$@" | cut -f 1,9 | xargs
}

a_revocation_reports_what_the_name_owns() {
	token bob submitter && token idle submitter && token boss admin
	ok as bob schedule add nightly --cron @yearly -- true
	ok as boss schedule add other --cron @yearly -- true
	ok as bob submit -- true
	ok as bob submit -- true
	ok dtss cancel 1
	same "$(owners --owner bob);$(owners --owner bo);$(owners --mine --token-file boss)" "nightly bob;;other boss"
	ok dtss token revoke idle
	same "$(cat out)" ""
	ok dtss token revoke bob
	has out 'bob still owns 1 schedule: nightly$'
	has out 'dtss schedule edit SCHEDULE --owner NAME'
	has out 'bob still owns 1 unfinished task$'
	has out 'dtss cancel --owner bob'
	ok as boss token revoke boss
	has out 'boss is revoked, but may still own'
}

an_admin_hands_a_schedule_over() {
	ok dtss schedule add old --cron @yearly -- true
	refused 1 'uses no tokens' dtss schedule edit old --owner ci
	token bob submitter --run-as www && token ci submitter --queue web && token olga operator && token dash reader
	printf 'name: flow\ntasks:\n  a:\n    run: "true"\n    queue: web\n  b:\n    run: "true"\n    queue: web\n' >flow.yaml
	ok as bob schedule add flow --cron @yearly -f flow.yaml
	ok as bob schedule add www --cron @yearly --queue web --user www -- true
	refused 1 'permission denied: .*only an admin' as olga schedule edit flow --owner ci
	refused 1 'permission denied: .*only an admin' as bob schedule edit flow --owner ci
	ok as olga schedule edit old --timeout 1h
	same "$(owners)" "flow bob old - www bob"
	refused 1 owner dtss schedule edit flow --owner "$(printf %0300d 0)"
	ok dtss token revoke bob
	refused 1 '^dtss: --owner: .*"nobody" does not exist' dtss schedule edit flow --owner nobody
	refused 1 '"dash" has another role' dtss schedule edit flow --owner dash
	refused 1 '"bob" is revoked or expired' dtss schedule edit old --owner bob
	refused 1 '"ci" may not run tasks as the user "www"; its token allows none' dtss schedule edit www --owner ci
	refused 1 '"ci" may not use the queue "default"; its token allows only web' dtss schedule edit old --owner ci
	ok dtss schedule edit old --owner ci --queue web
	ok dtss schedule edit flow --owner ci
	crash
	serve
	same "$(owners)" "flow ci old ci www bob"
	ok as ci schedule fire flow
	same "$(dtss ls --columns owner | xargs)" "ci ci"
	same "$(dtss audit --action schedule.change | cut -f 5,6 | xargs)" "old timeout_ms old owner (now ci), queue flow owner (now ci)"
	token eve submitter
	ok as ci schedule backfill flow --from 2020-01-01 --to 2020-01-02 --strict
	dtss schedule edit flow --owner eve >out 2>&1
	has out 'earlier runs keep their owner'
	refused 1 'have another owner' as eve schedule backfill flow --from 2020-01-01 --to 2020-01-02 --strict
}

a_task_learns_that_its_owner_is_revoked_or_absent() {
	# Without --token-file, the test's own user would be an admin.
	echo 0123456789abcdef0123456789abcdef >admin.token
	crash
	: >listening
	background dtssd --store sqlite:jobs.db --listen "$address" --token-file admin.token >listening 2>>dtssd.log
	eventually grep -q listening listening
	DTSS_TOKEN=$(cat admin.token) && export DTSS_TOKEN
	ok dtss schedule add old --cron @yearly -- "$DTSS_BUILD/dtss" --url "$url" ls
	token bob submitter && token w worker
	background env -u DTSS_TOKEN dtss-agent --server "$url" --name w --token-file w --allow-root 2>>agent.log
	ok as bob schedule add beat --cron @yearly -- "$DTSS_BUILD/dtss" ls
	ok dtss token revoke bob
	ok dtss schedule fire beat old
	refused 1 'the token of its owner "bob" was revoked' dtss wait beat
	refused 1 'task 2' dtss wait old
	ok dtss logs --stderr old
	has out 'A task gets a token only if it has an owner'
	token ci submitter
	ok dtss schedule edit beat --owner ci
	ok dtss schedule fire beat
	ok dtss wait beat
}

a_submission_defaults_to_the_only_queue() {
	token alice submitter --queue etl && token both submitter --queue etl --queue web && token olga operator
	printf 'name: flow\ntasks:\n  a:\n    run: "true"\n' >flow.yaml
	ok as alice submit -- true
	ok as alice submit -f flow.yaml
	ok env DTSS_TOKEN="$(cat alice)" PYTHONPATH="$DTSS_PYTHON" python3 -B -c '
import dtss, sys
@dtss.open(sys.argv[1]).task(name="job")
def job(): pass
job.submit()' "dtss://$address"
	ok as olga submit -- true
	same "$(dtss ls --columns queue | xargs)" "etl etl etl default"
	echo '0 3 1 1 * true' >jobs.cron
	ok as alice schedule import jobs.cron
	ok as alice schedule import jobs.cron
	has out 'as it was'
	ok as alice schedule add flow --cron @yearly -f flow.yaml
	ok as olga schedule edit flow -f flow.yaml
	same "$(dtss schedule ls --json | grep -o '"queue": *"[a-z]*"' | tr -d ' ' | xargs)" "queue:etl queue:etl"
	refused 1 '"alice" may not use the queue "default"' as alice submit --queue default -- true
	refused 1 '^dtss: permission denied: "both" may not use the queue "default"; its token allows only etl, web$' \
		as both submit -- true
}

a_child_task_inherits_the_queue() {
	token both submitter --queue etl --queue web
	worker w
	ok as both run --queue web -- sh -c '$0 submit --hold -- true && $0 submit --hold --queue etl -- true &&
		$0 submit --hold --on-each all -- true' "$DTSS_BUILD/dtss"
	same "$(dtss ls --columns queue | xargs)" "web web etl web"
}

a_rotation_keeps_the_rights_and_overlaps() {
	token ci submitter --queue etl --run-as www --expires 90d
	worker w
	ok as ci submit --cwd "$PWD" -- sh -c 'echo $DTSS_TOKEN >t && mv t attempt; until [ -e stop ]; do sleep 0.02; done'
	eventually test -e attempt
	dtss token rotate ci >second 2>err || fail "$(cat err)"
	has err 'the old token works until 20'
	crash
	serve
	same "$(dtss token ls | grep ^ci | cut -f 2-5 | xargs)" "submitter active etl www"
	dtss token ls | grep -q '^ci.*	20[0-9-]*T' || fail "the new token does not expire"
	for file in ci second attempt; do ok as $file show 1; done
	refused 1 '^dtss: --overlap: expected 0, because' dtss token rotate ci --overlap 1h
	refused 2 'overlap' dtss token rotate ci --overlap 31d
	refused 1 'permission denied' as second token rotate ci
	refused 1 'no token with that name' dtss token rotate nobody
	dtss token rotate ci --overlap 0 >third
	for file in ci second; do refused 1 'wrong, expired or revoked' as $file ls; done
	for file in third attempt; do ok as $file show 1; done
	has dtssd.log 'the token "ci" was rotated'
	dtss token rotate ci >fourth 2>err
	ok dtss token revoke ci
	for file in third fourth; do refused 1 'wrong, expired or revoked' as $file ls; done
	refused 1 'neither revoked nor an invitation' dtss token rotate ci
	same "$(dtss audit --action token.rotate | wc -l)" 3
	touch stop
	ok dtss wait 1
}

# follow FILE: keeps an event stream open with that token, and creates FILE.ended when it ends.
follow() {
	curl -siN -H "Authorization: Bearer $(cat "$1")" "$url/api/v2/tasks/1/log?follow=1" >"$1.out"
	touch "$1.ended"
}

an_overlap_ends_also_for_open_requests() {
	token ci submitter
	worker w
	ok as ci submit --cwd "$PWD" -- sh -c 'echo $DTSS_TOKEN >t && mv t attempt; echo began; until [ -e stop ]; do sleep 0.02; done'
	eventually test -e attempt
	background follow ci
	background follow attempt
	eventually grep -q began ci.out
	eventually grep -q began attempt.out
	dtss token rotate ci --overlap 1500ms >new 2>err
	eventually test -e ci.ended
	refused 1 'wrong, expired or revoked' as ci ls
	ok as new ls
	[ ! -e attempt.ended ] || fail "the rotation has ended the request of an attempt"
	touch stop
	ok dtss wait 1
}

a_trigger_without_a_watcher_is_reported() {
	token alice submitter --queue etl
	worker w-etl --queue etl
	worker w-web --queue web
	for trigger in "--on-file=$PWD/*.txt" --cron=@reboot; do
		ok as alice schedule add f "$trigger" -- true
		has out 'warning: .* run dtss schedule edit f --on w-etl$'
		refused 1 'warning: schedule f will not be triggered' as alice why f
		ok as alice schedule edit f --on w-web
		has out 'no known agent named "w-web" serves its queue'
		ok as alice schedule edit f --on w-etl
		same "$(cat out)" f
		ok dtss schedule rm f
	done
	echo '@reboot true' >jobs.cron
	ok as alice schedule import jobs.cron
	has out 'warning: schedule .* will not be triggered'
}

on_each_selects_the_workers_of_the_queue() {
	token olga operator && token alice submitter --queue etl
	worker w-etl --queue etl
	worker w-web --queue web
	same "$(as olga submit --queue etl --on-each all -- true) $(as alice submit --on-each all -- true)" "1 2"
	ok dtss wait 1 2
	refused 1 'no online worker has the tag "all" and serves the queue "default"' as olga submit --on-each all -- true
}

the_audit_trail_names_fields_and_slots() {
	ok dtss schedule add nightly --cron '0 3 1 1 *' --tz UTC -- true
	ok dtss schedule edit nightly --cron '0 4 1 1 *'
	ok dtss schedule edit nightly --env PASSWORD=hunter2 --timeout 1h -- false
	ok dtss schedule backfill nightly --from 2020-01-01T00:00:00Z --to 2020-02-01T00:00:00Z
	same "$(dtss audit --object nightly | cut -f 6 | tr '\n' ';')" "-;cron;argv, env, timeout_ms;slot 2020-01-01T04:00:00Z;"
	printf 'true\ntrue\ntrue\n' | dtss submit --lines - >out
	ok dtss cancel --all
	same "$(dtss audit --object 3 | cut -f 4,5 | xargs)" "task.submit 2-4 task.cancel 1-4"
	same "$(dtss audit --object 5; dtss audit --object 3x; dtss audit --action sched)" ""
	same "$(dtss audit --action schedule | wc -l) $(dtss audit --action task.cancel --object 1 | wc -l)" "4 1"
}

# restore_keeps_tokens BACKUP
restore_keeps_tokens() {
	crash
	unset DTSS_URL
	ok dtss store restore --path jobs.db "$1"
	lacks out warning
	serve
	export DTSS_URL="$url"
	for name in bob ci w; do
		refused 1 'rejected the token' as "$name" ls
	done
	for name in ci.new kept late; do
		ok as "$name" ls
	done
}

a_restore_keeps_revocations_and_rotations() {
	ok dtss store backup --path jobs.db open.db
	token bob admin && token ci submitter && token kept reader && token w worker && token gone admin
	ok dtss token revoke gone
	ok dtss store backup --path jobs.db backup.db
	ok dtss token revoke bob w
	dtss token rotate ci --overlap 0 >ci.new
	token late reader
	ok dtss store backup --path jobs.db newer.db
	restore_keeps_tokens backup.db
	restore_keeps_tokens open.db
	unset DTSS_URL
	ok dtss store restore --path new.db backup.db
	has out '^dtss: warning: .*are valid again.*valid until they expire: bob, ci, kept, w$'
	ok dtss store restore --path new.db newer.db
	has out 'valid until they expire: ci, kept, late$'
	cp backup.db in-place.db
	ok dtss store restore --path in-place.db in-place.db
	has out '^dtss: warning: .*are valid again.*valid until they expire: bob, ci, kept, w$'
}

rejections_are_plain_sentences() {
	token olga operator && token alice submitter && token bob submitter && token brief reader --expires 300ms
	refused 1 '^dtss: permission denied: you need the role admin to manage tokens, but "olga" has the role operator$' \
		as olga token create x --role reader
	ok as alice schedule add nightly --cron @yearly -- true
	refused 1 '^dtss: permission denied: only its owner may move' as olga schedule edit nightly --queue x
	refused 1 'dtss schedule edit nightly' as alice schedule add nightly --cron @yearly -- true
	refused 1 'belongs to a schedule of another owner' as bob schedule add nightly --cron @yearly -- true
	lacks out 'schedule edit'
	eventually sh -c 'dtss token ls | grep expired'
	refused 1 'rejected the token; it is wrong, expired or revoked' as brief ls
	has dtssd.log 'the token "brief" has expired'
}

an_admins_task_is_a_submitter() {
	token boss admin && token ann submitter
	worker w
	ok as boss run -- sh -c 'dtss run -- true && dtss ls && dtss schedule ls && dtss signal go'
	ok as boss run -- sh -c 'dtss group ls && dtss runs && dtss limit ls && dtss events --task 1 && dtss wait 1 2'
	ok as ann submit --hold --group hers --concurrency db=1 -- true
	ok as ann submit --await go -- true
	echo 'tasks: {a: {run: "true"}}' >flow.yaml
	ok as ann schedule add hers --on-signal start -f flow.yaml
	ok as ann schedule fire hers
	ok dtss wait 6
	for command in 'queue pause default' 'cancel --all' ls 'schedule ls' 'signal go' 'signal start' usage \
		'group ls' runs 'limit ls' events; do
		refused 1 'permission denied: .*--owner-rights' as boss run -- sh -c "dtss $command"
	done
	same "$(as ann ls --columns state | xargs)" "held blocked succeeded"
	ok as boss run -- sh -c 'dtss ls --mine && dtss cancel --mine --state held'
	ok as boss run --owner-rights --notify-run "$DTSS_BUILD/dtss cancel 5" -- dtss cancel 4
	eventually sh -c 'dtss show 5 | grep "^state *cancelled"'
	same "$(as ann ls --columns state | xargs)" "cancelled cancelled succeeded"
}

a_task_cannot_borrow_its_owners_rights() {
	token boss admin
	worker w
	ok as boss run --owner-rights -- true
	ok as boss schedule add strong --on-signal go --owner-rights -- true
	for command in 'submit --owner-rights -- true' 'retry 1' 'schedule fire strong' 'signal go' \
		'schedule edit strong -- false' 'schedule rm strong'; do
		refused 1 'permission denied: .*--owner-rights' as boss run -- sh -c "dtss $command"
	done
	same "$(dtss ls --json | grep -o '"owner_rights"' | wc -l | xargs)" 1
	id=$(as boss submit --hold --owner-rights -- sh)
	ok as boss run -- sh -c "curl -s -H \"Authorization: Bearer \$DTSS_TOKEN\" -H 'Content-Type: application/octet-stream' \
		--data-binary date \"\$DTSS_URL/api/v2/tasks/$id/input?offset=0\" | grep -q 'write the input.*--owner-rights'"
	token ann submitter
	ok as ann schedule add gift --cron @yearly --owner-rights -- true
	refused 1 'a submitter has given this schedule owner_rights' as boss schedule edit gift --owner boss
}

# Restarts the scheduler on the store as a release would have left it that did not limit the rights of tasks.
restart_without_limits() {
	crash
	ok python3 -c 'import sqlite3, sys; sqlite3.connect("jobs.db").executescript(sys.argv[1])' \
		"DELETE FROM named WHERE CAST(name AS TEXT) GLOB 'capped[-/]*'"
	serve
	export DTSS_URL="$url"
}

an_older_schedule_keeps_its_rights() {
	token boss admin
	ok as boss schedule add old --cron @yearly --notify-run "$DTSS_BUILD/dtss queue pause b" -- "$DTSS_BUILD/dtss" queue pause a
	restart_without_limits
	worker w
	ok as boss schedule edit old --cron @monthly
	ok as boss schedule add new --cron @yearly -- "$DTSS_BUILD/dtss" queue pause c
	ok as boss schedule fire old
	ok dtss wait 1
	ok dtss wait 2
	ok as boss schedule fire new
	! dtss wait 3 || fail "the new schedule has its owner's rights"
	for command in 'schedule edit old -- false' 'retry 1' 'retry 2'; do
		refused 1 'permission denied: .*--owner-rights' as boss run -- sh -c "dtss $command"
	done
	! dtss ls --json | grep owner_rights || fail "the last release could not read these tasks"
}

an_older_task_keeps_its_rights() {
	token boss admin
	ok as boss submit --notify-run "$DTSS_BUILD/dtss queue pause b" -- dtss queue pause a
	restart_without_limits
	ok as boss submit -- dtss queue pause c
	crash
	serve
	export DTSS_URL="$url"
	worker w
	ok dtss wait 1
	ok dtss wait 3
	! dtss wait 2 || fail "the new task has its owner's rights"
}

a_restart_gives_no_task_its_owners_rights() {
	token boss admin
	ok as boss submit -- dtss queue pause a
	crash
	serve
	export DTSS_URL="$url"
	worker w
	refused 1 'permission denied: .*--owner-rights' dtss wait 1
}

deploy_as_analytics() {
	token analytics submitter --queue etl
	printf 'name: flow\nschedule: {cron: "@yearly"}\nenv: {MODE: full}\ntasks:\n  a:\n    run: "%s ls --mine"\n' "$DTSS_BUILD/dtss" >flow.yaml
	ok as analytics apply --project p flow.yaml
}

teammates_share_an_owner() {
	deploy_as_analytics
	token ann submitter --owner analytics && token bob submitter --owner analytics && token eve submitter
	worker w
	same "$(dtss token ls | grep ^ann | cut -f 2-4,7 | xargs)" "submitter active etl analytics"
	refused 1 'no schedule flow' as eve schedule fire flow
	ok as ann schedule fire flow
	ok as bob wait flow
	ok as bob rerun --wait flow@1
	sed 's/name: flow/name: next/' flow.yaml >next.yaml
	ok as ann apply --project p flow.yaml next.yaml
	ok as bob submit --hold -- true
	same "$(as ann ls --mine --columns owner,queue | sort -u | xargs);$(owners)" "analytics etl;flow analytics next analytics"
	same "$(dtss audit --actor ann | cut -f 4 | xargs);$(dtss audit --actor bob | cut -f 4 | xargs)" "schedule.fire schedule.create;run.rerun task.submit"
	same "$(dtss audit --object ann | cut -f 6)" "role submitter; owner analytics"
	refused 1 '"ann" may not use the queue "web"; its token allows only etl' as ann submit --queue web -- true
	refused 1 '"ann" acts for another owner' dtss schedule edit flow --owner ann
	ok dtss store backup --path jobs.db backup.db
	ok dtss token revoke ann
	same "$(cat out)" ""
	refused 1 'wrong, expired or revoked' as ann ls
	ok as bob schedule fire next
	ok as bob wait next
	crash
	unset DTSS_URL
	ok dtss store restore --path jobs.db backup.db
	serve
	export DTSS_URL="$url"
	refused 1 'wrong, expired or revoked' as ann ls
	ok as bob ls
}

a_reader_of_the_owner_does_a_dry_run() {
	deploy_as_analytics
	token review reader --owner analytics && token dash reader && token eve submitter
	ok as eve schedule add foreign --cron @yearly --queue etl -- true
	ok as analytics schedule add single --cron @yearly --env PASSWORD=hunter2 -- true
	ok as analytics submit --env PASSWORD=hunter2 -- true
	ok as eve submit --queue etl -- true
	same "$(as review ls --columns id);$(owners --token-file review)" "1;flow analytics single analytics"
	{ as review show 1 --json && as review schedule ls --json; } >seen
	has seen PASSWORD
	lacks seen hunter2
	ok as review apply --dry-run --project p flow.yaml
	has out '^unchanged	flow'
	sed 's/name: flow/name: next/' flow.yaml >next.yaml
	sed 's/full/quick/' flow.yaml >changed.yaml
	for files in changed.yaml "next.yaml --prune"; do
		# shellcheck disable=SC2086
		same "$(as review apply --dry-run --project p $files 2>&1)" "$(as analytics apply --dry-run --project p $files 2>&1)"
	done
	refused 1 '"review" has the role reader' as review apply --project p changed.yaml
	refused 1 '"dash" has the role reader' as dash apply --dry-run --project p flow.yaml
	ok as analytics apply --dry-run --project p flow.yaml
	has out '^unchanged	flow'
	token wide reader --owner eve
	same "$(curl -s -o out -w '%{http_code}' -H "Authorization: Bearer $(cat wide)" "$url/metrics")" 403
}

an_owner_limits_its_tokens() {
	token team submitter --queue etl --queue web --user www && token olga operator && token old submitter
	token ann submitter --owner team
	ok dtss token revoke old
	for owner in nobody olga old ann; do
		refused 1 '--owner: expected the name of an active submitter token' dtss token create x --role reader --owner $owner
	done
	refused 1 'submitter or reader' dtss token create x --role operator --owner team
	refused 1 'only queues that the owner may use' dtss token create x --role submitter --owner team --queue db
	refused 1 'the users of its owner' dtss token create x --role submitter --owner team --run-as root
	refused 1 'an earlier token had it' dtss token create old --role submitter --owner team
	refused 1 'you need the role admin' as team token create x --role reader --owner team
	ok as ann submit --queue web -- true
	ok as ann show 1 --json
	has out '"user": *"www"'
	ok dtss token rotate team --overlap 0
	ok as ann ls
	ok dtss token revoke team
	has out 'the token ann acts for team, and is suspended'
	refused 1 'wrong, expired or revoked' as ann ls
	has dtssd.log 'the token "ann" is suspended'
	token team submitter --queue etl
	has err 'the token ann acts for team, and is active'
	refused 1 '"ann" may not use the queue "web"' as ann submit --queue web -- true
	refused 1 '"ann" may not run tasks as the user "www"' as ann submit --user www -- true
	background follow_events ann
	eventually grep -q '200 OK' ann.out
	ok dtss token revoke team
	eventually test -e ann.ended
}

follow_events() {
	curl -siN -H "Authorization: Bearer $(cat "$1")" -H 'Accept: text/event-stream' "$url/api/v2/events" >"$1.out"
	touch "$1.ended"
}

"$@"
