# SPDX-License-Identifier: MIT
"""The gRPC transport: the port, limits, access, health and reflection."""

import gzip
import json
import os
import random
import re
import shutil
import socket
import ssl
import struct
import time
from pathlib import Path

import grpc
import pytest
from google.protobuf import descriptor_pb2

import frames
from frames import Connection, dial, frame, framed, unframed
from harness import BUILD, WAIT_S, cleanup, same, scenario, until
from harness.admin import admin_path, connect_admin
from stubs import Server, fails, message, stub

pytestmark = pytest.mark.time_limit(540)

HEALTH, SCHEDULER = "grpc.health.v1.Health", "dtss.v1.Scheduler"
CHECK = f"/{HEALTH}/Check"
SUBMIT, GET, WAIT, LOGS = (f"/{SCHEDULER}/{name}" for name in ("Submit", "Get", "Wait", "Logs"))
SERVING, NOT_SERVING, SERVICE_UNKNOWN = 1, 2, 3
TRUE = [{"argv": ["true"]}]
TOKEN = "a-token-for-the-tests-of-grpc"
TIMEOUTS = "".join(f"http_{name} = 600000\n" for name in ("head_ms", "body_ms", "body_ms_max", "idle_ms", "write_ms"))


def start(config="", store="memory"):
    """The time limits are out of reach unless the test sets them."""
    unset = [line for line in TIMEOUTS.splitlines(True) if f"{line.split()[0]} " not in config]
    return Server(store, "".join(unset) + config)


def request(name, **fields):
    return framed(message(f"dtss.v1.{name}Request")(**fields).SerializeToString())


def metric(server, name):
    with connect_admin(admin_path(server.url, os.environ)) or dial(server) as peer, peer.makefile("rb") as stream:
        peer.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        found = re.search(f"^dtss_{re.escape(name)} (.*)$", stream.read().decode(), re.M)
    return int(found[1]) if found else 0


def counted(server, method, code):
    return metric(server, f'grpc_calls_total{{method="{method}",code="{code}"}}')


def await_calls(server, count):
    until(lambda: metric(server, "grpc_calls") == count)


def sockets(server):
    def target(link):
        try:
            return os.readlink(link)
        except FileNotFoundError:
            return ""
    return sum(target(link).startswith("socket:") for link in Path(f"/proc/{server.process.pid}/fd").iterdir())


def trailers(error):
    return dict(error.trailing_metadata())


def finished_with_output(server, size):
    agent = server.agent("w")
    task = server.submit(argv=["head", "-c", str(size), "/dev/zero"])
    server.dtss("wait", task)
    agent.stop()
    return task


# ---- the port ----

@scenario
def one_port_serves_both_protocols():
    server = start()
    before = sockets(server)
    silent, slow, post = dial(server), dial(server), dial(server)
    post.sendall(b"P")
    for byte in frames.PREFACE:
        slow.sendall(bytes([byte]))
        assert server.leads()  # The server has run since the byte arrived.
    post.sendall(b'OST /api/v2/tasks HTTP/1.0\r\nContent-Length: 17\r\n\r\n{"argv":["true"]}')
    same(post.recv(12, socket.MSG_WAITALL)[-3:], b"201")
    connection = Connection(server, peer=slow, preface=b"")
    same(connection.status(connection.start(GET, request("Get", id=1))), ("OK", ""))
    same(server.stub().Get(id=1).id, 1)
    same([metric(server, "grpc_connections"), counted(server, GET, "OK")], [2, 2])
    silent.sendall(b"PRI")
    for peer in silent, slow, post:
        peer.shutdown(socket.SHUT_WR)
    until(lambda: sockets(server) == before + 1)
    dial(server)
    assert server.leads()
    server.stop()


@scenario
def other_http2_requests_are_rejected():
    server = start()
    connection = Connection(server)
    for method, kind, status in (("GET", "text/plain", "415"), ("POST", "application/grpc-web", "415"),
                                 ("POST", "application/grpc+json", "415"), ("GET", "application/grpc", "405")):
        stream = connection.outcome(connection.start(CHECK, method=method, kind=kind))
        same((stream.fields[":status"], b"use HTTP/1.1 for the HTTP API" in stream.data), (status, True))
    same(connection.outcome(connection.start("/", method="HEAD", kind="text/plain")).data, b"")
    same(connection.status(connection.start(CHECK, framed(b""), kind="application/grpc+proto")), ("OK", ""))
    connection.fails("UNIMPLEMENTED", "there is no method /a.B/C%", "/a.B/C%", framed(b""))
    connection.fails("UNIMPLEMENTED", "there is no method /\u00e9xx", "/\u00e9" + "x" * 500, framed(b""))
    same(counted(server, "", "UNIMPLEMENTED"), 2)


