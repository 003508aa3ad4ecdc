#!/bin/sh
# SPDX-License-Identifier: MIT
# root.sh SUITE DIR DEB [PACKAGE]...: creates a Debian in DIR with systemd, manual pages, the dependencies of DEB, and the other
# packages. A DIR that is complete stays as it is.
set -eu
suite=$1 root=$2 deb=$3; shift 3
[ ! -e "$root/complete" ] || exit 0
rm -rf "$root" && mkdir -p "$root"
debootstrap --variant=minbase "$suite" "$root" >"$root.log" || { tail -n 5 "$root.log"; exit 1; }
needed=$(dpkg-deb -f "$deb" Depends | sed 's/([^)]*)//g; s/|[^,]*//g; s/,//g')
# The package of hiredis has another name in each release. A system that was upgraded keeps the old one, and so does this root.
hiredis=$(echo "$needed" | grep -o 'libhiredis[0-9.]*') &&
	(cd "$root/tmp" && apt-get download "$hiredis") >>"$root.log" 2>&1 && needed="$needed /tmp/$(ls "$root/tmp")"
# On Debian 12, libraft comes from the backports, which need not be among apt's sources. So the installed one is packed again.
if raft=$(echo "$needed" | grep -o 'libraft[0-9]*'); then
	mkdir -m 755 "$root/tmp/raft" "$root/tmp/raft/DEBIAN"
	dpkg-query --status "$raft" | sed '/^Status:/d' >"$root/tmp/raft/DEBIAN/control"
	dpkg-query --listfiles "$raft" | grep '\.so' | xargs cp --no-dereference --parents --target-directory "$root/tmp/raft"
	dpkg-deb --build "$root/tmp/raft" >>"$root.log"
	needed="$needed /tmp/raft.deb"
fi
# No package may start its service on this machine.
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" && chmod +x "$root/usr/sbin/policy-rc.d"
# The index of the manual and dpkg's syncs take much of the time, and no test needs them.
echo 'man-db man-db/auto-update boolean false' | chroot "$root" debconf-set-selections
echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
chroot "$root" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
	systemd systemd-sysv procps man-db $needed "$@" >>"$root.log" 2>&1 || { tail -n 5 "$root.log"; exit 1; }
rm "$root/usr/sbin/policy-rc.d"
touch "$root/complete"
