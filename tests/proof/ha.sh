#!/bin/sh
# ha.sh: ROUNDS (50) faults of the leader of a PostgreSQL cluster, a database outage of a minute, and the promotion of a
# lagging replica. SEED (1) chooses the faults. It needs root, to make network namespaces.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" all "$BUILD/chaos-job" || exit 1
DTSS_BUILD=$BUILD PATH=$PATH:$BUILD/tools exec unshare --net python3 -B tests/chaos/ha --rounds "${ROUNDS:-50}" --seed "${SEED:-1}"
