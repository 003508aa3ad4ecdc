#!/bin/sh
# SPDX-License-Identifier: MIT
# integrations.sh: the container engine and the Django releases that CI leaves out. It needs root and
# make deps-containers deps-django.
set -eu
${MAKE:-make} -s --no-print-directory BUILD="${BUILD:-build}" check-containers ENGINE=docker check-django DJANGO='4.2 6.0'
echo 'integrations engine=docker django=4.2,6.0 failures=0'
