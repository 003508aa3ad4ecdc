# SPDX-License-Identifier: MIT
"""grpcio clients for a scheduler. The messages come from the build."""

from types import SimpleNamespace

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from harness import BUILD, WAIT_S, Scheduler, cleanup

FILES = descriptor_pb2.FileDescriptorSet.FromString((BUILD / "proto" / "all.desc").read_bytes()).file
pool = descriptor_pool.DescriptorPool()
for file in FILES:
    pool.Add(file)
# Protocol Buffers 4.22 replaced the factory with a function.
class_of = getattr(message_factory, "GetMessageClass", None) or message_factory.MessageFactory(pool).GetPrototype


def message(name):
    """The class of a message, such as "dtss.v1.TaskSpec"."""
    return class_of(pool.FindMessageTypeByName(name))


def enum(name):
    """The numbers of an enum: enum("dtss.v1.TaskState").TASK_STATE_READY."""
    return SimpleNamespace(**{value.name: value.number for value in pool.FindEnumTypeByName(name).values})


class Method:
    """Call it with the fields of the request, or with a whole request. A stream of requests is an iterator."""

    def __init__(self, channel, service, method, metadata):
        self.takes, self.metadata = message(method.input_type[1:]), metadata
        shape = "_".join("stream" if many else "unary" for many in (method.client_streaming, method.server_streaming))
        self.callable = getattr(channel, shape)(f"/{service}/{method.name}", self.takes.SerializeToString,
                                                message(method.output_type[1:]).FromString)

    def invoke(self, function, request=None, timeout=WAIT_S, metadata=(), **fields):
        return function(self.takes(**fields) if request is None else request, timeout=timeout,
                        metadata=[*self.metadata, *dict(metadata).items()])

    def __call__(self, *request, **options):
        return self.invoke(self.callable, *request, **options)

    def future(self, *request, **options):
        return self.invoke(self.callable.future, *request, **options)


def stub(channel, service, token=None):
    """stub(channel, "dtss.v1.Scheduler").Get(id=1, timeout=5, metadata={"idempotency-key": "k"})"""
    metadata = [("authorization", f"Bearer {token}")] if token else []
    found, = (each for file in FILES for each in file.service if f"{file.package}.{each.name}" == service)
    return SimpleNamespace(**{method.name: Method(channel, service, method, metadata) for method in found.method})


def fails(code, text, function, *arguments, **options):
    """The call, or the rest of its stream, fails with that code and a message that has the text. Returns the error."""
    try:
        result = function(*arguments, **options)
        result = list(result) if hasattr(result, "__next__") else result
    except grpc.RpcError as error:
        assert error.code().name == code and text in error.details(), f"expected {code} with {text!r}, got {error}"
        return error
    raise AssertionError(f"expected {code}, got {str(result)[:500]}")


def channel(server, credentials=None, **options):
    """A connection of its own, which ignores the proxies in the environment."""
    options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1),
               *((f"grpc.{name}", value) for name, value in options.items())]
    target = f"127.0.0.1:{server.port}"
    return cleanup.enter_context(grpc.secure_channel(target, credentials, options) if credentials else
                                 grpc.insecure_channel(target, options))


class Server(Scheduler):
    channel = channel

    def stub(self, service="dtss.v1.Scheduler", token=None):
        return stub(self.channel(), service, token)
