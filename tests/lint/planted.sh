#!/bin/sh
# SPDX-License-Identifier: MIT
# planted.sh: every mutation in tests/faults/planted still applies to the sources. Fuzz is rejected, because it can move a
# change to another line.
set -u
code=0
command -v patch >/dev/null || { echo 'planted: skipped, patch is not installed; run make deps-proof'; [ -z "${CI:-}" ]; exit; }
for file in tests/faults/planted/*.patch tests/faults/planted/*/*.patch; do
	patch -p1 -s -f -F0 --dry-run <"$file" >/dev/null 2>&1 || { echo "planted: $file no longer applies without fuzz; update it"; code=1; }
done
exit $code
