# SPDX-License-Identifier: MIT
"""An HTTP/2 client that sends only what a test tells it to, for the cases that grpcio never produces."""

import socket
import struct
from collections import defaultdict
from types import SimpleNamespace
from urllib.parse import unquote

import grpc
import hpack

from harness import WAIT_S, cleanup

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE = 3, 4
NO_ERROR, REFUSED_STREAM, CANCEL, ENHANCE_YOUR_CALM = 0, 7, 8, 11
CODES = {str(code.value[0]): code.name for code in grpc.StatusCode}


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def framed(message, flag=0, length=None):
    return struct.pack(">BI", flag, len(message) if length is None else length) + message


def unframed(data):
    messages = []
    while data:
        end = 5 + int.from_bytes(data[1:5], "big")
        assert end <= len(data), "a message is cut off"
        messages.append(data[5:end])
        data = data[end:]
    return messages


def dial(server):
    peer = cleanup.enter_context(socket.create_connection(("127.0.0.1", server.port), WAIT_S))
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return peer


class Connection:
    """It never acknowledges the server's settings, so the server refuses excess streams one by one."""

    def __init__(self, server, window=65535, peer=None, preface=PREFACE):
        self.socket = peer or dial(server)
        self.input = cleanup.enter_context(self.socket.makefile("rb"))
        self.encoder, self.decoder = hpack.Encoder(), hpack.Decoder()
        self.streams = defaultdict(lambda: SimpleNamespace(fields={}, data=b"", ended=False, reset=None))
        self.settings, self.goaway, self.closed, self.pongs, self.last = {}, None, False, 0, -1
        self.socket.sendall(preface + frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, window)))

    def send(self, *parts):
        self.socket.sendall(frame(*parts))

    def start(self, path, body=b"", end=True, fields=(), method="POST", kind="application/grpc"):
        self.last += 2
        headers = [(":method", method), (":scheme", "http"), (":path", path), (":authority", "localhost"),
                   ("content-type", kind), ("te", "trailers"), *fields]
        self.socket.sendall(frame(HEADERS, END_HEADERS, self.last, self.encoder.encode(headers)) +
                            frame(DATA, END_STREAM if end else 0, self.last, body))
        return self.last

    def grant(self, stream, count):
        for target in 0, stream:
            self.send(WINDOW_UPDATE, 0, target, struct.pack(">I", count))

    def receive(self):
        try:
            head = self.input.read(9)
        except ConnectionResetError:
            head = b""
        self.closed = len(head) < 9
        if self.closed:
            return
        kind, flags, number = struct.unpack(">BBI", head[3:])
        payload, stream = self.input.read(int.from_bytes(head[:3], "big")), self.streams[number]
        stream.ended |= kind in (DATA, HEADERS) and bool(flags & END_STREAM)
        self.pongs += kind == PING
        if kind == DATA:
            stream.data += payload
        elif kind == HEADERS:
            stream.fields.update(self.decoder.decode(payload))
        elif kind == RST_STREAM:
            stream.reset = int.from_bytes(payload, "big")
        elif kind == SETTINGS:
            self.settings.update(struct.iter_unpack(">HI", payload))
        elif kind == GOAWAY:
            self.goaway = struct.unpack(">II", payload[:8])

    def until(self, condition):
        while not condition():
            assert not self.closed, f"the server closed the connection; GOAWAY: {self.goaway}"
            self.receive()

    def ping(self):
        """Returns when the server has read everything before it."""
        before = self.pongs
        self.send(PING, 0, 0, bytes(8))
        self.until(lambda: self.pongs > before)

    def outcome(self, number):
        stream = self.streams[number]
        self.until(lambda: stream.ended or stream.reset is not None)
        return stream

    def status(self, number):
        fields = self.outcome(number).fields
        return CODES[fields["grpc-status"]], unquote(fields.get("grpc-message", ""), errors="strict")

    def fails(self, code, text, *arguments, **options):
        status = self.status(self.start(*arguments, **options))
        assert status[0] == code and text in status[1], f"expected {code} with {text!r}, got {status}"
