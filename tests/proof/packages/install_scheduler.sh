#!/bin/sh
# SPDX-License-Identifier: MIT
# install_scheduler.sh VERSION: within a booted Debian, dtss cluster init --install on machines that have a history. The guide's
# own steps, and PostgreSQL, are in the proof "runbook". It prints what is wrong.
set -u
version=$1 bad=0
conf=/etc/dtss/dtssd.conf package=/etc/dtss/package.conf pinned=/etc/dtss/pinned.conf
drop_in=/etc/systemd/system/dtssd.service.d/50-install.conf

wrong() { echo "install_scheduler: $case: $*"; bad=$((bad + 1)); }
expect() { [ "$2" = "$3" ] || wrong "$1: expected '$2', got '$3'"; }
printed() { grep -qF -e "$1" /out || { cat /out; wrong "the output lacks '$1'"; }; }
has_line() { expect "lines '$2' in $1" "${3:-1}" "$(grep -cxF -e "$2" "$1")"; }
eventually() { # COMMAND...
	tries=300
	until "$@" >/dev/null 2>&1; do
		tries=$((tries - 1))
		[ $tries -gt 0 ] || { wrong "not within 30 seconds: $*"; return 1; }
		sleep 0.1
	done
}
init() { dtss cluster init --host localhost "$@" >/out 2>&1; }
installs() { init --install "$@" || { cat /out; wrong "--install $* fails"; }; }
files() { find /etc/dtss /etc/default /etc/systemd/system -type f -exec md5sum {} + | sort; }
refuses() { # MESSAGE OPTION...: A refusal changes no file.
	message=$1 before=$(files); shift
	! init --install "$@" || wrong "--install $* succeeds"
	printed "$message"
	expect "files after the refusal of --install $*" "$before" "$(files)"
}
pid() { systemctl show --property MainPID --value dtssd; }
options() { sed -i "s|^OPTIONS=.*|OPTIONS=\"$1\"|" /etc/default/dtssd; }
# The package's own service, on loopback and without tokens, with one task.
use_service() {
	systemctl start dtssd
	eventually dtss --url http://127.0.0.1:8080 stats
	dtss --url http://127.0.0.1:8080 submit -- echo old >/dev/null || wrong 'the old service accepts no task'
}
has_old_task() { dtss show 1 | grep -q 'echo old' || wrong 'the old task is gone'; }

