#!/bin/sh
# SPDX-License-Identifier: MIT
# suites.sh: tests/suites.txt lists every suite, and make installs for its rows and runs them as tests/README.md says.
# The table of parts in man/guide/design.md names real folders and suites, and that chapter keeps its word limit.
exec python3 -B tests/lint/suites.py
