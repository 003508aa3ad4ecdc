#!/bin/sh
# SPDX-License-Identifier: MIT
# declarations.sh: the manual declares each public struct as its header does, and describes every field.
exec python3 tests/lint/declarations.py
