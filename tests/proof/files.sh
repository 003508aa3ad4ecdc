#!/bin/sh
# files.sh: kills the leader, the agent or the S3 server during a transfer, KILLS (50) times. SEED (1) chooses the moments.
# It also repeats all of make check-files on S3, and reads a result for 40 seconds. It needs make deps-files deps-raft.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
log=$BUILD/proof/files.log
mkdir -p "$BUILD/proof"
$MAKE -s --no-print-directory BUILD="$BUILD" check-files KILLS="${KILLS:-50}" BOTH=1 FILES_TESTS=-s >"$log" 2>&1 ||
	{ cat "$log"; echo "files: failed; see $log"; exit 1; }
PYTEST_ADDOPTS='-m proof' $MAKE -s --no-print-directory BUILD="$BUILD" check SUITES=story/client_faults >&2 || exit 1
grep '^files: ' "$log"
