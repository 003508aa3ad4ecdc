#!/bin/sh
# SPDX-License-Identifier: MIT
# slurm-compare.sh: our Slurm commands print what Debian's Slurm prints. It needs root and make deps-slurm-real.
set -eu
exec ${MAKE:-make} -s --no-print-directory BUILD="${BUILD:-build}" compare-slurm
