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
# On Debian 12, libraft comes from the backports. So both are fetched from this machine's sources.
for package in $(echo "$needed" | grep -o 'libhiredis[0-9.]*\|libraft[0-9]*'); do
	(cd "$root/tmp" && apt-get download "$package") >>"$root.log" 2>&1 && needed="$needed /tmp/$(cd "$root/tmp" && ls "$package"_*)"
done
# No package may start its service on this machine.
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" && chmod +x "$root/usr/sbin/policy-rc.d"
chroot "$root" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
	systemd systemd-sysv procps man-db $needed "$@" >>"$root.log" 2>&1 || { tail -n 5 "$root.log"; exit 1; }
rm "$root/usr/sbin/policy-rc.d"
touch "$root/complete"
