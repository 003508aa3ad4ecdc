#!/bin/sh
# growth.sh: since the last release, public structs have grown only where a size field reveals it.
clang=$(command -v clang-14 || command -v clang) ||
	{ echo 'growth: nothing is checked without clang; make deps-proof installs it'; [ -z "${CI:-}" ]; exit; }
exec python3 tests/lint/growth.py "$clang"
