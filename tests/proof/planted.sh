#!/bin/sh
# planted.sh: every planted fault, as `make planted` does it, JOBS processes at once.
set -u
exec nice "${MAKE:-make}" -s --no-print-directory planted JOBS="${JOBS:-$(nproc)}"
