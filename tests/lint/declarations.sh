#!/bin/sh
# SPDX-License-Identifier: MIT
# declarations.sh: the pages of the application API declare its structs and enums as the headers do.
exec python3 tests/lint/declarations.py
