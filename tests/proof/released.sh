#!/bin/sh
# SPDX-License-Identifier: MIT
# released.sh: make check-released passes with the tests of every release from 0.4 on.
set -eu
releases=$(cd tests/compat/release && printf '%s\n' [0-9]* | grep -v '^0\.[1-3]\.' | xargs)
$MAKE -s --no-print-directory BUILD="$BUILD" check-released RELEASED="$releases"
