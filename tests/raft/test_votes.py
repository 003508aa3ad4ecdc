# SPDX-License-Identifier: MIT
"""Elections in which libraft alone would deadlock. The test plays the other member; see lib/store/raft/channel.h."""
import http.server
import json
import queue
import socket
import struct
import threading
import time

import pytest

from rig import WAIT_S, until

OWN_ID, TERM = 7, 5
STATUS, APPEND, APPENDED, VOTE, VOTED = 1, 2, 3, 4, 5
STANDBY, VOTER, CHANGE = 0, 1, 3
TICKET = (struct.pack("<2Q", 1, 2) + bytes(range(1, 49))).hex()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        body = json.dumps({"ticket": TICKET}, separators=(",", ":")).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.send_response(101)
        self.end_headers()
        self.close_connection = True
        while len(head := self.rfile.read(64)) == 64:
            kind, _, *values, count = struct.unpack("<8Q", head)
            for _ in range(count):
                self.rfile.read(struct.unpack("<3Q", self.rfile.read(24))[2])
            self.server.frames.put((kind, values))

    def log_message(self, *arguments):
        pass


def configuration(*servers):
    data = struct.pack("<BQ", 1, len(servers))
    for member_id, url, role in servers:
        data += struct.pack("<Q", member_id) + url.encode() + bytes([0, role])
    return data + bytes(-len(data) % 8)


class Leader:
    """It has added one real member, which does not know yet that it was promoted."""

    def __init__(self, site, server):
        self.frames, self.url = server.frames, "http://%s:%d" % server.server_address
        self.member = site.member("lead_ms = 600\n").start("--join", self.url)
        self.member_id = int(self.member.identity()[0], 16)

    def send(self, kind, values, entries=()):
        """Each frame has its own connection, because the member closes one that is silent."""
        credential = TICKET[:16] + struct.pack("<Q", self.member_id).hex() + TICKET[64:]
        with socket.create_connection((self.member.host, self.member.port), WAIT_S) as connection:
            connection.sendall(f"GET /api/v2/cluster/peer HTTP/1.1\r\nHost: {self.member.host}\r\n"
                               f"Authorization: Bearer {credential}\r\n\r\n".encode())
            assert connection.recv(1000).startswith(b"HTTP/1.1 101")
            status = STATUS, [0, 0, 1, time.time_ns() // 1000], [(0, self.url.encode())]
            for frame_kind, words, blobs in status, (kind, values, entries):
                connection.sendall(struct.pack("<8Q", frame_kind, OWN_ID, *(words + [0] * 5)[:5], len(blobs)))
                for entry_type, data in blobs:
                    connection.sendall(struct.pack("<3Q", entry_type, TERM, len(data)) + data)

    def ask(self, kind, values, entries=()):
        self.send(kind, values, entries)
        while (frame := self.frames.get(timeout=WAIT_S))[0] != kind + 1:
            pass
        return frame[1]


@pytest.fixture
def leader(site):
    server = http.server.ThreadingHTTPServer((site.host(9), 0), Handler)
    server.frames = queue.Queue()
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    leader = Leader(site, server)
    servers = [(OWN_ID, leader.url, VOTER), (leader.member_id, leader.member.url, STANDBY)]
    assert leader.ask(APPEND, [TERM, 0, 0, 1], [(CHANGE, configuration(servers[0]))])[:3] == [TERM, 0, 1]
    assert leader.ask(APPEND, [TERM, 1, TERM, 2], [(CHANGE, configuration(*servers))])[:3] == [TERM, 0, 2]
    yield leader
    server.shutdown()
    server.server_close()


def test_votes(leader):
    assert leader.ask(VOTE, [TERM - 2, 3, TERM, 0, 1])[:2] == [TERM, 0], "a denied pre-vote must name the newer term"
    until(lambda: leader.ask(VOTE, [TERM + 1, 3, TERM, 0, 1])[1], "a member votes before it learns of its promotion")
    assert leader.ask(VOTE, [TERM + 1, 1, TERM, 0, 0])[:2] == [TERM + 1, 0], "a shorter log must get no vote"
    assert leader.ask(VOTE, [TERM + 1, 3, TERM, 0, 0])[:2] == [TERM + 1, 1]
    assert leader.member.members()[leader.member.url]["role"] == "joining"
