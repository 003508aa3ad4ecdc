#!/bin/sh
# SPDX-License-Identifier: MIT
# install_agent.sh VERSION: within a booted Debian, tests dtss-agent --install. It prints what is wrong.
# shellcheck disable=SC2016 # Quoted dollar signs are for other shells, or are test data.
set -u
version=$1 bad=0
work=/var/lib/dtss-agent drop_in=/etc/systemd/system/dtss-agent.service.d/50-install.conf
wrong() { echo "install_agent: $*"; bad=$((bad + 1)); }
expect() { [ "$2" = "$3" ] || wrong "$1: expected '$2', got '$3'"; }
eventually() { # COMMAND...: waits until it succeeds
	tries=600
	until "$@" >/dev/null 2>&1; do
		tries=$((tries - 1))
		[ $tries -gt 0 ] || { wrong "not within 60 seconds: $*"; return 1; }
		sleep 0.1
	done
}
installs() { dtss-agent --install "$@" >/log 2>&1 || { cat /log; wrong "--install fails in $step"; }; }
refuses() { # MESSAGE OPTION...
	message=$1; shift
	if dtss-agent --install "$@" >/log 2>&1 || ! grep -qF -- "$message" /log; then
		cat /log
		wrong "$step: expected a failure with '$message'"
	fi
}
agent_pid() { systemctl show --property MainPID --value dtss-agent; }
agent_user() { stat -c %U "/proc/$(agent_pid)"; }
agent_has() { tr '\0' '\n' <"/proc/$(agent_pid)/cmdline" | grep -qxF -- "$1" || wrong "$step: the service lacks $1"; }
is() { dtss show "$1" | grep -qw "$2"; }

