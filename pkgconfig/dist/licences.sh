#!/bin/sh
# SPDX-License-Identifier: MIT
# licences.sh DIR: copy the licences of our programs into DIR. If dpkg is installed, add those of the libraries whose paths
# are on standard input, and the common texts to which Debian's copyright files refer.
set -eu
mkdir -p "$1"
cp LICENSE "${BUILD:-build}/web-licences.txt" pkgconfig/libc-notice.txt "$1/"
command -v dpkg >/dev/null || exit 0
for package in $(sed 's|.*/|*/|' | xargs dpkg -S 2>/dev/null | sed 's/[:,].*//' | sort -u); do
	cp "/usr/share/doc/$package/copyright" "$1/LICENSE.$package"
done
for text in Apache-2.0 GPL-2 GPL-3 LGPL-2.1 LGPL-3; do cp "/usr/share/common-licenses/$text" "$1/"; done
