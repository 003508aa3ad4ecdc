#!/bin/sh
# SPDX-License-Identifier: MIT
# wheel.sh: the output of make wheel passes auditwheel and twine. On a fresh Debian with only Python, the wheel runs a job and
# a command, and so does the source distribution after installing the packages that its error message names.
# It needs root, make deps-proof and make deps-wheel. CFLAGS=-O0 shortens the build from source.
set -eu
BUILD=${BUILD:-build}
PATH=$PATH:${TOOLS:-$BUILD/tools}/auditwheel/bin:/usr/sbin:/sbin
fail() { echo "wheel: $*" >&2; exit 1; }

[ "$(id -u)" = 0 ] || fail 'run this part as root'
command -v debootstrap >/dev/null || fail 'debootstrap is missing; run make deps-proof'
${MAKE:-make} -s --no-print-directory BUILD="$BUILD" wheel >/dev/null
tag=$(auditwheel show "$BUILD"/wheel/*.whl | grep -o '"manylinux_[^"]*"' | sed -n '1s/"//gp')
ls "$BUILD"/wheel/dtss-*-py3-none-"$tag".whl >/dev/null || fail "auditwheel does not confirm the tag of the wheel: '$tag'"
twine check --strict "$BUILD"/wheel/* >/dev/null || fail 'twine rejects the metadata'

dir=$(mktemp -d) && trap 'rm -rf --one-file-system "$dir"' EXIT && trap 'exit 130' INT TERM HUP
root=$dir/root log=$dir/log
logged() { "$@" >"$log" 2>&1 || { tail -n 20 "$log" >&2; fail "failed: $*"; }; }
install_packages() { logged chroot "$root" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"; }
# as_user SCRIPT: run it in the root, in an ordinary account, with its own processes and no network.
as_user() {
	# shellcheck disable=SC2016 # The inner shell expands its arguments.
	unshare --pid --net --fork --mount-proc="$root/proc" sh -ec 'ip link set lo up; mount --rbind /dev "$1/dev"
		exec chroot --userspec=user:user "$1" env -i HOME=/home/user PATH=/usr/bin CFLAGS="${CFLAGS:--O2}" sh -ec "cd; $2"' \
		sh "$root" "$1"
}
readme_block() { awk -v n="$1" '/^```/ { inside = /python/ && ++seen == n; next } inside' examples/python/README.md; }

logged debootstrap --variant=minbase bookworm "$root"
install_packages python3-venv
chroot "$root" useradd --create-home user
cp "$BUILD"/wheel/* "$root/opt/"
readme_block 1 >"$root/opt/tasks.py"
readme_block 2 >"$root/opt/main.py"
cat >"$root/opt/use.sh" <<'END'
python3 -m venv "$1" && cd "$1" && PATH=$PWD/bin:$PATH
pip install --no-index /opt/dtss-*."$1"
[ "$(python /opt/main.py)" = '6 words' ]
dtss ls --path jobs.db | grep tasks.report
dtssd --version | grep ^dtssd
dtss-agent --version | grep ^dtss-agent
dtss up && [ "$(dtss run -- echo hello)" = hello ] && dtss down || exit 1
python -c 'import ctypes, dtss; ctypes.CDLL(dtss.__path__[0] + "/libhubtls.so")'
END
logged as_user 'sh -e /opt/use.sh whl'

! as_user 'sh -e /opt/use.sh gz' >"$log" 2>&1 || fail 'the source distribution was built without a compiler'
needed=$(sed -n 's/.*needs these packages: //p' "$log")
[ -n "$needed" ] || { cat "$log" >&2; fail 'the error does not name the missing packages'; }
# shellcheck disable=SC2086 # This is a list.
install_packages $needed
logged as_user 'sh -e /opt/use.sh gz'
echo "wheel tag=$tag installations=2 failures=0"