@scenario
def bytes_after_a_protocol_error_are_not_a_request():
    server = start()
    before = sockets(server)
    connection = Connection(server)
    connection.ping()
    hidden = b'POST /api/v2/tasks HTTP/1.0\r\nContent-Length: 17\r\n\r\n{"argv":["true"]}'
    server.freeze()
    connection.socket.sendall(frame(frames.DATA, 0, 0).ljust(65536, b"\0") + hidden)  # One read takes 64 KiB.
    server.thaw()
    connection.until(lambda: connection.closed)
    until(lambda: sockets(server) == before)
    same(server.call("/tasks")["tasks"], [])


@scenario
def health_reports_each_service():
    server = start()
    health = server.stub(HEALTH)
    same([health.Check(service=name).status for name in ("", SCHEDULER, "titan.ManagerService")], [SERVING] * 3)
    fails("NOT_FOUND", 'there is no service "dtss.v1"', health.Check, service="dtss.v1")
    watchers = health.Watch(), health.Watch(service="nothing")
    same([next(watcher).status for watcher in watchers], [SERVING, SERVICE_UNKNOWN])
    crowd = [Connection(server) for _ in range(4)]
    streams = [(each, each.start(f"/{HEALTH}/Watch", framed(b""))) for each in crowd for _ in range(250)]
    until(lambda: counted(server, f"/{HEALTH}/Watch", "RESOURCE_EXHAUSTED") == 2)
    await_calls(server, len(streams))
    server.stop()
    for watcher in watchers:
        fails("UNAVAILABLE", "", list, watcher)


@scenario
def reflection_describes_the_services():
    server = start()
    for version in "v1", "v1alpha":
        method = server.stub(f"grpc.reflection.{version}.ServerReflection").ServerReflectionInfo

        def ask(*requests):
            return list(method(iter([method.takes(**fields) for fields in requests]), metadata={"idempotency-key": "k"}))

        def files(response):
            return [descriptor_pb2.FileDescriptorProto.FromString(file).name
                    for file in response.file_descriptor_response.file_descriptor_proto]

        listed, = ask({"list_services": "", "host": "h"})
        names = sorted(service.name for service in listed.list_services_response.service)
        same(names, [SCHEDULER, HEALTH, "grpc.reflection.v1.ServerReflection",
                     "grpc.reflection.v1alpha.ServerReflection", "titan.ManagerService"])
        same(listed.original_request.host, "h")
        assert all(map(files, ask(*({"file_containing_symbol": name} for name in names))))
        for response in ask({"file_by_filename": "dtss/v1/scheduler.proto"}, *(
                {"file_containing_symbol": f"dtss.v1.{name}"}
                for name in ("Scheduler.Get", "Task", "Task.id", "TaskState", "SubmitResponse.Entry"))):
            same(files(response), ["dtss/v1/scheduler.proto", "google/protobuf/timestamp.proto"])
        unknown = [{"file_containing_symbol": name} for name in ("", "dtss.v1", "dtss.v1.Tas", "dtss.v1.Task.id.x")]
        unknown += [{"file_by_filename": "x"}, {"all_extension_numbers_of_type": "x"},
                    {"file_containing_extension": {"containing_type": "dtss.v1.Task", "extension_number": 1}}]
        same([response.error_response.error_code for response in ask(*unknown, {})], [5] * len(unknown) + [3])
        numbers, = ask({"all_extension_numbers_of_type": "dtss.v1.Task"})
        same(numbers.all_extension_numbers_response.base_type_name, "dtss.v1.Task")
        same(len(ask(*[{"file_containing_symbol": SCHEDULER}] * 100)), 100)


# ---- bad requests ----

