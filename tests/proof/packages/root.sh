#!/bin/sh
# SPDX-License-Identifier: MIT
# root.sh SUITE DIR DEB: a Debian in DIR, with systemd, manual pages, and what DEB depends on; only what is not there yet.
set -eu
suite=$1 root=$2 deb=$3
[ ! -e "$root/complete" ] || exit 0
rm -rf "$root" && mkdir -p "$root"
debootstrap --variant=minbase "$suite" "$root" >"$root.log" || { tail -n 5 "$root.log"; exit 1; }
needed=$(dpkg-deb -f "$deb" Depends | sed 's/([^)]*)//g; s/|[^,]*//g; s/,//g')
# The package of hiredis has another name in each release. A system that was upgraded keeps the old one, and so does this root.
hiredis=$(echo "$needed" | grep -o 'libhiredis[0-9.]*') &&
	(cd "$root/tmp" && apt-get download "$hiredis") >>"$root.log" 2>&1 && needed="$needed /tmp/$(ls "$root/tmp")"
chroot "$root" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
	systemd systemd-sysv procps man-db $needed >>"$root.log" 2>&1 || { tail -n 5 "$root.log"; exit 1; }
touch "$root/complete"
