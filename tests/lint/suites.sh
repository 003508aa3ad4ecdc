#!/bin/sh
# SPDX-License-Identifier: MIT
# suites.sh: tests/suites.txt lists every suite, and make installs for its rows and runs them as tests/README.md says.
exec python3 -B tests/lint/suites.py