@scenario
def malformed_requests_get_a_clear_status():
    server = start()
    connection = Connection(server)
    get = request("Get", id=1)
    for code, text, path, body in [
        ("INVALID_ARGUMENT", "the field at byte 2 is malformed or cut off", GET, framed(b"\x08\x01\x08")),
        ("INVALID_ARGUMENT", "the field at byte 0 is malformed", GET, framed(b"\x0b\x0c")),
        ("INVALID_ARGUMENT", "id: expected wire type 0, not 2", GET, framed(b"\x0a\x01a")),
        ("INVALID_ARGUMENT", "dtss.v1.GetRequest that this scheduler knows, not field number 15", GET,
         framed(b"\x08\x01\x78\x01")),
        ("INVALID_ARGUMENT", "state[0]: expected a packed list", f"/{SCHEDULER}/List", framed(b"\x22\x01\x80")),
        ("INVALID_ARGUMENT", "service: expected valid UTF-8", CHECK, framed(b"\x0a\x01\xc3\xa8\x01\x00")),
        ("INTERNAL", "in the middle of a message, after 6 bytes", GET, get[:-1]),
        ("INTERNAL", "in the middle of a message, after 3 bytes", GET, get[:3]),
        ("INTERNAL", "the compression flag of the message is 1", GET, framed(b"", flag=1)),
        ("UNIMPLEMENTED", "takes one request message, but got none", GET, b""),
        ("UNIMPLEMENTED", "takes one request message, but got more", SUBMIT, request("Submit", tasks=TRUE) * 2),
    ]:
        connection.fails(code, text, path, body)
    for text, fields in [*(("grpc-timeout: expected 1 to 8 digits", [("grpc-timeout", value)])
                           for value in ("1", "S", "1s", "-1S", "123456789S", "1SS")),
                         ("authorization: expected at most one", [("authorization", "a")] * 2),
                         ("without control characters", [("authorization", "Bearer \x01")]),
                         ("Get does not accept this metadata", [("idempotency-key", "k")])]:
        connection.fails("INVALID_ARGUMENT", text, GET, get, fields=fields)
    same(connection.status(connection.start(CHECK, framed(b"\x78\x01"), fields=[("grpc-timeout", "99999999H")])),
         ("OK", ""))
    error = fails("INVALID_ARGUMENT", "tasks[1].argv[2]: expected text without a NUL", server.stub().Submit,
                  tasks=[*TRUE, {"argv": ["rm", "-r", "a\0b"]}])
    same(trailers(error), {"dtss-code": "INVALID", "dtss-reason": "INVALID", "dtss-field": "tasks[1].argv[2]"})
    same(server.call("/tasks")["tasks"], [])


@scenario
def gzip_requests_are_accepted_within_the_limits():
    server = start()
    api = stub(server.channel(default_compression_algorithm=2), SCHEDULER)
    if (BUILD / "zlib.no").exists():
        fails("UNIMPLEMENTED", "built without zlib1g-dev", api.Submit, tasks=TRUE * 1000)
        return
    argv = ["echo", "a" * 40000]
    same(api.Get(id=api.Submit(tasks=[{"argv": argv}]).tasks[0].id).spec.argv, argv)
    connection, packed = Connection(server), gzip.compress(b"\x08\x01")
    for code, text, path, data in [
        ("OK", "", GET, packed),
        ("OK", "", CHECK, gzip.compress(b"")),
        ("OK", "", CHECK, gzip.compress(b"\x78\x01" * 128)),
        ("RESOURCE_EXHAUSTED", "decompressed: expected at most 256 bytes", CHECK, gzip.compress(bytes(257))),
        ("RESOURCE_EXHAUSTED", "decompressed: expected at most 8388608", GET, gzip.compress(bytes(9 << 20))),
        *(("INTERNAL", "one complete gzip stream", GET, bad) for bad in (b"", b"plain", packed[:-1], packed + b"x")),
    ]:
        connection.fails(code, text, path, framed(data, flag=1), fields=[("grpc-encoding", "gzip")])
        same(connection.streams[connection.last].fields["grpc-accept-encoding"], "identity,gzip")
    connection.fails("UNIMPLEMENTED", "expected gzip or identity", GET, framed(b"x", flag=1),
                     fields=[("grpc-encoding", "snappy")])
    same(connection.streams[connection.last].fields["grpc-accept-encoding"], "identity,gzip")