fresh() { # CASE: The machine is as after the package's installation.
	case=$1
	systemctl disable --now --quiet dtssd
	systemctl reset-failed
	rm -rf /etc/dtss/* /etc/systemd/system/dtssd.service* /var/lib/dtssd /var/lib/dtss /srv/*
	cp /package.conf $package
	options ''
	systemctl daemon-reload
}

case='the package'
DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends install /debs/dtss_"$version"_*.deb \
	/debs/libdtss0_"$version"_*.deb >/out 2>&1 || { cat /out; exit 1; }
cp $package /package.conf

fresh 'a first installation, twice'
(umask 077; PGPASSWORD=unrelated AWS_ACCESS_KEY_ID=unrelated init --install --files '/srv/a b%n/files')
printed 'dtssd.service is enabled, and leads at https://localhost:8443'
expect 'the unit' enabled "$(systemctl is-enabled dtssd)"
has_line $conf 'long_job_ms = 60000'
[ ! -e /etc/dtss/dtssd.env ] || wrong 'unrelated secrets were saved'
has_written() { [ -n "$(find '/srv/a b%n/files' -type f -user dtss)" ]; } # The scheduler marks the storage as its own.
eventually has_written
first=$(pid) written=$(files)
installs
installs --files '/srv/a b%n/files' --store sqlite:/var/lib/dtssd/dtssd.db
expect 'the process' "$first" "$(pid)"
expect 'the files' "$written" "$(files)"
refuses 'never changes it' --store postgres://dtss@localhost/dtss
refuses 'never changes it' --files /srv/other
for command in workers 'cluster invite'; do
	# shellcheck disable=SC2086 # A command may have two words.
	! runuser -u nobody -- dtss $command >/out 2>&1 || wrong "dtss $command works without root"
	printed 'with sudo'
done
systemctl stop dtssd
! dtss ls >/out 2>&1 || wrong 'a stopped service responds'
printed 'systemctl status dtssd'
! init --start || wrong '--start opens the store of the service'
printed 'run systemctl start dtssd instead'
sed -i '/^store/d' $conf
refuses 'no longer sets store'

fresh 'missing prerequisites'
! runuser -u nobody -- dtss cluster init --host localhost --install >/out 2>&1 || wrong 'it works without root'
printed 'needs root'
export XDG_CONFIG_HOME=/srv
refuses 'unset that variable'
unset XDG_CONFIG_HOME
mkdir /etc/systemd/system/dtssd.service.d
printf '[Service]\nExecStart=\nExecStart=/usr/bin/dtssd --store memory\n' >/etc/systemd/system/dtssd.service.d/override.conf
refuses "override.conf replaces the service's command line"
rm -r /etc/systemd/system/dtssd.service.d
systemctl mask --quiet dtssd
refuses 'replaces or masks it'
systemctl unmask --quiet dtssd
mv /usr/lib/systemd/system/dtssd.service /
refuses 'from the Debian package dtss'
mv /dtssd.service /usr/lib/systemd/system/

refuses_a_missing_store() { # FILE
	systemctl stop dtssd
	mkdir /unmounted && mv "$1"* /unmounted/
	systemctl start dtssd
	eventually sh -c 'systemctl show --property Result dtssd | grep -q exit-code'
	[ ! -e "$1" ] || wrong 'the service has created a new store'
	systemctl stop dtssd
	rm -r /unmounted
}

fresh "the package's service without its store"
use_service
refuses_a_missing_store /var/lib/dtssd/dtssd.db
installs --store sqlite:/srv/store/dtssd.db
case='an installed service without its store'
refuses_a_missing_store /srv/store/dtssd.db
! init --install || wrong 'a second --install succeeds'
[ ! -e /srv/store/dtssd.db ] || wrong 'a second --install has created a new store'

fresh 'system directories'
modes=$(stat -c '%U %a' /opt /srv)
refuses 'choose a subdirectory, such as /opt/dtss' --store sqlite:/opt/dtss.db
refuses '/srv/. is a system directory' --files /srv/.
expect 'their owners and modes' "$modes" "$(stat -c '%U %a' /opt /srv)"

fresh 'a service that does not start'
systemd-run --quiet --unit=blocker dtssd --listen 127.0.0.1:8443 --store memory
eventually dtss --url http://127.0.0.1:8443 stats
! init --install || wrong 'it succeeds although the port is in use'
printed 'dtssd.service has exited'
printed 'in use'
systemctl stop blocker
installs

fresh 'a service with a store and settings'
printf 'keep = forever\n# long_job_ms = 60000\nnotify_run = "echo # done"\n' >$package
printf 'store = sqlite:/var/lib/dtssd/dtssd.db\nlisten = 127.0.0.1:8080\n' >$pinned
use_service
refuses 'already has the store sqlite:/var/lib/dtssd/dtssd.db' --store postgres://dtss@localhost/dtss
refuses 'already keeps its files' --files /srv/files
options '--log-format json'
refuses 'has --log-format, which would override'
options ''
chmod 640 $package
refuses 'is private'
chmod 644 $package
installs
printed 'address changes from 127.0.0.1:8080 to 0.0.0.0:8443'
has_line $conf 'keep = forever'
has_line $conf 'notify_run = "echo # done"'
has_line $conf 'long_job_ms = 60000' 0
[ ! -e $pinned ] || wrong 'the pin remains, although the service no longer reads it'
has_old_task

fresh 'a dtssd.conf that the service has not read'
use_service
init
echo 'keep = forever' >>$conf
refuses 'sets keep, which would change'
echo 'keep = default' >>$package
refuses 'sets keep to another value'
sed -i '/^keep/d' $conf $package
installs
has_old_task

fresh 'a pin that overrides dtssd.conf'
use_service
init
echo 'store = postgres://dtss:hunter2@localhost/dtss' >>$conf
echo 'store = sqlite:/var/lib/dtssd/dtssd.db' >$pinned
options "--config $conf --listen 0.0.0.0:8443"
refuses 'never changes the store'
! grep -q hunter2 /out || wrong 'the refusal shows the password'
sed -i '/^store/d' $conf
installs
! grep -q 'address changes' /out || wrong 'it names a change of the address, which has stayed'
has_old_task

fresh "root's own scheduler"
init --start
dtss down >/dev/null
refuses 'would not see the tasks in /var/lib/dtss/dtssd.db'
installs --store sqlite:/var/lib/dtssd/dtssd.db

fresh 'a further scheduler'
(XDG_CONFIG_HOME=/srv init)
install -m 600 /srv/dtss/ca.pem /srv/dtss/ca.key /srv/dtss/admin.token /etc/dtss/
refuses 'give the store that they share'
refuses 'give the store that they share' --store sqlite:/srv/own/dtssd.db
refuses 'add join = URL' --store raft:/var/lib/dtssd/raft
init
printed 'gave /etc/dtss/admin.token to the user dtss'
printed 'made /etc/dtss/ca.pem readable'
expect 'the copied files' 'dtss 600 root 644 root 600' \
	"$(cd /etc/dtss && stat -c '%U %a' admin.token ca.pem ca.key | xargs)"
ln -sf /srv/dtss/admin.token /etc/dtss/admin.token
init
expect "the target of a link" root "$(stat -c %U /srv/dtss/admin.token)"

# No database runs here. The unknown option makes dtssd exit at once, where it would otherwise wait for the server.
fresh 'secrets'
# shellcheck disable=SC2016 # The password is plain text.
store='postgres:host=localhost unknown_option=1' password='a "b" $c \d `e` %n'\''#'
saved() { # NAME: Prints the variable as systemd passes it to a service.
	systemd-run --quiet --service-type oneshot --property EnvironmentFile=/etc/dtss/dtssd.env sh -c 'env >/saved'
	sed -n "s/^$1=//p" /saved
}
(PGPASSWORD=$password PGSSLMODE=verify-full AWS_ACCESS_KEY_ID=one AWS_SESSION_TOKEN=of-one AWS_REGION=here \
	init --install --store "$store" --files s3://bucket/prefix)
printed 'dtssd.service has exited'
expect 'the private file' 'root 600' "$(stat -c '%U %a' /etc/dtss/dtssd.env)"
(AWS_ACCESS_KEY_ID=two init --install)
expect 'the saved variables' "$password|two||here" \
	"$(saved PGPASSWORD)|$(saved AWS_ACCESS_KEY_ID)|$(saved AWS_SESSION_TOKEN)|$(saved AWS_REGION)"
expect 'another variable of libpq' verify-full "$(saved PGSSLMODE)"
! grep -qF '"b"' $conf $drop_in /out || wrong 'the password is not private'

[ $bad = 0 ]
