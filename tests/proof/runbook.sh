#!/bin/sh
# SPDX-License-Identifier: MIT
# runbook.sh: follows the guide's cluster.md and production.md with the Debian packages, on machines that run a real systemd in
# private namespaces. Then it runs each packages/install_*.sh on a fresh machine. It needs root, and Debian's packages.
#
# SCENARIOS  the files of runbook/scenarios and the install_* scripts to run, as names or patterns without extensions (default: all)
# ROOT       a Debian root that an earlier run has created (default: create one in $BUILD/proof/roots, once)
# DEBS       a directory with the packages (default: pack this build directory, in its current configuration)
# OLD_DEBS   a directory with the packages of the last release (default: build them once, if a scenario asks)
# KEEP       if set, the machines of a failed scenario keep running
#
# With arguments, it prepares the same and passes them to runbook/lab.py, which operates machines by hand; try --help.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
here=$(cd "$(dirname "$0")" && pwd)
caller=$PWD
cd "$here/../.."
PATH=$PATH:/usr/sbin:/sbin:$(realpath -m "${TOOLS:-$BUILD/tools}")
export BUILD MAKE PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$PWD/tests/support/python:$PWD/tests/system/story/guides"
by_hand() { cd "$caller" && exec python3 "$here/runbook/lab.py" "$@"; }
[ "${1:-start}" = start ] || by_hand "$@"

for tool in debootstrap unshare nsenter ip; do
	command -v $tool >/dev/null || { echo "runbook needs $tool; make deps-proof installs it" >&2; exit 1; }
done
[ "$(id -u)" = 0 ] || { echo 'runbook: only root can boot machines' >&2; exit 1; }
VERSION=$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' include/dtss/version.h)
if [ -z "${DEBS:-}" ]; then
	DEBS=$BUILD/proof/runbook/debs
	rm -rf "$DEBS"
	OUT=$DEBS sh pkgconfig/deb/make.sh >/dev/null
fi
DEBS=$(realpath "$DEBS")
deb=$(ls "$DEBS/dtss_${VERSION}_"*.deb)
# root.sh would delete a directory that is not a complete root.
[ -z "${ROOT:-}" ] || [ -e "$ROOT/complete" ] || { echo "runbook: ROOT=$ROOT is not a complete root" >&2; exit 1; }
# Each set of dependencies has its own root, because the packages may be built with or without libraft.
ROOT=$(realpath -m "${ROOT:-$BUILD/proof/roots/runbook-$(dpkg-deb -f "$deb" Depends | cksum | cut -d ' ' -f 1)}")
export VERSION DEBS ROOT

# The packages need the libraries of the release that built them. The machines have no route to a mirror, so the root also
# gets sudo, and the packages that dtss and systemd recommend.
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
sh "$here/packages/root.sh" "$suite" "$ROOT" "$deb" sudo dbus libarchive13 libexpat1 tzdata ca-certificates
[ $# = 0 ] || by_hand "$@"
set -f
# shellcheck disable=SC2086 # SCENARIOS is a list.
exec python3 "$here/runbook/main.py" ${SCENARIOS:-}