# Two clusters run as ordinary users, so that the tests do not depend on the scheduler's service.
as() { user=$1; shift; runuser -u "$user" -- env -C "/home/$user" "$@"; }
dtss() { as ours timeout 60 dtss "$@"; }
start_cluster() { as "$1" dtss cluster init --host localhost --port "$2" --start >/log 2>&1 || { cat /log; exit 1; }; }
invite() { as "$1" dtss cluster invite "$2" 2>/dev/null | cut -d \' -f 2; }
task_user() { dtss run --no-env "$@" -- id -un; }

missing_parts() {
	as ours dtss-agent --join "$line" --install 2>&1 | grep -q 'needs root' || wrong 'no advice without root'
	mv /usr/lib/systemd/system/dtss-agent.service /root
	refuses 'from the Debian package' --join "$line"
	mv /root/dtss-agent.service /usr/lib/systemd/system
	unshare --mount sh -c 'mount -t tmpfs tmpfs /run/systemd && dtss-agent --join "$0" --install' "$line" 2>&1 |
		grep -q 'needs systemd' || wrong 'no advice without systemd'
	refuses 'needs --join'
}

# The next step uses the same invitation, which shows that none of these has spent it.
bad_options() {
	mkdir -m 755 /srv/secrets
	install -d -o ours /srv/foreign
	refuses 'no such user' --join "$line" --user no-such-user
	refuses 'can enter the secrets directory' --join "$line" --secrets-dir /srv/secrets
	refuses 'No such file' --join "$line" --log-file /srv/missing/agent.log
	cd /root && refuses 'no permission to enter /root' --join "$line" --work-dir work
	cd / && refuses 'must belong to' --join "$line" --work-dir /srv/foreign
	grep -qw memory /sys/fs/cgroup/cgroup.controllers || refuses 'controller' --join "$line" --enforce
	sed -i 's/^OPTIONS=.*/OPTIONS="--tags blue"/' /etc/default/dtss-agent
	refuses 'OPTIONS in /etc/default/dtss-agent' --join "$line"
	sed -i 's/^OPTIONS=.*/OPTIONS=""/' /etc/default/dtss-agent
	mkdir "${drop_in%/*}" && printf '[Service]\nUser=dtss-agent\n' >"${drop_in%/*}/override.conf"
	refuses 'sets User=dtss-agent' --join "$line"
	rm -r "${drop_in%/*}"
	expect 'files after the refusals' '' "$(ls -d $work /root/work $drop_in /etc/dtss/agent.env 2>/dev/null)"
	expect 'the unit after the refusals' disabled "$(systemctl is-enabled dtss-agent)"
}

first_installation() {
	installs --join "$line" --slots 2 --tags blue
	dtss workers | grep -q '^w1 *online\|^w1.online' || wrong 'the worker is not online when --install returns'
	expect 'the unit' enabled "$(systemctl is-enabled dtss-agent)"
	expect 'the users of service and task' 'root dtss-task' "$(agent_user) $(task_user --tag blue)"
	expect 'the private files' 'root 600 root 600' "$(stat -c '%U %a' /etc/dtss/agent.env $work/join.json | xargs)"
	! grep -qF "${line#*#}" /etc/dtss/agent.env $drop_in || wrong 'the invitation is kept in the options'
}

repeated_runs() {
	pid=$(agent_pid)
	task=$(dtss submit --no-env -- sh -c 'until [ -e /tmp/go ]; do sleep 0.1; done')
	eventually is "$task" running
	installs --join "$line" --slots 2 --tags blue
	installs --tags=blue --slots=2
	installs
	refuses 'no such user' --join "$line" --user no-such-user
	refuses 'another cluster' --join "$(invite theirs w2)"
	refuses 'another cluster' --join "$(invite theirs w3)" --name w3
	expect 'the process after runs that change nothing' "$pid" "$(agent_pid)"
	touch /tmp/go
	dtss wait "$task" || wrong 'the task does not succeed'
	expect 'attempts over those runs' 1 "$(dtss show --json "$task" | sed 's/.*"attempt":\([0-9]*\).*/\1/')"
}

changed_user() {
	installs --join "$line" --user nobody --grace 100
	expect 'the users with --user' 'root nobody root' "$(agent_user) $(task_user) $(stat -c %U $work/join.json)"
	expect 'the time to stop' 4min "$(systemctl show --property TimeoutStopUSec --value dtss-agent)"
	grep -q 'restarting the service' /log || wrong 'the restart is not announced'
	systemctl reload dtss-agent
	expect 'a task after a reload' ok "$(dtss run --no-env -- sh -c 'echo >"$DTSS_RESULT" 1 && echo ok')"
	installs --users ours
	installs --slots 4
	agent_has --slots=4
	expect 'the users of earlier runs' 'nobody ours' "$(task_user --tag blue) $(task_user --user ours)"
	installs --defaults
	expect 'the users after --defaults' 'root dtss-task' "$(agent_user) $(task_user)"
	! grep -q -e --slots -e --users /etc/dtss/agent.env || wrong '--defaults keeps options'
}

revoked_token() {
	dtss token revoke w1 >/dev/null
	refuses 'rejected the token' --slots 1
	installs --join "$(invite ours w1)" --slots 1
	pid=$(agent_pid)
	dtss token revoke w1 >/dev/null
	installs --join "$(invite ours w1)" --slots 1
	[ "$pid" != "$(agent_pid)" ] || wrong 'the service keeps the revoked token'
	expect 'a task with the new token' dtss-task "$(task_user)"
}

# A boot starts the unit in the same way.
start_without_scheduler() {
	systemctl stop dtss-agent
	scheduler=$(pgrep -u ours -x dtssd)
	kill "$scheduler"
	eventually test ! -e "/proc/$scheduler"
	since=$(journalctl --quiet --lines 0 --show-cursor | sed 's/^-- cursor: //')
	systemctl start dtss-agent
	eventually sh -c "journalctl --unit dtss-agent --after-cursor '$since' | grep -q 'cannot reach the scheduler'"
	start_cluster ours 8443
	expect 'a task once the scheduler is back' dtss-task "$(task_user)"
}

unusual_values() {
	odd='a b"c'\''d%n$HOME${HOME}\n`;#é'
	mkdir "/srv/$odd"
	cd "/srv/$odd" || exit 1
	echo ours >users
	installs --join "$(invite ours w4)" --work-dir work --user nobody --users-file users --tags "$odd" --resource licence=2
	cd /
	installs --slots 3 # It must read those values back unchanged.
	agent_has "--work-dir=/srv/$odd/work"
	agent_has "--users-file=/srv/$odd/users"
	expect 'a task with that tag' nobody "$(task_user --tag "$odd" --resource licence=2)"
	systemd-analyze verify dtss-agent.service >/log 2>&1
	expect 'warnings of systemd' '' "$(cat /log)"
}

DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends install /debs/dtss_"$version"_*.deb \
	/debs/libdtss0_"$version"_*.deb >/log 2>&1 || { tail -n 20 /log; exit 1; }
useradd --create-home ours && useradd --create-home theirs
start_cluster ours 8443
start_cluster theirs 8444
line=$(invite ours w1)
for step in missing_parts bad_options first_installation repeated_runs changed_user revoked_token start_without_scheduler \
	unusual_values; do
	$step
done
[ $bad = 0 ]
