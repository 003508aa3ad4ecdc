#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# session.sh BUILD [SECTION]: types what the README shows in a section, or before the first one, into a shell, and prints what
# comes. It does so in a fresh directory with links to the sources, and with a scheduler and an agent that end with it.
# `make picture` draws what it prints; a test looks whether all of it works.
set -u
build=$(cd "$1" && pwd) source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd) section=${2-}
dir=$(mktemp -d "${TMPDIR:-/tmp}/dtss-session.XXXXXX") && cd "$dir" || exit 1
export XDG_STATE_HOME=$dir/state
unset DTSS_URL DTSS_TOKEN MAKEFLAGS MAKELEVEL MFLAGS # a person has none of them
trap '"$build/dtss" down >/dev/null 2>&1; rm -rf "$dir"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# The goals of make are tried elsewhere; here they only have to be there.
ln -s "$source"/{LICENSE,README.md,man} .
sed -n '1s/.*/all:/p; s/^#: make  *\([a-z-]*\)  .*/\1:/p' "$source/Makefile" >Makefile
mkdir build && ln -s "$build"/{dtss,dtssd,dtss-agent} build
"$build/dtss" up --listen 127.0.0.1:0 >/dev/null || exit 1 # on any port; who types dtss up is told where it is

while IFS= read -r line <&3; do
	printf '$ %s\n' "$line"
	eval "$line"
	status=$?
	[ $status -le 1 ] || { echo "session: command exited with status $status: $line" >&2; exit $status; }
done 3< <(awk -v section="$section" '
	/^## / { at = substr($0, 4) }
	/^```/ { code = !code }
	at == section && !code && /^    / { sub(/^    /, ""); sub(/  +# .*/, ""); print }' "$source/README.md")
