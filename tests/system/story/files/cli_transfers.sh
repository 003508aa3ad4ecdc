# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2016,SC2154,SC2317
# Usage: sh cli_transfers.sh FUNCTION. cli_transfers.c runs each function as a test.

# shellcheck source=/dev/null
. "$DTSS_SOURCE/tests/system/story/store/common.sh"
unset DTSS_PATH
export GIT_CEILING_DIRECTORIES="$PWD"

start() {
	serve
	export DTSS_URL="$url"
	agent "$url"
}

program() {
	printf '#!/bin/sh\n%s\n' "$2" >"$1" && chmod +x "$1"
}

workflow() {
	mkdir -p f/scripts
	program f/scripts/extract 'echo rows'
	program f/scripts/report 'echo "<p>$(cat "$1")"'
	printf '%s\n' 'uploads: [scripts/]' 'tasks:' \
		'  extract: {run: scripts/extract >rows.csv, artifacts: [rows.csv]}' \
		'  report:  {run: scripts/report rows.csv >report.html, after: extract, artifacts: [report.html]}' "$@" >f/w.yaml
}

paths() {
	dtss artifacts "$@" 2>/dev/null | cut -f4 | paste -sd ' '
}

fire() {
	ok dtss schedule fire "$1"
	ok dtss wait "$1"
}

stored() {
	find jobs.db.files -type f 2>/dev/null | grep -c '[0-9a-f]\{60\}'
}

relay() {
	rm -f struck address
	background python3 "$DTSS_SOURCE/tests/system/story/files/cli_relay.py" "$url" "$1" >address 2>/dev/null
	eventually test -s address
}

an_array_that_has_lost_an_index_gives_a_warning() {
	start
	ok dtss submit --array 0-2 --artifact part -- touch part
	ok dtss wait 1
	ok dtss artifacts 1 --to whole
	ok dtss rm 3
	refused 1 '1 of the 3 indices of array 1 were removed' dtss artifacts 1 --to rest
	same "$(echo rest/*/part)" 'rest/0/part rest/2/part'
}

a_group_that_has_lost_a_task_gives_a_warning() {
	start
	for _ in 1 2 3; do ok dtss submit --group g --artifact part -- touch part; done
	ok dtss submit --group g --array 0-1 -- true
	ok dtss wait --group g
	ok dtss artifacts g --to whole
	ok dtss logs g
	ok dtss rm 5
	refused 0 '1 of the 2 indices of array 4 were removed' dtss logs g
	ok dtss rm 2
	refused 1 '1 of the 4 tasks of group g were removed' dtss artifacts g --to rest
	same "$(echo rest/*/part)" 'rest/1/part rest/3/part'
	refused 0 '1 of the 4 tasks of group g were removed' dtss logs --group g
	ok dtss logs --group g --since 1h
}

bad_input_is_rejected_and_previews_need_no_scheduler() {
	workflow '  own: {run: x, uploads: w.yaml}' '  gate: {after_run: other}' 'finally: x'
	ok dtss submit --dry-run -f f/w.yaml
	same "$(sed -n 's/^  uploads: //p' out | xargs)" 'scripts/ scripts/ scripts/ w.yaml scripts/'
	same "$(grep -c directory: out)" 1
	refused 1 'stdin: extract: uploads: no file matches "scripts/"' dtss submit --dry-run -f - <f/w.yaml
	refused 1 'w.yaml:3: a rehearsal cannot transfer files' dtss rehearse -f f/w.yaml
	complete='. "$DTSS_SOURCE/examples/dtss/completion.bash"; COMP_WORDS=(dtss "$@") COMP_CWORD=$#; _dtss; echo "${COMPREPLY[@]}"'
	same "$(bash -c "$complete" - artifacts --to f/) $(bash -c "$complete" - run --upload f/w)" 'f/scripts f/w.yaml'
	rm -r f/scripts
	ok dtss graph f/w.yaml
	refused 1 'relative to the workflow file' dtss submit --dry-run -f f/w.yaml
	for bad in 'run: x, cwd: /, uploads: f' 'after_run: a, uploads: f' 'run: x, artifacts: ../x' 'run: x, uploads: {a: b}'; do
		echo "tasks: {t: {$bad}}" >bad.yaml
		refused 1 'bad.yaml:1: ' dtss submit --dry-run -f bad.yaml
	done
	echo '{"argv": ["x"], "uploads": ["f"]}' >bad.json
	refused 1 'uploads: expected' dtss submit --dry-run -f bad.json
	start
	for bad in ../f "$PWD/f" '' missing; do
		refused 125 '--upload' dtss run --upload "$bad" -- true
	done
	refused 125 '--artifact' dtss run --artifact ../x -- true
	refused 125 '--cwd cannot be combined' dtss run --cwd / --artifact x -- true
	refused 125 '--force applies only' dtss run --force -- true
	refused 2 'in the file' dtss submit --upload f -f f/w.yaml
	refused 2 'in the workflow file' dtss schedule add --every 1h --upload f -f f/w.yaml
	refused 2 '--upload' dtss outbox --upload f x.db
	refused 1 'not a task ID, a run' dtss artifacts unknown
	refused 2 'add --to' dtss artifacts 1 --force
	refused 2 '--to' dtss artifacts 1 --to ''
	refused 2 '--older-than' dtss store gc --older-than soon
	same "$(dtss ls)" ''
}

