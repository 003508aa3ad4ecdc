#!/bin/sh
# SPDX-License-Identifier: MIT
# trial.sh VERSION [BEFORE]: within a booted Debian, the life of the packages from their installation, or that of release
# BEFORE, to their purge. It prints what is wrong.
set -u
version=$1 before=${2:-} bad=0
wrong() { echo "trial: $*"; bad=$((bad + 1)); }
expect() { [ "$2" = "$3" ] || wrong "$1: expected '$2', got '$3'"; }
eventually() { # COMMAND...: waits until it succeeds
	tries=300
	until "$@" >/dev/null 2>&1; do
		tries=$((tries - 1))
		[ $tries -gt 0 ] || { wrong "not within 30 seconds: $*"; return 1; }
		sleep 0.1
	done
}
packages() { # VERB OPERAND...: There is no network from which to fetch recommended packages.
	DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends -o Dpkg::Options::=--force-confold "$@" >/log 2>&1 ||
		{ tail -n 20 /log; wrong "apt-get $* fails"; }
}
ready() { dtss stats >/dev/null 2>&1 && dtss workers | grep -qw online; }
is() { dtss show "$1" | grep -qw "$2"; }

# For oneself: nothing but the package, and nothing that serves before it is asked to.
alone() {
	expect 'services after the installation' 'inactive inactive' "$(echo $(systemctl is-active dtssd dtss-agent))"
	DOCKER_HOST=unix:///nonexistent dtss up >/dev/null || wrong 'dtss up fails'
	expect 'a first command' hello "$(dtss run -- echo hello)"
	dtss down >/dev/null || wrong 'dtss down fails'
	man dtss | grep -q 'submit, inspect and control tasks' || wrong 'man dtss shows nothing'
}

units() {
	systemd-analyze verify dtssd.service dtss-agent.service dtss-renew.timer dtss-renew.service >/log 2>&1 || wrong 'systemd-analyze verify fails'
	[ ! -s /log ] || { cat /log; wrong 'systemd-analyze verify has something to say'; }
	systemd-analyze security --threshold=30 dtssd.service >/log || { tail -n 1 /log; wrong 'dtssd is too exposed'; }
	expect 'the renewal timer' enabled "$(systemctl is-enabled dtss-renew.timer)"
}

# A user of the group, an operator's setting, a task that runs and one that waits, all from before the upgrade.
started() {
	sed -i 's/^OPTIONS=.*/OPTIONS="--tags blue"/' /etc/default/dtss-agent
	systemctl enable --now --quiet dtssd dtss-agent
	eventually ready || exit 1
	id alice >/dev/null 2>&1 || useradd --create-home --groups dtss alice
	runs=$(runuser -u alice -- dtss submit --key runs --tag blue -- sh -c 'echo before; until [ -e /tmp/go ]; do sleep 0.1; done; echo after')
	waits=$(dtss submit --after "$runs" -- echo waited)
	eventually is "$runs" running
}

agent_program() { readlink "/proc/$(systemctl show --property MainPID --value dtss-agent)/exe"; }
agent_is_new() { [ "$(agent_program)" = /usr/bin/dtss-agent ]; }

ended() {
	eventually ready || exit 1
	is "$runs" running || wrong 'the task does not run any more'
	touch /tmp/go
	dtss wait "$waits" || wrong 'the tasks do not succeed'
	expect 'output over the change' 'before after waited' "$(echo $(dtss logs "$runs") $(dtss logs "$waits"))"
	expect 'attempts over the change' 1 "$(dtss show --json "$runs" | sed 's/.*"attempt":\([0-9]*\).*/\1/')"
}

pinned() { grep -sv '^#' /etc/dtss/pinned.conf | paste -s -d ';'; }
pinned_values='listen = 127.0.0.1:8080;store = sqlite:/var/lib/dtssd/dtssd.db'

# Neither an installation nor an upgrade from the last release pins the store, so the configuration file overrides the unit.
pin() {
	expect 'the pinned settings' '' "$(pinned)"
	expect 'warnings about overridden settings so far' 0 "$(journalctl -u dtssd | grep -c 'is ignored')"
	echo 'store = sqlite:/var/lib/dtssd/other.db' >>/etc/dtss/package.conf
	runuser -u dtss -- dtssd --create-store --store sqlite:/var/lib/dtssd/other.db
	systemctl restart dtssd
	eventually dtss stats
	eventually logs "using the store sqlite:/var/lib/dtssd/other.db"
	expect 'warnings that name the pinned file' 0 "$(journalctl -u dtssd | grep -c 'store is ignored.*/etc/dtss/pinned.conf')"
	sed -i '/other\.db/d' /etc/dtss/package.conf
	packages install --reinstall /debs/dtss_"$version"_*.deb
	expect 'the pinned settings after a reinstallation' '' "$(pinned)"
}
logs() { journalctl _SYSTEMD_INVOCATION_ID="$(systemctl show --property InvocationID --value dtssd)" | grep -qF "$1"; }

packages install /debs/dtss_"${before:-$version}"_*.deb /debs/libdtss0_"${before:-$version}"_*.deb
[ -n "$before" ] || alone
started
packages install --reinstall /debs/dtss_"$version"_*.deb /debs/libdtss0_"$version"_*.deb
expect 'the program that serves' /usr/bin/dtssd "$(readlink "/proc/$(pidof dtssd)/exe")" # "(deleted)": still the old one
eventually agent_is_new || wrong 'the agent does not re-execute itself'
expect 'lines that set long_job_ms' 1 "$(grep -c '^long_job_ms = 60000$' /etc/dtss/package.conf)"
units
ended
pin

packages remove dtss
expect 'what runs after the removal' '' "$(pgrep -l dtss)"
packages install /debs/dtss_"$version"_*.deb
expect 'notes about the stopped services' 2 "$(grep -c 'is enabled but not running' /log)"
expect 'the pinned settings after a removal and an installation' '' "$(pinned)"
systemctl start dtssd dtss-agent
eventually ready || exit 1
expect 'what it was told before the removal' blue "$(dtss run --tag blue -- echo blue)"
expect 'what was there before the removal' 'before after' "$(echo $(dtss logs "$runs"))"
packages purge dtss libdtss0
[ -s /var/lib/dtssd/dtssd.db ] || wrong 'the purge has taken the store'
expect 'links after the purge' '' "$(find /etc/systemd -name 'dtss*')"
packages install /debs/dtss_"$version"_*.deb
expect 'long_job_ms for the store from before the purge' '' "$(grep '^long_job_ms' /etc/dtss/package.conf)"
expect 'the pinned settings for the store from before the purge' "$pinned_values" "$(pinned)"
systemctl start dtssd
eventually dtss stats
expect 'what was there before the purge' 'before after' "$(echo $(dtss logs "$runs"))"
packages purge dtss
expect 'the pinned settings after a purge' '' "$(pinned)"
[ $bad = 0 ]
