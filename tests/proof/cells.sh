#!/bin/sh
# cells.sh: ROUNDS (30) faults of three cells, one of them replicated on PostgreSQL. SEED (1) chooses the faults. It needs root,
# to make network namespaces.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" all "$BUILD/chaos-job" || exit 1
DTSS_BUILD=$BUILD PATH=$PATH:${TOOLS:-$(realpath "$BUILD")/tools} PYTHONPATH=tests/faults/chaos/ha:tests/support/python \
	unshare --net python3 -B tests/faults/chaos/cells \
	--rounds "${ROUNDS:-30}" --seed "${SEED:-1}"
