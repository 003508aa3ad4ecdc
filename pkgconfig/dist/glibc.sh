#!/bin/sh
# SPDX-License-Identifier: MIT
# glibc.sh FILE...: print the minor version of the oldest glibc that has all the symbols that these ELF files need.
set -eu
versions=$(LC_ALL=C readelf --version-info --wide "$@")
# Packed relocations are the one requirement whose name has no version number.
minor=$(printf '%s\n' "$versions" |
	sed -n 's/GLIBC_ABI_DT_RELR/GLIBC_2.36/; s/.*Name: GLIBC_2\.\([0-9]*\).*/\1/p' | sort -n | tail -n 1)
[ -n "$minor" ] || { echo "glibc.sh: $1 is not linked against glibc" >&2; exit 1; }
echo "$minor"