run_copies_artifacts_back_and_keeps_different_files() {
	start
	mkdir -p p/data && echo 1 >p/data/in
	program p/job.sh 'mkdir out; cp data/in out/a.csv; touch stray'
	job() (cd p && dtss run "$@" --upload job.sh --upload data/ --artifact 'out/*.csv' -- ./job.sh)
	ok job
	same "$(cat p/out/a.csv; echo p/*)" "$(printf '1\np/data p/job.sh p/out')"
	ok job
	echo 2 >p/data/in
	refused 125 'dtss artifacts 3 --to . --force' job
	refused 1 'out/a.csv' dtss artifacts 3 --to p
	same "$(cat p/out/a.csv)" 1
	ok dtss artifacts 3 --to p --force
	same "$(cat p/out/a.csv)" 2
	echo 3 >p/data/in
	ok job --force --notify-on succeeded --notify-run 'touch notified'
	same "$(cat p/out/a.csv)" 3
	eventually test -e p/notified
	ok dtss show 1
	has out '^uploads  *[0-9a-f]\{64\}' && has out 'out/\*.csv' && has out 'dtss artifacts 1 --to'
	refused 7 'dtss artifacts [0-9]* --to DIR' dtss run --artifact core -- sh -c 'touch core; exit 7'
	refused 73 'nothing\*' dtss run --artifact 'nothing*' -- true
	ok test ! -e core -a ! -e p/stray
	id=$(dtss submit -- sh -c 'printf "a\nb\n" >"$DTSS_RESULT"')
	ok dtss run -n --after "items:$id" --artifact item -- sh -c 'echo $DTSS_ITEM >item'
	same "$(cat ./[0-9]/item | xargs)" 'a b'
}

runs_arrays_and_retries_have_their_own_files() {
	start
	workflow '  ../up: {run: touch x, artifacts: x}' \
		"  each: {run: 'cp $PWD/v i; test \$DTSS_ARRAY_INDEX != \$(cat i)', array: 1-2, artifacts: i}"
	echo 2 >v
	run=$(dtss submit --wait -f f/w.yaml 2>/dev/null)
	refused 1 'may be incomplete' dtss artifacts "$run" --to a/b
	same "$(cat a/b/report/report.html)" '<p>rows'
	echo 0 >v
	ok dtss retry --group "$run"
	ok dtss wait "$run"
	same "$(paths "$run")" 'extract/rows.csv report/report.html 3/x each/1/i each/2/i'
	ok dtss artifacts "$run" --to c
	same "$(cat c/each/1/i c/each/2/i | xargs) $(paths '4[2]')" '2 0 i'
	refused 1 '--attempt applies to one task' dtss artifacts 4 --attempt 1
	refused 1 '--attempt applies to one task' dtss artifacts "$run" --attempt 1
	ok dtss artifacts "$run" --json
	has out '"path":"i".*"directory":"each/2"'
	ok dtss retry '4[2]'
	ok dtss wait "$run"
	same "$(paths "$run" | sed 's/.*x //')" 'each/1/i each/2/i'

	printf '%s\n' 'set: {n: 2}' 'tasks:' '  l: seq $n >$DTSS_RESULT' '  e: {run: touch i, for_each: l, artifacts: i}' >e.yaml
	run=$(dtss submit --wait -f e.yaml)
	ok dtss rerun "$run" --set n=1 --wait
	same "$(paths "$run")" e/0/i

	printf '%s\n' '{"argv": ["sh", "-c", "touch \"a\u001b\n$DTSS_ATTEMPT\"; false"], "artifacts": ["a*"],' \
		'"retry": {"attempts_max": 2, "backoff_ms_min": 1}}' >t.json
	id=$(dtss submit --wait -f t.json 2>/dev/null)
	same "$(paths "$id" --attempt 1) $(paths "$id")" 'a\x1b\x0a1 a\x1b\x0a2'
	refused 0 "retried as task $(dtss retry "$id")" dtss artifacts "$id"
	refused 1 'has no artifacts' dtss artifacts "$(add plain)" --to d
	echo 'test -e v -a ! -e f' >lines
	ok dtss submit --wait --upload v --lines lines
	ok dtss submit --wait --upload v --upload lines --array 1-2 -- sh lines
}

