# SPDX-License-Identifier: MIT
"""A proxy that counts sequential round trips without a clock, so that the machine's load does not change the count."""
import contextlib
import os
import re
import select
import socket
import threading

from harness import cleanup

POLL_S = 0.005
FIRST_RESPONSE = 3  # round trips for TCP, TLS and a request; if they take a second, dtss also connects for a probe


def read(path):
    with open(path, "rb", buffering=0) as file:
        return file.read(4096)


class Programs:
    """The descendants of this process."""

    def __init__(self):
        self.is_ours = {os.getpid(): True}

    def find(self):
        pids = [int(name) for name in os.listdir("/proc") if name.isdigit()]
        self.is_ours = {pid: self.is_ours[pid] for pid in pids if pid in self.is_ours}
        return [pid for pid in pids if self.owns(pid) and pid != os.getpid()]

    def owns(self, pid):
        """A process that has exited since the listing is ignored, because on a busy machine most scans meet one."""
        with contextlib.suppress(OSError):
            if pid not in self.is_ours:
                self.is_ours[pid] = pid > 1 and self.owns(int(read(f"/proc/{pid}/stat").rpartition(b")")[2].split()[1]))
        return self.is_ours.get(pid, False)

    def sleepers(self):
        """Return the context switches of each thread, or None if one of them has work."""
        threads = {}
        for pid in self.find():
            for thread in os.listdir(f"/proc/{pid}/task"):
                status = read(f"/proc/{pid}/task/{thread}/status")
                if not re.search(rb"\nState:\t[SZ]", status):
                    return None
                threads[thread] = status.partition(b"voluntary_ctxt_switches:")[2]
        return threads

    def are_quiet(self):
        """One thread may wake another during a scan, so two scans must agree."""
        try:
            return (first := self.sleepers()) is not None and first == self.sleepers()
        except OSError:  # A process has exited.
            return False


class LockstepProxy:
    """Holds all responses until every program of the test sleeps, and then delivers them together, as one round trip.

    Connecting takes a round trip too. Client and server must be descendants of this process. It never looks at the
    data, so it works with TLS. It blocks while it sends, so it is only for small transfers.
    """

    def __init__(self, target, site=cleanup):
        self.target, self.connections, self.round_trips = target, 0, 0
        self.listener = site.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.host, self.port = self.listener.getsockname()
        self.peers, self.servers, self.connecting, self.held = {}, set(), [], []
        self.is_closed = False
        thread = threading.Thread(target=self.run)
        thread.start()
        site.callback(thread.join)
        site.callback(setattr, self, "is_closed", True)

    def readable(self, seconds):
        return select.select([self.listener, *self.peers], [], [], seconds)[0]

    def run(self):
        programs = Programs()
        while not self.is_closed:
            for end in self.readable(POLL_S):
                if end is self.listener:
                    self.connecting.append(end.accept()[0])
                    is_probe = self.connections > 0 and self.round_trips < FIRST_RESPONSE
                    self.connections += not is_probe
                else:
                    self.receive(end)
            is_awaited = self.held or self.connecting
            if is_awaited and not self.readable(0) and programs.are_quiet() and not self.readable(0):
                self.release()

    def receive(self, end):
        data, peer = b"", self.peers[end]
        with contextlib.suppress(OSError):
            data = end.recv(1 << 20)
        if not data:
            del self.peers[end]
        if end not in self.servers:
            self.deliver(peer, data)
        elif peer in self.peers:  # Nobody waits for data to a client that has left.
            self.held.append((peer, data))

    def deliver(self, end, data):
        with contextlib.suppress(OSError):
            end.sendall(data) if data else end.shutdown(socket.SHUT_WR)

    def release(self):
        self.round_trips += 1
        held, connecting, self.held, self.connecting = self.held, self.connecting, [], []
        for client, data in held:
            self.deliver(client, data)
        for client in connecting:
            server = socket.create_connection((self.target.host, self.target.port))
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.servers.add(server)
            self.peers.update({client: server, server: client})
