#!/bin/sh
# SPDX-License-Identifier: MIT
# constants.sh: section 3 gives the value of each constant of the engines, and every value that it gives is the header's.
exec python3 tests/lint/constants.py
