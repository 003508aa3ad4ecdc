#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# trial.sh BASE ARCHIVE: build the image on the root file system BASE, save it as ARCHIVE, and use it. Run it inside isolate.sh.
# shellcheck disable=SC2016 # The shells of tasks expand these variables.
set -euo pipefail
engine=${ENGINE_DIR:-$TMPDIR/engine} url=http://127.0.0.1:8080 checks=0
export DOCKER_HOST=unix://$engine/api.sock DOCKER_CONFIG=$TMPDIR/docker DOCKER_BUILDKIT=0
unset DTSS_TOKEN DTSS_PORT DTSS_WORKER_IMAGE

compose() { docker-compose --file pkgconfig/container/compose.yaml --env-file "$TMPDIR/env" "$@"; }
inside() { compose exec -T "$@"; }
dtss() { inside scheduler timeout 120 dtss "$@"; }
status() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' "$@"; }
fail() {
	compose logs --tail 10 || :
	echo "image: $*"
	exit 1
}
same() { # WHAT EXPECTED ACTUAL
	[ "$2" = "$3" ] || fail "$1: expected '$2', got '$3'"
	checks=$((checks + 1))
}
refused() { # WORD COMMAND...: the command fails, and its message contains the word.
	local output
	! output=$("${@:2}" 2>&1) || fail "${*:2}: expected a refusal"
	[[ $output = *"$1"* ]] || fail "${*:2}: expected '$1' in '$output'"
	checks=$((checks + 1))
}
eventually() {
	local deadline=$((SECONDS + 120))
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $deadline ] || fail "timed out: $*"
		sleep 0.5
	done
}
field() { dtss show --json "$1" | python3 -c "import json, sys; task = json.load(sys.stdin); print($2)"; }

ENGINE=docker bash tests/system/containers/engine.sh serve "$engine" >"$TMPDIR/engine.log" 2>&1 &
server=$!
trap 'compose down --volumes --timeout 0 >/dev/null 2>&1 || :; kill $server; wait $server' EXIT
: >"$TMPDIR/env"
eventually docker version
base=base:$(cksum <"$1.packages" | cut -d ' ' -f 1)
docker image inspect "$base" >/dev/null 2>&1 || tar -C "$1" -c . | docker import - "$base"

refused DTSS_TOKEN compose up --detach
token=$(head -c 32 /dev/urandom | base64)
echo "DTSS_TOKEN=$token" >"$TMPDIR/env"
compose build --build-arg BASE="$base"
docker save --output "$2" dtss
refused 'set DTSS_TOKEN' docker run --rm dtss
refused --token-file docker run --rm dtss --log-format json

# Access
compose up --detach --wait
same 'published address' 127.0.0.1:8080 "$(compose port scheduler 8080)"
same 'request without a token' 401 "$(status $url/api/v2/tasks)"
same 'request with the token' 200 "$(status -H "Authorization: Bearer $token" $url/api/v2/tasks)"
same 'users in the scheduler' 10000 "$(inside scheduler sh -c 'stat -c %u /proc/[0-9]* 2>/dev/null' | sort -u)"
same 'token in command lines' 0 "$(cat /proc/[0-9]*/cmdline 2>/dev/null | grep -acFf <(echo "$token"))"
same 'token in logs' 0 "$(compose logs | grep -cF "$token")"
same 'web UI' 200 "$(status $url/)"
for name in libjs-chart.js libjs-ansi-up node-dagre-layout 'GNU C Library'; do
	inside scheduler grep -q "$name" /usr/share/doc/dtss/copyright || fail "the image lacks the licence of $name"
done
inside scheduler grep -qx 'long_job_ms = 60000' /etc/dtss/package.conf || fail 'the image does not set long_job_ms'

# Tasks
for worker in worker1 worker2; do
	same "task on $worker" "task@$worker" "$(dtss run --on $worker -- sh -c 'touch ~/file && echo "$(whoami)@$(uname -n)"')"
done
same 'command of the guide' worker "$(dtss run --no-env -- uname -n | tr -d 12)"
visible=$(dtss run -- sh -c 'cat /proc/[0-9]*/environ /dev/shm/* 2>/dev/null | tr "\0" "\n"; echo end')
[[ $visible = *DTSS_TASK=*end && $visible != *"$token"* ]] || fail 'a task must see its own environment, but not the token'
same 'upload and artifact' HELLO "$(inside scheduler sh -c \
	'cd /tmp && echo hello >in && dtss run --upload in --artifact out -- sh -c "tr a-z A-Z <in >out" && cat out')"
orphan=$(inside scheduler sh -c 'sleep 0.1 & echo $!')
eventually inside scheduler test ! -e "/proc/$orphan"

# A stop, while a task without retries runs and ignores SIGTERM. Docker reports 137 if the grace period is exceeded.
finished=$(dtss submit --wait -- echo history)
waiting=$(dtss submit --hold -- echo waited)
running=$(dtss submit --on worker1 --retries 0 -- sh -c '[ "$DTSS_ATTEMPT" != 1 ] || { trap "" TERM; touch /tmp/started; sleep 600; }')
eventually inside worker1 test -e /tmp/started
began=$SECONDS
compose stop
took=$((SECONDS - began))
same 'exit statuses' '0 0 0' "$(compose ps --all --quiet | xargs docker inspect --format '{{.State.ExitCode}}' | xargs)"

# New containers on the old volumes, with workers from a derived image.
compose down
printf '%s\n' 'FROM dtss' 'USER root' 'RUN ln -s /bin/echo /usr/local/bin/own-program' | docker build --tag derived -
DTSS_WORKER_IMAGE=derived compose up --detach --wait
same 'output of a finished task' history "$(dtss logs "$finished")"
dtss release "$waiting"
dtss wait "$waiting" "$running" || fail 'the waiting and the interrupted task must succeed'
same 'attempts of the interrupted task' 2 "$(field "$running" 'len(task["attempts"])')"
same 'workers' 'worker1 worker2' "$(dtss workers | cut -f 1 | sort | xargs)"
same 'program of the derived image' own "$(dtss run -- own-program own)"
dtss token create ann --role submitter | inside scheduler sh -c 'umask 077; cat >/tmp/ann.token'
same 'task that submits a task' nested "$(dtss run --token-file /tmp/ann.token -- dtss run -- echo nested)"
dtss ls
echo "image: checks=$checks stop_seconds=$took violations=0"
