#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# session.sh BUILD SECTION: run the commands of a README section, and print each with its output. They run in a temporary
# directory that holds the README's workflow file, with a private scheduler and agent. `make picture` and a test use this.
set -u
build=$(cd "$1" && pwd) source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd) section=${2-}
dir=$(mktemp -d "${TMPDIR:-/tmp}/dtss-session.XXXXXX") && cd "$dir" || exit 1
export XDG_STATE_HOME=$dir/state DOCKER_HOST=unix:///nonexistent
unset DTSS_URL DTSS_TOKEN MAKEFLAGS MAKELEVEL MFLAGS # a person has none of them
trap '"$build/dtss" down >/dev/null 2>&1; rm -rf "$dir"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

sed -n '/^```yaml$/,/^```$/{/^```/!p}' "$source/README.md" >report.yaml
mkdir build && ln -s "$build"/{dtss,dtssd,dtss-agent} build
"$build/dtss" up --listen 127.0.0.1:0 >/dev/null || exit 1 # on a free port; a later dtss up only prints its address
PATH=$build:$PATH

while IFS= read -r line <&3; do
	printf '$ %s\n' "$line"
	eval "$line"
	status=$?
	[ $status -le 1 ] || { echo "session: command exited with status $status: $line" >&2; exit $status; }
done 3< <(awk -v section="$section" '
	/^## / { at = substr($0, 4) }
	/^```/ { code = !code }
	at == section && !code && /^    / { sub(/^    /, ""); sub(/  +# .*/, ""); print }' "$source/README.md")
