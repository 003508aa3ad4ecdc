#!/bin/sh
# SPDX-License-Identifier: MIT
# release.sh: the longer tests of the last release beside today's programs: a rollback and a rolling upgrade that use each
# feature, and its clients with today's scheduler and cells. The suite mixed has the others. It needs the git history.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make} CC=${CC:-cc}
$MAKE -s --no-print-directory BUILD="$BUILD" CC="$CC" all stage python python-launcher last-release || exit 1
today=$(cd "$BUILD" && pwd) && dir=$(mktemp -d) || exit 1
last=$today/last old=$today/last/build checks=0 bad=0
export PYTHONPATH="$PWD/tests/support/python:$PWD/tests/compat/release" PATH="$PATH:${TOOLS:-$today/tools}"
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM HUP

check() { # DESCRIPTION COMMAND...
	what=$1 checks=$((checks + 1))
	shift
	"$@" || { echo "release: $what fails"; bad=$((bad + 1)); }
}

# The recorded programs, with the libraries and packages of the last release, use today's scheduler.
recorded_programs() (
	source=$last stage=$old/stage python=$old/python build=$today code=0
	# shellcheck source=tests/compat/release/common.sh
	. tests/compat/release/common.sh
	for file in "$PWD"/tests/compat/last/program_app*.c "$PWD"/tests/compat/last/program*.cpp \
		"$PWD"/tests/compat/last/program*.go "$PWD"/tests/compat/last/program*.py; do
		case $file in *_grpc.py) continue ;; esac # It uses no code of the release.
		output_of "$file" "$stage/include" | diff "$(expected_of "$file")" - || code=1
	done
	exit $code
)

# The programs of the last release use a deployment with several cells.
cells() { # SCENARIO
	DTSS_BUILD=$today DTSS_CLIENTS=$old DTSS_PYTHON=$old/python "$today/bin/python3" -B -m pytest -q -n 0 \
		"tests/system/story/cells/test_cell_events.py::$1"
}

check 'the rollback' python3 -B tests/compat/mixed/rollback.py "$old" "$today"
for kind in postgres redis raft; do
	check "the rolling upgrade on $kind" python3 -B tests/compat/mixed/upgrade.py "$old" "$today" $kind
done
check 'a recorded program' recorded_programs
$MAKE -s --no-print-directory -C "$last" BUILD=build CC="$CC" build/wrapper-cpp build/wrapper-go build/wrapper-python || exit 1
check 'dtss wait with cells' cells the_cli_waits_for_many_tasks_of_several_cells
check "a wrapper's wait with cells" cells wrappers_wait_for_tasks_of_another_cell
echo "release checks=$checks violations=$bad"
[ $bad = 0 ]
