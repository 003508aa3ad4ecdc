#!/bin/sh
# SPDX-License-Identifier: MIT
# html.sh: every link resolves, in the README and the guide as GitHub shows them, and in the output of "make html".
exec python3 tests/lint/links.py "${BUILD:-build}/html"
