#!/bin/sh
# SPDX-License-Identifier: MIT
# python.sh ARGUMENT...: run a Python that has gRPC. Debian's packages are for its own Python, which need not be the first in PATH.
for python in /usr/bin/python3 python3; do
	"$python" -c 'from importlib.util import find_spec
raise SystemExit(not all(map(find_spec, ["grpc", "grpc_tools", "google.protobuf", "hpack"])))' 2>/dev/null && exec "$python" -B "$@"
done
echo 'the tests of gRPC need python3-grpcio, python3-grpc-tools, python3-protobuf and python3-hpack; run make deps' >&2
exit 1
