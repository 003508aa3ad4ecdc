#!/bin/sh
# ha.sh: ROUNDS (50) faults of the leader of a cluster, on each of STORES (postgres, redis, and raft if it was built). A store
# with a server also gets an outage of a minute and the promotion of a lagging replica. SEED (1) chooses the faults. It needs
# root, to make network namespaces.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
$MAKE -s --no-print-directory BUILD="$BUILD" all "$BUILD/chaos-job" || exit 1
if [ -z "${STORES:-}" ]; then
	STORES='postgres redis raft'
	[ -e "$BUILD/libdtss-raft.so" ] || { STORES='postgres redis' && echo 'skipped: raft; run make deps-raft'; }
fi
for store in $STORES; do
	DTSS_BUILD=$BUILD PATH=$PATH:${TOOLS:-$(realpath "$BUILD")/tools} PYTHONPATH=tests/support/python \
		unshare --net python3 -B tests/faults/chaos/ha --store "$store" \
		--rounds "${ROUNDS:-50}" --seed "${SEED:-1}" || exit 1
done
echo "ha stores=$(echo "$STORES" | tr ' ' ,) rounds=${ROUNDS:-50} violations=0"
