# SPDX-License-Identifier: MIT
"""Heartbeats and renewals do not wait behind data."""
import contextlib
import socket
import socketserver
import threading
import time

import pytest

from rig import until

BYTES_PER_S = 450000  # Each follower needs over 4 s for one large request, which is longer than the lease.
CHUNK = 8192


class Relay(socketserver.BaseRequestHandler):
    """Forwards to the server's member. All connections to that member share its bandwidth."""

    def handle(self):
        member = self.server.member
        until(lambda: member.port, "the member listens")
        with contextlib.suppress(OSError), socket.create_connection((member.host, member.port)) as upstream:
            threading.Thread(target=self.copy, args=(upstream, self.request, False), daemon=True).start()
            self.copy(self.request, upstream, True)

    def copy(self, source, target, is_slow):
        with contextlib.suppress(OSError):
            while data := source.recv(CHUNK):
                if is_slow:
                    time.sleep(self.server.reserve(len(data)))
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)


class Link(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, member):
        super().__init__((member.host, 0), Relay)
        self.member, self.url = member, "http://%s:%d" % self.server_address
        self.lock, self.free_at, self.bytes = threading.Lock(), 0, 0
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def reserve(self, size):
        with self.lock:
            now = time.monotonic()
            self.free_at, self.bytes = max(self.free_at, now) + size / BYTES_PER_S, self.bytes + size
            return self.free_at - now


@pytest.fixture
def links(site):
    links = [Link(site.member("lead_ms = 3000\n")) for _ in range(3)]
    yield links
    for link in links:
        link.shutdown()
        link.server_close()


def test_a_large_request_causes_no_failover(site, links):
    for link in links:
        link.member.start("--advertise", link.url, *(("--join", links[0].url) if link is not links[0] else ()))
    members = [link.member for link in links]
    until(lambda: [m["role"] != "joining" for m in members[0].members().values()] == [True] * 3, "all members vote")
    leader = site.leader(members)
    epoch = leader.view()["epoch"]
    assert leader.churn()
    assert leader.view()["epoch"] == epoch
    assert max(link.bytes for link in links) < 3000000, "the entry was sent twice"
