#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""proto.py DIR DESCRIPTORS: check that the gRPC definitions still contain all that a release defined in DIR."""
import pathlib
import sys
import tempfile

import grpc_tools.protoc
from google.protobuf import descriptor_pb2


def definitions(parent, name):
    """Yield a line for each message field, enum value and method, with all that a generated client depends on."""
    for field in getattr(parent, "field", ()):
        group = parent.oneof_decl[field.oneof_index].name if field.HasField("oneof_index") else ""
        yield f"{name}.{field.name} = {field.number}: {field.label} {field.type} {field.type_name} {group}"
    for value in getattr(parent, "value", ()):
        yield f"{name}.{value.name} = {value.number}"
    for method in getattr(parent, "method", ()):
        yield (f"{name}.{method.name}({method.input_type}, {method.client_streaming}): "
               f"{method.output_type}, {method.server_streaming}")
    for kind in ("message_type", "nested_type", "enum_type", "service"):
        for child in getattr(parent, kind, ()):
            yield from definitions(child, f"{name}.{child.name}")


def load(path):
    files = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(path).read_bytes()).file
    return {line for file in files for line in definitions(file, file.package)}


def main(directory, current):
    with tempfile.NamedTemporaryFile() as compiled:
        sources = [str(path) for path in pathlib.Path(directory).rglob("*.proto")]
        assert grpc_tools.protoc.main(["protoc", "-I", directory, "-I/usr/include", "-o", compiled.name, *sources]) == 0
        released = load(compiled.name)
    assert released, f"{directory} defines nothing"
    sys.exit("\n".join(f"{directory}: no longer true: {line}" for line in sorted(released - load(current))) or None)


if __name__ == "__main__":
    main(*sys.argv[1:])
