#!/bin/sh
# SPDX-License-Identifier: MIT
# roundtrip.sh: the model test across all interfaces with SEEDS seeds (20), starting at SEED (2), and with more tasks.
set -eu
exec ${MAKE:-make} -s --no-print-directory BUILD="${BUILD:-build}" check-roundtrip \
	ROUNDTRIP="--seed ${SEED:-2} --seeds ${SEEDS:-20} --count 20"
