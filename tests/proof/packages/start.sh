#!/bin/sh
# SPDX-License-Identifier: MIT
# start.sh ROOT GROUP DISK DEBS NAME PREPARE: runs the systemd of ROOT as the machine NAME, in namespaces of its own and below
# the control group GROUP. This process ends with the machine, whose first process is its only child.
#
# ROOT stays unchanged: the machine writes to DISK, which gets a private tmpfs unless it is a mount point. DEBS appears at
# /debs. The shell command PREPARE runs before systemd, in the machine's root directory and its empty network namespace.
set -eu
echo 0 >"$2/cgroup.procs"
# shellcheck disable=SC2016 # The inner shell expands the arguments.
exec unshare --mount --pid --net --uts --ipc --cgroup --fork sh -ec '
	root=$1 disk=$3 debs=$4 name=$5 prepare=$6
	uuid() { cat /proc/sys/kernel/random/uuid; }
	mountpoint -q "$disk" || mount -t tmpfs tmpfs "$disk"
	mkdir -p "$disk/up" "$disk/work" "$disk/root"
	mount -t overlay overlay -o "lowerdir=$root,upperdir=$disk/up,workdir=$disk/work" "$disk/root"
	cd "$disk/root"
	[ -d debs ] || uuid | tr -d - >etc/machine-id
	mkdir -p debs old
	mount --bind "$debs" debs
	echo "$name" >etc/hostname
	hostname "$name"
	sh -ec "$prepare"
	mount -t proc proc proc
	mount -t tmpfs -o mode=755 tmpfs run
	# The kernel is shared, so its settings are read-only, and each boot needs an ID of its own.
	mount --bind -o ro proc/sys proc/sys
	uuid >run/boot_id
	mount --bind run/boot_id proc/sys/kernel/random/boot_id
	mount -t sysfs -o ro sysfs sys
	mount -t cgroup2 cgroup2 sys/fs/cgroup
	mount -t tmpfs tmpfs dev
	mkdir dev/pts
	mkdir -m 1777 dev/shm
	for d in null zero full random urandom tty; do touch dev/$d; mount --bind /dev/$d dev/$d; done
	ln -s /proc/self/fd dev/fd
	mount -t devpts devpts dev/pts
	ln -s pts/ptmx dev/ptmx
	pivot_root . old
	umount -l old
	exec env -i container=proof PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd --log-target=journal
' sh "$@"