@scenario
def oversized_requests_are_rejected():
    server = start()
    scheduler, connection = server.stub(), Connection(server)
    fails("RESOURCE_EXHAUSTED", "expected at most 8388608", scheduler.Submit, tasks=[{"argv": ["x" * 2 ** 23]}])
    fails("RESOURCE_EXHAUSTED", "expected at most 256", server.stub(HEALTH).Check, service="x" * 256)
    fails("RESOURCE_EXHAUSTED", "of memory when decoded", server.channel().unary_unary(SUBMIT), b"\x0a\x00" * 10 ** 6,
          timeout=WAIT_S)
    fails("RESOURCE_EXHAUSTED", "at most 64 fields and 8192 bytes", scheduler.Get, id=1, metadata={"a": "b" * 8192})
    connection.fails("RESOURCE_EXHAUSTED", "not 70 fields", GET, fields=[("a", "b")] * 64)
    connection.fails("RESOURCE_EXHAUSTED", "has 4294967295 bytes", GET, framed(b"", length=2 ** 32 - 1), end=False)
    connection.until(lambda: connection.streams[connection.last].reset == frames.NO_ERROR)
    same(len(scheduler.Submit(tasks=[{"argv": ["x" * 30000]}] * 200).tasks), 200)


@scenario
def damaged_requests_do_no_harm():
    server = start()
    connection, choose = Connection(server, window=2 ** 30), random.Random(1)
    connection.grant(connection.start(CHECK, framed(b"")), 2 ** 30 - 1)
    samples = [(SUBMIT, request("Submit", tasks=[{"argv": ["a", "\u00e9"], "name": "n", "env": {"A": "b"}}] * 2)),
               (f"/{SCHEDULER}/List", request("List", ids=[1, 300], state=[1], queue="q", limit=2))]
    for path, sample in samples * 400:
        damaged = bytearray(sample[5:])
        for _ in range(choose.randint(1, 3)):
            damaged[choose.randrange(len(damaged))] ^= 1 << choose.randrange(8)
        status = connection.status(connection.start(path, framed(bytes(damaged))))
        assert status[0] in ("OK", "INVALID_ARGUMENT", "NOT_FOUND"), (status, damaged)
    server.stop()


# ---- time, cancellation and flow control ----

@scenario
def deadlines_are_honoured():
    server = start()
    server.submit()
    connection = Connection(server)
    began = time.monotonic()
    connection.fails("DEADLINE_EXCEEDED", "the deadline", WAIT, request("Wait", id=1),
                     fields=[("grpc-timeout", "200m")])
    assert time.monotonic() - began >= 0.2
    connection.fails("DEADLINE_EXCEEDED", "the deadline", SUBMIT, request("Submit", tasks=TRUE),
                     fields=[("grpc-timeout", "0n")])
    same(len(server.call("/tasks")["tasks"]), 1)
    fails("DEADLINE_EXCEEDED", "", server.stub().Logs, id=1, follow=True, timeout=0.2)
    closed = Connection(server, window=0)  # The status cannot overtake the response, so the stream is reset.
    stream = closed.outcome(closed.start(GET, request("Get", id=1), fields=[("grpc-timeout", "300m")]))
    assert stream.reset == frames.CANCEL or stream.fields["grpc-status"] == "4", stream
    await_calls(server, 0)


@scenario
def cancelled_calls_are_released():
    server = start(store="sqlite:s.db")
    server.submit()
    scheduler = server.stub()
    calls = [scheduler.Wait.future(id=1), scheduler.Logs(id=1, follow=True), scheduler.Watch()]
    connection = Connection(server)
    connection.start(WAIT, request("Wait", id=1))
    connection.start(SUBMIT, request("Submit", tasks=TRUE)[:-1], end=False)
    await_calls(server, 5)
    for call in calls:
        call.cancel()
    await_calls(server, 2)
    for _ in range(50):  # Some of these are cancelled while the store commits.
        connection.send(frames.RST_STREAM, 0, connection.start(SUBMIT, request("Submit", tasks=TRUE)),
                        struct.pack(">I", frames.CANCEL))
    connection.ping()
    connection.socket.shutdown(socket.SHUT_RDWR)
    await_calls(server, 0)
    same([counted(server, WAIT, "CANCELLED"), server.call("/tasks/1")["state"]], [2, "ready"])
    server.stop()
    assert server.log().endswith("stopped\n"), server.log()


