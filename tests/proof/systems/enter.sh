#!/bin/sh
# SPDX-License-Identifier: MIT
# enter.sh ROOT ACCOUNT SCRIPT: runs a shell script in the system ROOT, in the account's home directory. The system has its own
# processes and mounts. ACCOUNT is root, user, or container: root with the default capabilities of Docker, and a read-only /sys.
# Of the caller's environment, it gets only CFLAGS.
set -eu
root=$(cd "$1" && pwd) script=$3
home=/root path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin sys=rw become=''
case $2 in
root) ;;
user) home=/home/user path=/usr/local/bin:/usr/bin:/bin become='--reuid=user --regid=user --init-groups' ;;
container)
	sys=ro become=--bounding-set=-all,+chown,+dac_override,+fsetid,+fowner,+mknod,+net_raw,+setgid,+setuid,+setfcap
	become=$become,+setpcap,+net_bind_service,+sys_chroot,+kill,+audit_write
	;;
*) echo "enter.sh: unknown account $2" >&2; exit 2 ;;
esac
# shellcheck disable=SC2016,SC2086 # The inner shells expand their arguments, and become is a list.
exec unshare --mount --pid --ipc --fork --kill-child sh -ec '
	mount --bind "$1" "$1" && cd "$1"
	mount -t proc proc proc
	if [ "$2" = rw ]; then mount --rbind /sys sys; else mount -t sysfs -o ro sysfs sys; fi
	mount --bind /dev dev
	mount --bind /dev/pts dev/pts
	mount -t tmpfs tmpfs dev/shm
	pivot_root . mnt
	umount -l mnt
	shift 2
	"$@" # This shell stays as the first process, and collects orphans.
	exit' sh "$root" $sys setpriv $become env -i HOME=$home PATH=$path LANG=C.UTF-8 TERM=dumb \
	${CFLAGS:+"CFLAGS=$CFLAGS"} sh -c "cd && $script" </dev/null
