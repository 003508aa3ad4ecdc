# SPDX-License-Identifier: MIT
"""The workarounds for libraft's defects. The test plays the other member; see lib/store/raft/channel.h."""
import http.server
import json
import os
import queue
import socket
import struct
import subprocess
import threading
import time
from pathlib import Path

import pytest

from harness import WAIT_S, until
from rig import STEADY

OWN_ID, TERM = 7, 5
STATUS, APPEND, APPENDED, VOTE, VOTED = 1, 2, 3, 4, 5
STANDBY, VOTER, CHANGE = 0, 1, 3
KNOWN, VERIFIED = 1, 2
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
            types = []
            for _ in range(count):
                entry_type, _, length = struct.unpack("<3Q", self.rfile.read(24))
                self.rfile.read(length)
                types.append(entry_type)
            self.server.frames.put((kind, values, types))

    def log_message(self, *arguments):
        pass


def configuration(*servers):
    data = struct.pack("<BQ", 1, len(servers))
    for member_id, url, role in servers:
        data += struct.pack("<Q", member_id) + url.encode() + bytes([0, role])
    return data + bytes(-len(data) % 8)


class Peer:
    """The member that the test plays. Set member to the real one."""

    def __init__(self, server):
        self.frames, self.url, self.member = server.frames, "http://%s:%d" % server.server_address, None
        self.traits = 0

    def send(self, kind, values, entries=()):
        """Each frame has its own connection, because the member closes one that is silent."""
        with socket.create_connection((self.member.host, self.member.port), WAIT_S) as connection:
            connection.sendall(f"GET /api/v2/cluster/peer HTTP/1.1\r\nHost: {self.member.host}\r\n"
                               f"Authorization: Bearer {self.member.credential()}\r\n\r\n".encode())
            assert connection.recv(1000).startswith(b"HTTP/1.1 101")
            status = STATUS, [0, 0, 1 << 40, time.time_ns() // 1000, self.traits], [(0, self.url.encode())]
            for frame_kind, words, blobs in status, (kind, values, entries):
                connection.sendall(struct.pack("<8Q", frame_kind, OWN_ID, *(words + [0] * 5)[:5], len(blobs)))
                for entry_type, data in blobs:
                    connection.sendall(struct.pack("<3Q", entry_type, TERM, len(data)) + data)

    def receive(self, kind):
        while (frame := self.frames.get(timeout=WAIT_S))[0] != kind:
            pass
        return frame[1:]

    def ask(self, kind, values, entries=()):
        self.send(kind, values, entries)
        return self.receive(kind + 1)[0]


@pytest.fixture
def peer(site):
    server = http.server.ThreadingHTTPServer((site.host(9), 0), Handler)
    server.frames = queue.Queue()
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    yield Peer(server)
    server.shutdown()
    server.server_close()


def test_votes_without_which_an_election_would_deadlock(site, peer):
    member = peer.member = site.member("lead_ms = 600\n").start("--join", peer.url)
    servers = [(OWN_ID, peer.url, VOTER), (int(member.identity()[0], 16), member.url, STANDBY)]
    assert peer.ask(APPEND, [TERM, 0, 0, 1], [(CHANGE, configuration(servers[0]))])[:3] == [TERM, 0, 1]
    assert peer.ask(APPEND, [TERM, 1, TERM, 2], [(CHANGE, configuration(*servers))])[:3] == [TERM, 0, 2]
    assert peer.ask(VOTE, [TERM - 2, 3, TERM, 0, 1])[:2] == [TERM, 0], "a denied pre-vote must name the newer term"
    until(lambda: peer.ask(VOTE, [TERM + 1, 3, TERM, 0, 1])[1], "a member votes before it learns of its promotion")
    assert peer.ask(VOTE, [TERM + 1, 1, TERM, 0, 0])[:2] == [TERM + 1, 0], "a shorter log must get no vote"
    assert peer.ask(VOTE, [TERM + 1, 3, TERM, 0, 0])[:2] == [TERM + 1, 1]
    assert member.members()[member.url]["role"] == "joining"


def test_a_change_of_members_begins_its_frame(site, peer):
    peer.member, = site.cluster(1, STEADY)
    assert peer.member.probe("/cluster/members", {"id": f"{OWN_ID:016x}", "url": peer.url})[0] == 200
    changes = set()

    def has_both_changes():
        (term, previous, *_), types = peer.receive(APPEND)
        assert CHANGE not in types[1:]
        if CHANGE in types and (previous == 0 or changes):
            changes.add(previous + 1)
        if previous and 1 not in changes:  # It has an empty log, so the leader goes back to the first entry.
            peer.send(APPENDED, [term, previous, 0])
        elif types:
            peer.send(APPENDED, [term, 0, previous + len(types)])
        return len(changes) >= 2 and 1 in changes

    until(has_both_changes, "the first list of members and the addition arrive")


def test_an_election_works_if_libraft_copies_its_entries(site):
    shim = site.path / "copying.so"
    flags = subprocess.check_output(["pkg-config", "--cflags", "raft"], text=True).split()
    subprocess.run([os.environ.get("CC", "cc"), "-shared", "-fPIC", *flags, "-o", shim,
                    Path(__file__).with_name("copying_libraft.c"), "-ldl"], check=True)
    site.env.update(LD_PRELOAD=str(shim), ASAN_OPTIONS="verify_asan_link_order=0")
    members = site.cluster(2)
    site.submit(members, "before")
    for member in members:
        member.kill()
    for member in members:
        member.start()
    until(lambda: any(m.process.poll() is not None or m.leads() for m in members), "a leader")
    assert [m.process.poll() for m in members] == [None, None]
    assert site.names(members) == ["before"]


def test_a_member_that_has_the_log_is_promoted_only_once_it_has_verified_it(site, peer):
    member, = site.cluster(1, STEADY)
    peer.member, peer.traits, last = member, KNOWN, 0
    assert member.probe("/cluster/members", {"id": f"{OWN_ID:016x}", "url": peer.url})[0] == 200

    def role_after_an_acknowledgment():
        nonlocal last
        (term, previous, *_), types = peer.receive(APPEND)
        last = max(last, previous + len(types))
        peer.send(APPENDED, [term, 0, last])
        return member.members()[peer.url]["role"]

    assert {role_after_an_acknowledgment() for _ in range(25)} == {"joining"}
    peer.traits |= VERIFIED
    until(lambda: role_after_an_acknowledgment() == "voter", "it is promoted")
