# SPDX-License-Identifier: MIT
"""Transfers over slow lines."""
import hashlib
import os
import select
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import Client, Proxy, Scheduler, has, receive, same, scenario, set_wait_limit, until

pytestmark = [pytest.mark.needs("files"), pytest.mark.time_limit(900)]

BLOCK = 2 << 20
TOKEN = "a-token-for-thin-lines"


class ThinLine(Proxy):
    """All connections share `rate` bytes a second in each direction. `sent` counts those towards the scheduler."""

    chunk = 8192

    def __init__(self, target, rate):
        self.rate, self.sent, self.free_at, self.lock = rate, 0, {True: 0, False: 0}, threading.Lock()
        super().__init__(target)
        # With the defaults of loopback, the sockets would take a whole block at once.
        self.listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32768)

    def allows(self, data, client, is_request):
        with self.lock:
            self.sent += len(data) * is_request
            due = self.free_at[is_request] = max(self.free_at[is_request], time.monotonic()) + len(data) / self.rate
        time.sleep(max(0, due - time.monotonic()))
        return True

    def agent(self, name, slots=1):
        agent = Client(self.url, token=TOKEN).agent(name, "--slots", slots, "--queues", name, "--grace", 1)
        return agent.prints("registered")


def begin_block(server, data, sent, token=TOKEN):
    """Send the first bytes of a block, and return the connection."""
    path = "/files/blocks/" + hashlib.sha256(data).hexdigest()
    return server.send(path, data[:sent], {"Content-Length": len(data)}, token=token)


def trickle(server, token):
    """Send a block at 2,000 bytes a second for 34 s. Return the status, or the seconds after which it was cut off."""
    data, start = os.urandom(108000), time.monotonic()
    connection = begin_block(server, data, 40000, token)
    for at in range(40000, len(data), 2000):
        if select.select([connection.sock], [], [], 1)[0]:
            return "cut", time.monotonic() - start
        connection.sock.sendall(data[at:at + 2000])
    return "status", receive(connection).status


@scenario
def slow_transfers_finish():
    """Each of these takes over half a minute, so they run side by side."""
    set_wait_limit(150)
    server, limited = Scheduler(token=TOKEN), Scheduler("sqlite:limited.db", "http_body_ms_max = 30000\n", token=TOKEN)
    files, up, down = ThinLine(server, 1250000), ThinLine(server, 60000), ThinLine(server, 60000)
    files.agent("files", 24), up.agent("up"), down.agent("down"), server.agent("near", "--queues", "near")

    def run(queue, script, **fields):
        return server.submit(argv=["sh", "-c", script], queue=queue, retry={"attempts_max": 1}, **fields)

    write = "head -c 2000000 /dev/urandom >"
    tasks = [run("files", write + "out", artifacts=["out"]) for _ in range(24)]
    tasks += [run("up", write + "$DTSS_RESULT"),
              run("down", "[ $(cat $DTSS_RESULTS/* | wc -c) = 2000000 ]", after=[run("near", write + "$DTSS_RESULT")])]
    with ThreadPoolExecutor() as pool:
        admitted, stranger, capped = pool.map(trickle, [server, server, limited], [TOKEN, "not-" + TOKEN, TOKEN])
    same(admitted, ("status", 200))
    assert stranger[0] == capped[0] == "cut" and min(stranger[1], capped[1]) > 29, (stranger, capped)
    has(limited.log(), "a request from 127.0.0.1 was cut off after", "timeout while reading the request body")
    for task in tasks:
        server.wait_state(task, "succeeded")
    assert files.sent <= 1.2 * 24 * 2000000 and up.sent <= 1.2 * 2000000, (files.sent, up.sent)
    assert "cut off" not in server.log(), server.log()


@scenario
def slow_uploads_do_not_block_others():
    server, data = Scheduler(token=TOKEN), os.urandom(BLOCK)
    slow = [begin_block(server, data, 29000)]
    server.call("/files")  # The first upload has been admitted by now.
    slow += [begin_block(server, data, 29000) for _ in range(48)]  # In all, they exceed the memory for uploads.
    until(lambda: "too many slow uploads" in server.log())
    same(receive(begin_block(server, os.urandom(BLOCK), BLOCK)).status, 200)
    slow[0].sock.sendall(data[29000:])
    same(receive(slow[0]).status, 200)


class LostResponse(Proxy):
    """Replaces the first response to the POST of a block with a gateway timeout."""

    posts, poster = 0, None

    def allows(self, data, client, is_request):
        if data.startswith(b"POST /api/v2/files/blocks/"):
            self.posts, self.poster = self.posts + 1, self.poster or client
        if not is_request and client is self.poster:
            client.sendall(b"HTTP/1.1 504 No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            return False
        return True


@scenario
def a_block_that_has_arrived_is_not_sent_again():
    server = Scheduler()
    proxy = LostResponse(server)
    Client(proxy.url).agent("w")
    server.wait_state(server.submit(argv=["sh", "-c", "seq 99999 >out"], artifacts=["out"]), "succeeded")
    same(proxy.posts, 1)