@scenario
def flow_control_holds_back_one_stream():
    server, size = start(), 900000
    task = finished_with_output(server, size)
    connection = Connection(server, window=1000)
    logs = connection.start(LOGS, request("Logs", id=task))
    connection.until(lambda: len(connection.streams[logs].data) == 1000)
    same(connection.status(connection.start(CHECK, framed(b""))), ("OK", ""))
    same([len(connection.streams[logs].data), counted(server, LOGS, "OK")], [1000, 0])
    connection.grant(logs, 2 * size)
    same(connection.status(logs), ("OK", ""))
    parts = map(message("dtss.v1.LogsResponse").FromString, unframed(connection.streams[logs].data))
    same(b"".join(part.data for part in parts), bytes(size))
    fills_the_socket(lambda: Connection(server, window=2 ** 30), task, size)


def fills_the_socket(connect, task, size, fields=()):
    """The client allows more than the kernel can buffer, and reads only after the server has run."""
    connection = connect()
    streams = [connection.start(LOGS, request("Logs", id=task), fields=fields) for _ in range(12)]
    connection.send(frames.WINDOW_UPDATE, 0, 0, struct.pack(">I", 2 ** 30))
    other = connect()
    for _ in range(100):
        other.ping()
    for stream in streams:
        same(connection.status(stream), ("OK", ""))
        same(sum(len(message("dtss.v1.LogsResponse").FromString(part).data)
                 for part in unframed(connection.streams[stream].data)), size)


@scenario
def streams_per_connection_are_limited():
    server = start("grpc_streams_max = 3\n")
    server.submit()
    connection = Connection(server)
    streams = [connection.start(WAIT, request("Wait", id=1)) for _ in range(4)]
    same(connection.outcome(streams.pop()).reset, frames.REFUSED_STREAM)
    same(connection.settings[frames.MAX_CONCURRENT_STREAMS], 3)
    scheduler = server.stub()
    scheduler.Get(id=1)
    queued = [scheduler.Wait.future(id=1) for _ in range(10)]
    await_calls(server, 6)
    server.call("/tasks/1/cancel", {})
    same([call.result().id for call in queued], [1] * 10)
    same([connection.status(stream)[0] for stream in streams], ["OK"] * 3)


@scenario
def slow_clients_are_limited():
    server = start("http_body_ms = 200\nhttp_write_ms = 200\n")
    Connection(server).fails("DEADLINE_EXCEEDED", "timeout while reading the request", GET, b"\0\0", end=False)
    closed = Connection(server, window=0)
    watch = closed.start(f"/{SCHEDULER}/Watch", framed(b""))
    same(closed.outcome(closed.start(CHECK, framed(b""))).reset, frames.ENHANCE_YOUR_CALM)
    same(closed.streams[watch].reset, None)
    server = start("http_head_ms = 1000\n")
    connection = Connection(server)
    connection.send(frames.HEADERS, 0, 1, b"\x83")
    connection.until(lambda: connection.closed)
    server = start("http_idle_ms = 2000\n")
    busy = Connection(server)
    busy.start(f"/{SCHEDULER}/Watch", framed(b""))
    idle = Connection(server)
    idle.until(lambda: idle.closed)
    same(idle.goaway, (0, frames.NO_ERROR))
    busy.ping()
    same(busy.goaway, None)


@scenario
def connections_count_towards_the_http_limit():
    server = start("http_address_connections_max = 2\n")
    connections = [Connection(server) for _ in range(2)]
    for connection in connections:
        connection.ping()
    same(dial(server).recv(1), b"")


