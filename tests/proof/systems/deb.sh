#!/bin/sh
# SPDX-License-Identifier: MIT
# deb.sh: builds and installs the Debian packages, and runs a task with the installed programs. It needs root.
set -eux
make -s deb
DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ./build/deb/*.deb
cd
[ "$(command -v dtss)" = /usr/bin/dtss ]
dtss up
trap 'dtss down' EXIT
[ "$(dtss run -- echo hello)" = hello ]
