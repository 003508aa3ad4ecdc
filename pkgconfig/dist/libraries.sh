#!/bin/sh
# SPDX-License-Identifier: MIT
# libraries.sh FILE...: print the paths of the shared libraries that these ELF files need, except for those of glibc.
ldd "$@" | awk '$3 ~ /^\// && $1 !~ /^lib(c|m|mvec|resolv|pthread|dl|rt|util|anl)\.so/ { print $3 }' | sort -u
