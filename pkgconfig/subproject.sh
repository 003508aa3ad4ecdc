#!/bin/sh
# SPDX-License-Identifier: MIT
# subproject.sh MAKE CC DIR FILE...: builds these files of $(BUILD) for a CMake or Meson project, and copies them to DIR.
# make cannot handle a space in a file name. So it runs in a directory of links to the sources, where all paths are relative.
set -eu
source=$(cd "${0%/*}/.." && pwd) make=$1 cc=$2 work=$3/$4.make
shift 3
unset MAKEFLAGS
mkdir -p "$work"
cd "$work"
for name in Makefile examples include lib pkgconfig; do ln -sfn "$source/$name" $name; done
for file; do
	"$make" -s BUILD=build CC="$cc" WERROR= "build/$file"
	cp -p "build/$file" ../
done
