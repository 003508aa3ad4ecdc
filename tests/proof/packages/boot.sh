#!/bin/sh
# SPDX-License-Identifier: MIT
# boot.sh ROOT SCRIPT DEBS ARGUMENT...: boots a copy of ROOT, in memory and with processes, a network and control groups of
# its own, and runs SCRIPT there, with DEBS at /debs. Its status is the script's.
set -eu
root=$(cd "$1" && pwd) script=$(realpath "$2") debs=$(cd "$3" && pwd); shift 3
groups=$(sed -n 's/^[^ ]* \([^ ]*\) cgroup2 .*/\1/p' /proc/mounts | head -n 1)
[ -n "$groups" ] || { echo 'boot: this machine has no control groups of version 2' >&2; exit 1; }
group=$groups/dtss-proof-$$ dir=$(mktemp -d)
entering='' init=''
end() {
	kill -9 $init $entering 2>/dev/null || : # all else there ends with its first process
	wait
	for tries in $(seq 50); do # what was killed is there for another moment
		find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || :
		[ -e "$group" ] || break
		sleep 0.1
	done
	rm -rf "$dir"
}
trap end EXIT && trap 'exit 130' INT TERM HUP
mkdir "$group"

SCRIPT=$script sh "$(dirname "$0")/start.sh" "$root" "$group" "$dir" "$debs" box 'cp "$SCRIPT" trial' </dev/null >/dev/null 2>"$dir/log" &
entering=$!
within() { nsenter -t "$init" -m -u -i -n -p -C env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 "$@"; }
for tries in $(seq 100); do
	init=$(cat "/proc/$entering/task/$entering/children" 2>/dev/null | tr -d ' ')
	case $([ -z "$init" ] || within systemctl is-system-running 2>/dev/null) in running | degraded) break ;; esac
	[ "$tries" -lt 100 ] && kill -0 $entering 2>/dev/null || { cat "$dir/log"; echo 'boot: systemd does not come up'; exit 1; }
	sleep 0.2
done
within sh /trial "$@"
