#!/bin/sh
# SPDX-License-Identifier: MIT
# wheel.sh PACKAGE: build the two files for PyPI in $BUILD/wheel. PACKAGE is the output of make python.
# auditwheel copies the shared libraries into the wheel, and tags it with the oldest glibc that they allow.
set -eu
here=${0%/*} out=${BUILD:=build}/wheel
for tool in auditwheel patchelf; do
	command -v $tool >/dev/null || { echo "make wheel needs $tool; run make deps-wheel" >&2; exit 1; }
done
work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT
rm -rf "$out" && mkdir -p "$out"

cp -R "$1/dtss" "$work/"
set -- "$work"/dtss/*.so "$work/dtss/dtss" "$work/dtss/dtssd" "$work/dtss/dtss-agent"
strip --strip-unneeded "$@"
sh "$here/libraries.sh" "$@" | sh "$here/licences.sh" "$work/dtss/licenses"
PYTHONPATH=examples/python python3 -B -c 'import backend, pathlib, sys
backend.pack_wheel(pathlib.Path(sys.argv[1]), sys.argv[1])
backend.build_sdist(sys.argv[2])' "$work" "$out"
auditwheel repair --wheel-dir "$out" "$work"/*.whl >"$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }
printf '  %s\n' "$out"/*
