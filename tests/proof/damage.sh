#!/bin/sh
# damage.sh: make check-damage with ROUNDS (25) positions for each kind of file and of damage. SEED (2) chooses them.
set -u
BUILD=${BUILD:-build} MAKE=${MAKE:-make} ROUNDS=${ROUNDS:-25} SEED=${SEED:-2}
$MAKE -s --no-print-directory BUILD="$BUILD" check-damage ROUNDS="$ROUNDS" SEED="$SEED" || exit 1
echo "damage rounds=$ROUNDS seed=$SEED violations=0"
