#!/bin/sh
# SPDX-License-Identifier: MIT
# scenarios.sh: the simulated fault scenarios of a shared store at full length.
export DTSS_THOROUGH=1
exec ${MAKE:-make} -s --no-print-directory BUILD="${BUILD:-build}" check SUITES=sim/shared_store