schedules_keep_their_uploads_until_they_are_edited() {
	start
	echo 1 >v
	ok dtss schedule add s --on-signal s --upload v -- cat v
	echo 2 >v
	ok dtss schedule edit s --retries 1 -- cat ./v
	fire s
	same "$(dtss logs s)" 1
	ok dtss schedule edit s --upload v --artifact v
	fire s
	same "$(dtss logs s) $(paths s) $(dtss schedule show s --json | grep -c '"here')" '2 v 0'
	ok dtss schedule edit s --upload '' --artifact ''
	same "$(dtss schedule show s --json | grep -c 'uploads\|artifacts')" 0

	mkdir f && echo 3 >f/v
	echo 'tasks: {b: {run: cat v, after: a}, a: {run: "true", uploads: v, artifacts: v}, c: cat v}' >f/w.yaml
	ok dtss schedule add w --on-signal w -f f/w.yaml
	echo 4 >f/v
	ok sh -c 'cd f && dtss schedule edit w -f w.yaml'
	fire w
	same "$(dtss logs --name b) $(dtss logs --name c)" '4 2'
}

apply_deploys_changed_files_only() {
	serve
	export DTSS_URL="$url"
	(umask 077 && dtss token create one --role worker >one.token 2>/dev/null)
	background dtss-agent --server "$url" --name one --slots 4 --token-file one.token --allow-root 2>>agent.log
	workflow 'schedule: {on_signal: s}'
	printf '%s\n' 'schedule: {on_signal: s}' 'tasks: {a: {run: x, artifacts: x}, b: {run: ./x, after: a}}' >f/x.yaml
	echo 'tasks: {a: {run: ./x, artifacts: x}}
schedule: {on_signal: s}' >empty.yaml
	refused 1 'empty temporary directory' dtss apply empty.yaml
	ok sh -c 'cd f && git init && git add . && git -c user.name=a -c user.email=a@example.org commit -m a'
	ci=$(dtss token create ci --role submitter 2>/dev/null) && boss=$(dtss token create boss --role admin 2>/dev/null)
	apply() { DTSS_TOKEN=$1 dtss apply --project p --prune "$2" ${3:+"$3"}; }
	refused 0 '^added.w' apply "$ci" f --dry-run
	same "$(stored)" 0
	refused 0 'tasks run in fresh directories' apply "$ci" f
	same "$(dtss schedule ls --json | grep -c '"here\|"cwd')" 0
	cp -r f g
	refused 0 '^unchanged.w' apply "$boss" g
	program g/scripts/extract 'echo new'
	refused 0 'task extract: uploads: changed' apply "$boss" g
	refused 0 '^unchanged.w' apply "$ci" g
	refused 0 '^commit.*-dirty' dtss schedule show w
	rm -r g/scripts
	refused 1 'nothing was changed' apply "$ci" g
	fire w
	ok dtss artifacts w --to got
	same "$(cat got/report/report.html)" '<p>new'
	refused 0 '^removed.w' apply "$ci" f/x.yaml
}

store_commands_say_what_happens_to_files() {
	start
	echo 1 >v
	ok dtss run --upload v -- true
	ok dtss rm 1
	refused 0 '^removed 0 bytes' dtss store gc
	eventually sh -c 'dtss store gc --older-than 0 | grep "^removed [1-9]"'
	refused 0 '"removed_bytes"' dtss store gc --json
	crash
	unset DTSS_URL
	refused 0 'not backed up.*jobs.db.files' dtss store backup --path jobs.db b.db
	refused 0 'artifacts were not checked' dtss store check b.db
	refused 0 'not restored.*r.db.files' dtss store restore --path r.db b.db
	refused 0 'not copied.*FILE.files' dtss store copy jobs.db c.db
}

a_transfer_survives_its_scheduler_and_cleans_up_after_a_signal() {
	start
	head -c 8400000 /dev/urandom >big
	relay exit
	refused 0 retrying dtss --url "$(cat address),$url" submit --wait --upload big --artifact big -- true
	ok test -e struck
	relay exit
	refused 0 retrying dtss --url "$(cat address),$url" artifacts 1 --to a
	ok cmp big a/big
	ok script -qec 'dtss artifacts 1 --to a' /dev/null
	has out '\] *[0-9]*%  downloading .* of 8.0 MiB'
	refused 1 'File too large' sh -c 'ulimit -f 100; dtss artifacts 1 --to b'
	relay stall
	for command in 'artifacts 1 --to .' 'run -n --after 1 --artifact big -- true'; do
		# shellcheck disable=SC2086
		background env -C b --default-signal=INT dtss --url "$(cat address)" $command 2>err
		eventually sh -c 'ls -A b | grep .'
		kill -INT $!
		wait $!
		same "$? $(ls -A b)" '130 '
	done
	has err 'dtss artifacts 2 --to'
}

"$@"
