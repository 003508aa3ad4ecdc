#!/bin/sh
# SPDX-License-Identifier: MIT
# deps.sh: make deps removes nothing, accepts equivalents, skips what is optional, and does nothing the second time.
# The real apt resolves the packages of a private repository. Only the installation itself is replaced.
set -u
real=$(command -v apt-get) || { echo 'deps: skipped, this system has no apt'; [ -z "${CI:-}" ]; exit; }
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT || exit 1
mkdir -p "$tmp/repo" "$tmp/lists/partial" "$tmp/none" "$tmp/bin" "$tmp/bare"
code=0

# describe NAME [FIELD]: prints the entry of a package.
describe() {
	printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: none\n' "$1"
	[ $# = 1 ] || echo "$2"
}
offer() { describe "$@" && printf 'Filename: %s.deb\nSize: 1\n\n' "$1"; }
have() { describe "$@" && printf 'Status: install ok installed\n\n'; }

{ offer needed; offer extra; offer curl-a 'Conflicts: curl-b'; offer rival 'Conflicts: curl-b'; } >"$tmp/repo/Packages"
{ have curl-b 'Provides: curl-any'; have renamed64 'Provides: renamed (= 1)'; } >"$tmp/status"
echo "deb [trusted=yes] file:$tmp/repo ./" >"$tmp/sources.list"
cat >"$tmp/apt.conf" <<END
Dir::Etc { SourceList "$tmp/sources.list"; SourceParts "$tmp/none"; Parts "$tmp/none"; };
Dir::State { Lists "$tmp/lists"; status "$tmp/status"; };
Dir::Cache "$tmp";
APT::Sandbox::User "$(id -un)";
END
cat >"$tmp/bin/apt-get" <<END
#!/bin/sh
case \$1\$2 in
update*) echo update >>"$tmp/calls" ;;
install-y) shift 2 && "$real" install --simulate "\$@" | awk '/^(Inst|Remv)/ { print \$1, \$2 }' >>"$tmp/calls"; exit ;;
esac
exec "$real" "\$@"
END
printf '#!/bin/sh\nexec "$@"\n' >"$tmp/bin/sudo"
chmod +x "$tmp"/bin/*

# expect STATUS CALLS MESSAGE REQUIRED OPTIONAL
expect() {
	: >"$tmp/calls"
	APT_CONFIG=$tmp/apt.conf DPKG_ADMINDIR=$tmp PATH=$tmp/bin:$PATH sh pkgconfig/deps-apt.sh "$4" "$5" >"$tmp/out" 2>&1
	status=$? calls=$(sort "$tmp/calls" | xargs)
	[ $status = "$1" ] && [ "$calls" = "$2" ] && grep -qF "$3" "$tmp/out" && return
	echo "deps: '$4' and '$5' gave status $status and the calls '$calls'; expected $1, '$2' and '$3' in:"
	cat "$tmp/out"
	code=1
}

expect 0 '' 'all packages are installed' 'curl-a|curl-any' renamed
expect 0 'Inst extra Inst needed update' 'skipped absent: this system does not offer it' needed 'absent extra'
expect 0 'Inst extra update' 'skipped rival: installing it would remove' '' 'rival extra'
expect 0 '' 'skipped absent' curl-b 'absent rival'
expect 1 update 'cannot install curl-a: installing it would remove' curl-a extra
expect 1 update 'cannot install absent' 'needed absent' ''

# A system without apt and without the libraries.
for program in sh sed cc; do ln -s "$(command -v $program)" "$tmp/bare/"; done
if MAKEFLAGS='' PATH=$tmp/bare "$(command -v "${MAKE:-make}")" deps >"$tmp/out" 2>&1 ||
	! grep -q 'headers: pkg-config sqlite3 libmicrohttpd jansson libcurl yaml-0.1$' "$tmp/out"; then
	echo 'deps: without apt, make deps does not name the required libraries:'
	cat "$tmp/out"
	code=1
fi
exit $code
