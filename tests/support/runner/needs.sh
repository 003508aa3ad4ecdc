#!/bin/sh
# SPDX-License-Identifier: MIT
# needs.sh SUITE_FILE...: prints a word for each thing that these suites link or run, besides the library.
# For each word, the makefiles have a target for-WORD.
#
# A suite needs whatever its source mentions. If it is a script or names one in its directory, all scripts there count as its
# source, because they import each other.
set -u
[ $# -gt 0 ] || exit 0
scripts=$({ printf '%s\n' "$@" | grep '[.]py$'; grep -HoE '[a-z_]+[.](py|sh)\b' "$@" | sed 's|[^/]*:||'; } | sort -u | while read -r script; do
	[ ! -e "$script" ] || find "${script%/*}" -maxdepth 1 -name '*.py' -o -name '*.sh'
done | sort -u)

while read -r word pattern; do
	# shellcheck disable=SC2086 # scripts is a list of files.
	! grep -qE -e "$pattern" "$@" $scripts || echo "$word"
done <<'END'
programs suite_(story|release)_|from harness|^def test_|DTSS_BUILD|app_suite|#include "(common|dtss[a-z-]*|conform/transport|support/(fixture/)?(bundle|cli|cluster|described|dtssd|ha|http|outside|raw|script|shared|tls|tokens))[./]
simulator dtss[-_]sim|#include (<dtss/(sim|conform)[.]h|"(sim|conform|support/memory)/)|suite_(conform|sim)_|dtss_(faulty|[a-z]+_conform)
slurm dtss-slurm
strained -strained
stage DTSS_STAGE|pkg-config|dtss_embed|MAKE|suite_release_
amalgamation /dtss[.]c\b
python DTSS_PYTHON|import dtss|examples/python|suite_release_
wrappers wrapper-
app tests/system/app/|app-member
certificates certificates: Path|[(]certificates[)]
bench dtss-bench
chaos /chaos\b
corpora "corpora"
END
