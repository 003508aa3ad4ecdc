#!/bin/sh
# containers.sh: TASKS (200) container tasks run while the agent and the engine are killed repeatedly. SEED (1) chooses the
# faults, and ENGINE (podman) the engine. It needs root and make deps-containers.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
log=$BUILD/proof/containers.log
mkdir -p "$BUILD/proof"
TASKS=${TASKS:-200} $MAKE -s --no-print-directory BUILD="$BUILD" check-containers CONTAINER_TESTS='-s test_kills.py' >"$log" 2>&1 ||
	{ cat "$log"; echo "containers: failed; see $log"; exit 1; }
grep '^containers: ' "$log"
