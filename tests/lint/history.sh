#!/bin/sh
# SPDX-License-Identifier: MIT
# history.sh: the manual describes the current release, and names others only where history.py allows it.
exec python3 tests/lint/history.py
