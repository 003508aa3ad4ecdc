# SPDX-License-Identifier: MIT
"""Proxies that put a server at a distance, and record the round trips to PostgreSQL."""
import queue
import socket
import threading
import time
from typing import NamedTuple

from .process import cleanup
from .proxy import Proxy, shut_down


class DelayingProxy(Proxy):
    """Adds half of round_trip_ms to each direction of any TCP traffic. It does not limit the bandwidth.

    Connecting is not delayed, whereas it takes a round trip on a real network; the attribute connections counts it.
    """

    def __init__(self, target, round_trip_ms=0, site=cleanup):
        self.round_trip_ms = round_trip_ms
        super().__init__(target, site)

    def copy(self, source, sink, client):
        if not self.round_trip_ms:
            return super().copy(source, sink, client)
        in_flight = queue.SimpleQueue()
        sender = threading.Thread(target=self.deliver, args=(in_flight, sink), daemon=True)
        sender.start()
        data = True
        while data:
            try:
                data = source.recv(self.chunk)
            except OSError:
                data = b""
            if data and not self.allows(data, client, source is client):
                data = b""
            in_flight.put((time.monotonic() + self.round_trip_ms / 2000, data))
        sender.join()

    def deliver(self, in_flight, sink):
        try:
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                due, data = in_flight.get()
                time.sleep(max(0, due - time.monotonic()))
                if not data:
                    return shut_down(sink, socket.SHUT_WR)
                sink.sendall(data)
        except OSError:
            shut_down(sink)


class Trip(NamedTuple):
    connection: socket.socket
    sql: str


class PostgresProxy(DelayingProxy):
    """Appends a Trip to the list trips whenever a client has to wait for the server, except during its login.

    Clients must not use encryption: connect with self.conninfo.
    """

    def __init__(self, postgres, round_trip_ms=0, site=cleanup):
        self.trips, self.unparsed, self.statements = [], {}, {}
        super().__init__(postgres, round_trip_ms, site)
        self.conninfo = f"{postgres.conninfo} port={self.port} sslmode=disable gssencmode=disable"

    def allows(self, data, client, is_request):
        if not is_request:
            return True
        pending = self.unparsed.setdefault(client, bytearray(b"\0"))  # The startup message lacks the type byte.
        pending += data
        while len(pending) >= 5 and len(pending) >= (end := 1 + int.from_bytes(pending[1:5], "big")):
            kind = chr(pending[0])
            if kind in "PQ":  # Parse has the statement's name before its text, and Query has only the text.
                self.statements[client] = pending[5:end].split(b"\0")[kind == "P"].decode()
            if kind in "SQc":  # Sync, Query, CopyDone
                self.trips.append(Trip(client, self.statements[client]))
            del pending[:end]
        return True
