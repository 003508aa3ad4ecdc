#!/bin/sh
# SPDX-License-Identifier: MIT
# base.sh DIR: make a minimal Debian 12 in DIR, as a base for the Containerfile, unless it is already there.
#
# The test engine has no network, so the only package source of this system is /srv/debs, which holds the packages that the
# Containerfile names. They are not installed, so the image lacks any library that the Containerfile forgets.
set -eu
root=$1
packages=$(tr -d '\\\n' <pkgconfig/container/Containerfile | grep -oE 'apt-get (install|download) [^&]*' | cut -d ' ' -f 3- |
	tr -s ' \t' '\n' | grep '^[a-z]' | sort -u | xargs)
[ "$(cat "$root.packages" 2>/dev/null)" != "$packages" ] || exit 0
rm -rf "$root" "$root.packages" && mkdir -p "$root/srv/debs/partial"
debootstrap --variant=minbase bookworm "$root"
# shellcheck disable=SC2086
chroot "$root" apt-get install -y --download-only --no-install-recommends -o Dir::Cache::Archives=/srv/debs $packages
(cd "$root/srv/debs" && dpkg-scanpackages . >Packages)
echo 'deb [trusted=yes] copy:/srv/debs ./' >"$root/etc/apt/sources.list"
rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/cache/apt/*.bin "$root"/var/lib/apt/lists/*
echo "$packages" >"$root.packages"
