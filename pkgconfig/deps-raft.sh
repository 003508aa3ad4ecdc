#!/bin/sh
# SPDX-License-Identifier: MIT
# deps-raft.sh: install libraft 0.22 for make deps-raft. Debian 13 has it. Debian 12 has 0.15, whose membership changes are
# defective, so the two packages come from its backports. No file in /etc/apt is changed.
set -eu
if pkg-config --atleast-version=0.22 raft; then
	echo "deps: libraft $(pkg-config --modversion raft) is installed"
	exit 0
fi
command -v apt-get >/dev/null || { echo 'deps: apt-get not found; build libraft from the tag v0.22.1 of cowsql/raft' >&2 && exit 1; }
sudo=
[ "$(id -u)" = 0 ] || sudo=sudo
install() { $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends --no-remove "$@" >/dev/null; }

$sudo apt-get update -qq
version=$(apt-cache show --no-all-versions libraft-dev 2>/dev/null | sed -n 's/^Version: //p')
if dpkg --compare-versions "$version" ge 0.22; then
	echo "deps: installing libraft-dev $version"
	install libraft-dev
	exit 0
fi

# shellcheck disable=SC2016 # apt-get expands this field.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Codename: bookworm' | head -n 1)
if [ -z "$mirror" ]; then
	echo "deps: this system offers ${version:+libraft $version and }no libraft 0.22; build it from the tag v0.22.1 of cowsql/raft" >&2
	exit 1
fi
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
cd "$tmp" && chmod 755 . && mkdir -p lists/partial none
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror bookworm-backports main" >sources.list
backports() {
	apt-get -qq -o Dir::Etc::SourceList="$tmp/sources.list" -o Dir::Etc::SourceParts="$tmp/none" -o Dir::Cache="$tmp" \
		-o Dir::State::Lists="$tmp/lists" -o APT::Sandbox::User="$(id -un)" "$@"
}
backports update
backports download libraft0/bookworm-backports libraft-dev/bookworm-backports
echo "deps: installing libraft0 and libraft-dev $(dpkg-deb -f libraft0_*.deb Version) from bookworm-backports"
echo "deps: they replace an older libraft for all programs; the backports are not added to apt's sources, so apt will not update them"
install ./*.deb
