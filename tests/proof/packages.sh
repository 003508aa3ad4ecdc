#!/bin/sh
# SPDX-License-Identifier: MIT
# packages.sh: what `make deb` and `make dist` make, where people install it: in fresh roots of Debian 12 and 13 with systemd,
# upgraded from the packages of the last release while tasks wait and run, removed, purged; the archive in a root that has
# a C library and little else; and the library within projects that fetch it. It needs root, and Debian's packages.
# DEBIAN=bookworm tries that one alone.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
here=$(cd "${0%/*}/packages" && pwd) roots=$BUILD/proof/roots debs=$BUILD/proof/debs
tried=0 upgrades=0 bad=0
wrong() { echo "packages: $*"; bad=$((bad + 1)); }
version_of() { sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' "$1/include/dtss/version.h"; }

for tool in debootstrap lintian unshare nsenter; do
	command -v $tool >/dev/null || { echo "packages needs $tool; make deps-proof installs it" >&2; exit 1; }
done
[ "$(id -u)" = 0 ] || { echo 'packages: only root can make roots' >&2; exit 1; }
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT && trap 'exit 130' INT TERM HUP

# The packages must install on Debian 12 itself, which lacks libraft 0.22.
export WITH_RAFT=no
rm -rf "$debs"
# The last release is packed by its own scripts.
mkdir "$dir/last"
git archive "$(cat tests/compat/last/commit)" | tar x -C "$dir/last" || exit 1
BUILD=build OUT=$debs sh "$dir/last/pkgconfig/deb/make.sh" "$dir/last" >"$dir/log" || { tail -n 5 "$dir/log"; exit 1; }
$MAKE -s --no-print-directory BUILD="$BUILD" deb dist >"$dir/log" || exit 1
cp "$BUILD"/deb/*.deb "$debs/"
version=$(version_of .) last=$(version_of "$dir/last")
lintian --allow-root --fail-on error "$debs"/*"_$version"_*.deb >"$dir/lintian" || { cat "$dir/lintian"; wrong 'lintian finds errors'; }

# A root is made once, with all that the packages ask for, and each trial has a copy that goes with it.
for suite in ${DEBIAN:-bookworm trixie}; do
	sh "$here/root.sh" "$suite" "$roots/$suite" "$debs/dtss_${version}_"*.deb || exit 1
	for before in "" "$last"; do
		sh "$here/boot.sh" "$roots/$suite" "$here/trial.sh" "$debs" "$version" $before || wrong "$suite${before:+, from $before}"
		tried=$((tried + 1))
		[ -z "$before" ] || upgrades=$((upgrades + 1))
	done
done
sh "$here/archive.sh" "$BUILD/dist/dtss-$version-"*.tar.gz "$roots/$suite" || wrong 'the archive'
sh "$here/subproject.sh" || wrong 'as a part of other projects'
BUILD=$BUILD sh "$here/wrappers.sh" || wrong 'the wrappers'
echo "packages trials=$tried upgrades=$upgrades violations=$bad"
[ $bad = 0 ]