@scenario
def a_shutdown_ends_streams_and_completes_requests():
    server = start(store="sqlite:s.db")
    server.submit()
    scheduler, connection, stalled = server.stub(), Connection(server), Connection(server, window=0)
    wait, logs, watch = scheduler.Wait.future(id=1), scheduler.Logs(id=1, follow=True), scheduler.Watch()
    stalled.start(f"/{SCHEDULER}/Watch", framed(b""))
    body = request("Submit", tasks=TRUE)
    submit = connection.start(SUBMIT, body[:3], end=False)
    await_calls(server, 5)
    server.process.terminate()
    connection.until(lambda: connection.goaway)
    same(connection.goaway, (submit, frames.NO_ERROR))
    for ended in wait.result, lambda: logs, lambda: watch:
        fails("UNAVAILABLE", "the scheduler is shutting down", ended)
    connection.send(frames.DATA, frames.END_STREAM, submit, body[3:])
    same(connection.status(submit), ("OK", ""))
    same(server.process.wait(WAIT_S), 0)
    assert server.log().endswith("stopped\n"), server.log()
    same(Server().stub().Get(id=2).id, 2)


# ---- access ----

@scenario
def a_token_file_protects_everything_but_health():
    Path("token").write_text(TOKEN)
    Path("token").chmod(0o600)
    server = start("token-file = token\n")
    for token in None, TOKEN + "x":
        fails("UNAUTHENTICATED", "token", server.stub(token=token).Submit, tasks=TRUE)
        fails("UNAUTHENTICATED", "token", server.stub("titan.ManagerService", token).ListJobs)
        reflection = server.stub("grpc.reflection.v1.ServerReflection", token)
        fails("UNAUTHENTICATED", "token", reflection.ServerReflectionInfo, iter([]))
    assert f"denied a request from 127.0.0.1 for {SUBMIT}: " in server.log(), server.log()
    same(server.stub(HEALTH).Check().status, SERVING)
    same(server.stub(token=TOKEN).Submit(tasks=TRUE).tasks[0].id, 1)


@scenario
@pytest.mark.needs("tls")
def roles_revocation_and_audit_apply():
    server = start(store="sqlite:s.db")
    alice, bob, reader = (server.stub(token=server.dtss("token", "create", name, "--role", role).strip())
                          for name, role in (("alice", "submitter"), ("bob", "submitter"), ("reader", "reader")))
    alice.Submit(tasks=TRUE * 2)
    same(reader.Get(id=1).id, 1)
    fails("PERMISSION_DENIED", "", reader.Submit, tasks=TRUE)
    fails("PERMISSION_DENIED", "", reader.Cancel, id=1)
    same(list(bob.List().tasks), [])
    assert f"denied a request from reader at 127.0.0.1 for /{SCHEDULER}/Cancel: " in server.log()
    alice.Cancel(id=2)
    entries = json.dumps([entry for entry in server.call("/audit")["entries"] if "cancel" in json.dumps(entry)])
    assert "alice" in entries and "127.0.0.1" in entries, entries
    wait, logs, watch, other = alice.Wait.future(id=1), alice.Logs(id=1, follow=True), alice.Watch(), reader.Watch()
    await_calls(server, 4)
    server.dtss("token", "revoke", "alice")
    for ended in wait.result, lambda: logs, lambda: watch, lambda: alice.Get(id=1):
        fails("UNAUTHENTICATED", "token", ended)
    await_calls(server, 1)
    assert other.is_active()
    fails("UNAUTHENTICATED", "token", server.stub().Get, id=1)  # The account of a TCP client does not count.


@scenario
@pytest.mark.needs("root")
def other_local_users_are_rejected():
    server = start()
    os.seteuid(65534)
    peer = socket.socket()  # A socket belongs to the user who creates it.
    os.seteuid(0)
    peer.settimeout(WAIT_S)
    peer.connect(("127.0.0.1", server.port))
    Connection(server, peer=cleanup.enter_context(peer)).fails("PERMISSION_DENIED", "", GET, request("Get", id=1))


