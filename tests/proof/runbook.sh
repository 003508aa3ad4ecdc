#!/bin/sh
# SPDX-License-Identifier: MIT
# runbook.sh: follows the guide's cluster.md and production.md with the Debian packages, on machines that run a real systemd in
# private namespaces. Then it runs each packages/install_*.sh on a fresh machine. It needs root, and Debian's packages.
#
# SCENARIOS  the files of runbook/scenarios and the install_* scripts to run, as names or patterns without extensions (default: all)
# ROOT       the Debian root, which is created unless it is complete (default: $BUILD/proof/roots/runbook)
# DEBS       a directory with the packages (default: pack this build directory, in its current configuration)
# OLD_DEBS   a directory with the packages of 0.8 (default: build them once, if a scenario asks)
# KEEP       if set, the machines of a failed scenario keep running
#
# With arguments, it prepares the same and passes them to runbook/lab.py, which operates machines by hand; try --help.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../.."
PATH=$PATH:/usr/sbin:/sbin:$(realpath -m "${TOOLS:-$BUILD/tools}")
export BUILD MAKE PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$PWD/tests/support/python:$PWD/tests/system/story/guides"
case ${1:-start} in start) ;; *) exec python3 "$here/runbook/lab.py" "$@" ;; esac

for tool in debootstrap unshare nsenter ip; do
	command -v $tool >/dev/null || { echo "runbook needs $tool; make deps-runbook installs it" >&2; exit 1; }
done
[ "$(id -u)" = 0 ] || { echo 'runbook: only root can boot machines' >&2; exit 1; }
VERSION=$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' include/dtss/version.h)
if [ -z "${DEBS:-}" ]; then
	DEBS=$BUILD/proof/runbook/debs
	rm -rf "$DEBS"
	OUT=$DEBS sh pkgconfig/deb/make.sh >/dev/null
fi
DEBS=$(realpath "$DEBS") ROOT=$(realpath -m "${ROOT:-$BUILD/proof/roots/runbook}")
export VERSION DEBS ROOT

# The packages need the libraries of the release that built them. The machines have no route to a mirror, so the root also
# gets sudo, and the packages that dtss and systemd recommend.
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
sh "$here/packages/root.sh" "$suite" "$ROOT" "$DEBS/dtss_${VERSION}_"*.deb sudo dbus libarchive13 libexpat1 tzdata ca-certificates
[ $# = 0 ] || exec python3 "$here/runbook/lab.py" "$@"
set -f
# shellcheck disable=SC2086 # SCENARIOS is a list.
exec python3 "$here/runbook/main.py" ${SCENARIOS:-}
