#!/bin/sh
# SPDX-License-Identifier: MIT
# systemd.sh: dtss up --install, failed installations and reboots under a real systemd in private namespaces. It needs root, and
# this machine's copies of systemd, pam_systemd and dbus-daemon.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" "$BUILD/dtss" "$BUILD/dtssd" "$BUILD/dtss-agent" || exit 1
DTSS_BUILD=$BUILD PYTHONPATH=tests/support/python python3 -B tests/proof/systemd.py