@scenario
def tls_chooses_the_protocol_by_alpn(certificates):
    for name in "ca.pem", "good.pem", "good.key":
        shutil.copy(certificates / name, name)
    plain = start(store="sqlite:s.db")
    size = 900000
    task = finished_with_output(plain, size)
    token = plain.dtss("token", "create", "alice", "--role", "reader").strip()
    plain.stop()
    server = Server(config=f"{TIMEOUTS}tls-cert = good.pem\ntls-key = good.key\ntls-client-ca = ca.pem\n")
    before, ca = sockets(server), Path("ca.pem").read_bytes()

    def secure(protocols, version=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile="ca.pem")
        context.maximum_version = version
        context.set_alpn_protocols(protocols)
        context.options &= ~getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
        return context.wrap_socket(dial(server), server_hostname="localhost", suppress_ragged_eofs=False)

    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        with secure(["h2", "http/1.1"], version) as browser:
            same(browser.selected_alpn_protocol(), "http/1.1")
            browser.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            same(browser.recv(12)[-3:], b"200")
        connection = Connection(server, peer=secure(["h2"], version))
        same(connection.status(connection.start(CHECK, framed(b""))), ("OK", ""))
        connection.socket.shutdown(socket.SHUT_WR)
        connection = Connection(server, peer=secure(["h2"], version))
        connection.ping()
        connection.send(frames.GOAWAY, 0, 0, bytes(8))
        connection.until(lambda: connection.closed)  # This raises SSLEOFError unless the server sends close_notify.
    until(lambda: sockets(server) == before)
    fills_the_socket(lambda: Connection(server, window=2 ** 30, peer=secure(["h2"])), task, size,
                     [("authorization", f"Bearer {token}")])
    reader = stub(server.channel(grpc.ssl_channel_credentials(ca)), SCHEDULER, token)
    same(sum(len(part.data) for part in reader.Logs(id=task)), size)
    fails("PERMISSION_DENIED", "", reader.Submit, tasks=[{"argv": ["x" * 30000]}] * 100)
    mutual = grpc.ssl_channel_credentials(ca, (certificates / "client.key").read_bytes(), (certificates / "client.pem").read_bytes())
    fails("PERMISSION_DENIED", "alice", stub(server.channel(mutual), SCHEDULER).Submit, tasks=TRUE)
    fails("UNAVAILABLE", "", server.stub(HEALTH).Check)
    assert "it sent plain HTTP" in server.log()
    server.stop()


def channel_of_the_manual(*servers):
    with open(os.environ["DTSS_SOURCE"] + "/man/dtss_grpc.7") as page:
        recipe = re.search(r"^config = .*?(?=^\.Ed)", page.read(), re.M | re.S).group()
    recipe = recipe.replace("[(", '[("grpc.enable_http_proxy", 0), (')
    names = {"grpc": grpc, "json": json}
    exec(re.sub(r'(?<=ipv4:)[^"]+', ",".join(each.url.removeprefix("http://") for each in servers), recipe), names)
    grpc.channel_ready_future(names["channel"]).result(30)
    return names["channel"]


@scenario
def a_standby_is_unavailable_until_it_leads(database):
    leader = start("lead_ms = 3000\n", database.url)
    until(leader.leads)
    standby = start("lead_ms = 3000\n", database.url)
    leader.stub().Submit(tasks=TRUE)
    until(lambda: standby.request("/tasks").status == 307)
    either = stub(channel_of_the_manual(standby, leader), "dtss.v1.Scheduler")
    same([either.Get(id=1).id for _ in range(4)], [1] * 4)
    for call in lambda: standby.stub().Get(id=1), standby.stub().Watch, standby.stub("titan.ManagerService").ListJobs:
        error = fails("UNAVAILABLE", f"this scheduler is a standby; the leader is {leader.url}", call)
        same(trailers(error), {"dtss-code": "NOT_LEADER", "dtss-reason": "NOT_LEADER", "dtss-leader": leader.url})
    reflection = standby.stub("grpc.reflection.v1.ServerReflection").ServerReflectionInfo
    assert next(reflection(iter([reflection.takes(list_services="")]))).list_services_response.service
    old, new, scheduler = leader.stub(HEALTH).Watch(), standby.stub(HEALTH).Watch(), leader.stub()
    same([next(old).status, next(new).status], [SERVING, NOT_SERVING])
    wait, logs, watch = scheduler.Wait.future(id=1), scheduler.Logs(id=1, follow=True), scheduler.Watch()
    await_calls(leader, 5)  # One is the health check of the channel to both.
    leader.freeze()
    same(next(new).status, SERVING)
    until(lambda: standby.request("/tasks").status == 200)
    same(standby.stub().Get(id=1).id, 1)
    leader.thaw()
    same(next(old).status, NOT_SERVING)
    until(lambda: all(either.Get.future(id=1).exception() is None for _ in range(4)))
    for ended in wait.result, lambda: logs, lambda: watch:
        fails("UNAVAILABLE", "", ended)
