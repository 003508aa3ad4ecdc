#!/bin/sh
# SPDX-License-Identifier: MIT
# tidy.sh: run clang-tidy on C and C++ files and ShellCheck on shell scripts, except for the files in exempt.txt.
# clang-tidy is slow, so it checks only the files that changed since the last pinned release, and its analyzer explores
# fewer states than usual in each function. LINT_ALL lifts both limits.
set -u
export LC_ALL=C
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0

grep -v '^#' tests/lint/exempt.txt | sort >"$tmp/exempt"
find .ci include lib examples man pkgconfig tests -type f | sort >"$tmp/all"
comm -13 "$tmp/all" "$tmp/exempt" | sed 's|.*|tidy: & does not exist; update its line in tests/lint/exempt.txt|' | grep . && code=1
comm -23 "$tmp/all" "$tmp/exempt" >"$tmp/new"

commit=$(cat tests/compat/last/commit)
if git cat-file -e "$commit" 2>/dev/null; then
	# The list does not grow: each file was in it at the last release, possibly under another name.
	git show "$commit:./tests/lint/exempt.txt" >"$tmp/released"
	git diff --name-status --find-renames -l0 --diff-filter=R --relative "$commit" |
		awk 'NR == FNR { listed[$0]; print; next } $2 in listed { print $3 }' "$tmp/released" - | sort |
		comm -13 - "$tmp/exempt" | sed 's|.*|tidy: & is new; remove it from tests/lint/exempt.txt|' | grep . && code=1
fi
if [ -z "${LINT_ALL:-}" ] && git cat-file -e "$commit" 2>/dev/null; then
	# A file that was only moved has not changed.
	{ git diff --name-status --find-renames -l0 --relative "$commit" | awk '$1 != "R100" { print $NF }' &&
		git ls-files --others --exclude-standard; } | sort | comm -12 - "$tmp/new" >"$tmp/changed"
else
	cp "$tmp/new" "$tmp/changed"
fi

[ -n "${LINT_ALL:-}" ] && states=225000 || states=5000

# Outside CI, a missing tool is reported but is not a failure.
installed() {
	command -v "$1" >/dev/null && return
	echo "tidy: skipped $1, which is not installed; run make deps-proof"
	[ -z "${CI:-}" ] || code=1
	return 1
}

# tidy PATTERN FLAG...: check the changed files that match PATTERN, one process per CPU.
tidy() {
	pattern=$1
	shift
	# shellcheck disable=SC2086 # PACKAGE_CFLAGS is a list of flags.
	grep -E "$pattern" "$tmp/changed" | xargs -r -P "$(nproc)" -I{} clang-tidy-14 --quiet {} -- "$@" \
		-Xclang -analyzer-config -Xclang max-nodes=$states \
		-Iinclude -Ilib -Iexamples -Itests ${PACKAGE_CFLAGS:-} >"$tmp/log" 2>&1 || code=1
	grep -v '^[0-9]* warnings\{0,1\} generated' "$tmp/log"
}

if ! pkg-config --atleast-version=0.22 raft; then
	echo 'tidy: skipped lib/store/raft, which needs libraft; run make deps-raft'
	[ -z "${CI:-}" ] || code=1
	sed -i '\|^lib/store/raft/|d' "$tmp/changed"
fi
if installed clang-tidy-14; then
	tidy '[.][ch]$' -x c -std=c11 -D_GNU_SOURCE
	tidy '[.](cpp|hpp|cc)$' -x c++ -std=c++11
fi
if installed shellcheck; then
	while read -r file; do
		case $file in
		*/corpus/*) ;;
		*.sh | *.bash) echo "$file" ;;
		*) head -n 1 "$file" | grep -aqE '^#!.*[/ ](ba|da)?sh( |$)' && echo "$file" ;;
		esac
	done <"$tmp/new" | xargs -r shellcheck --format=gcc || code=1
fi
exit $code
