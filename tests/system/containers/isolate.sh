#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# isolate.sh COMMAND [ARGUMENT]...: run COMMAND in its own network, mount and PID namespaces.
#
# Only loopback exists there, so no pull reaches a public registry and no bridge changes the host's firewall. /run is
# empty, which hides the sockets of the host's container engines. All processes and mounts end with COMMAND.
set -eu

if [ "${1:-}" != --inside ]; then
	[ $# -gt 0 ] || { echo 'Usage: isolate.sh COMMAND [ARGUMENT]...' >&2; exit 2; }
	[ "$(id -u)" = 0 ] || { echo 'isolate.sh: a private container engine needs root; run this with sudo' >&2; exit 1; }
	scratch=$(mktemp -d /tmp/dtss-containers.XXXXXX)
	cgroup=${scratch##*/}
	trap 'find /sys/fs/cgroup/"$cgroup" /sys/fs/cgroup/*/"$cgroup" -depth -type d -delete 2>/dev/null || :; rm -rf "$scratch"' EXIT
	chmod 1777 "$scratch"
	env -u DOCKER_HOST -u DOCKER_CONFIG -u DOCKER_CONTEXT -u CONTAINER_HOST -u XDG_RUNTIME_DIR \
		TMPDIR="$scratch" DTSS_TEST_CGROUP="/$cgroup" PATH="$PATH:/usr/sbin:/sbin" \
		unshare --net --mount-proc --pid --fork --kill-child bash "$0" --inside "$@"
	exit
fi

shift
ip link set lo up
mount -t tmpfs -o mode=755 tmpfs /run
# Podman keeps a cache in /var/lib/containers and Docker a key in /etc/docker, whatever their options say.
for dir in /var/lib/containers /etc/docker; do
	mkdir -p "$dir"
	mount -t tmpfs -o mode=755 tmpfs "$dir"
done
# This shell stays as process 1, because it reaps the orphans of a killed engine.
status=0
"$@" || status=$?
exit $status
