# SPDX-License-Identifier: MIT
"""Run the scheduler and the workers of examples/embed/udp.c as processes, with a faulty network between them."""
import collections
import os
import random
import select
import socket
import time

import pytest
from harness import BUILD, Site

UDP = str(BUILD / "udp-example")
SEED = int(os.environ.get("SEED", "1"))
TIMEOUT_S = 120
# The header of a datagram is the message number, the fragment's index and the number of fragments.
STRAY = [b"", b"\1", b"\1\0\0", b"\1\0\1", b"\1\0\1not a message", b"\1\1\1x", b"\1\xfe\xff" + bytes(60000),
         b"\1\5\6" + bytes(65000), b"\2\0\2x", b"\2\1\2x"]


class Relay:
    """Forwards datagrams between workers and the scheduler, which has the same port on another loopback address."""

    def __init__(self, site, rate=0.0, seed=0, stray=()):
        self.site, self.rate, self.random, self.stray = site, rate, random.Random(seed), stray
        self.front = self.new_socket()
        self.port = self.front.getsockname()[1]
        self.scheduler = ("127.0.0.2", self.port)
        self.backs = collections.defaultdict(self.new_socket)  # by the address of the worker
        self.held = collections.defaultdict(list)
        self.faults = collections.Counter()

    def new_socket(self):
        new = self.site.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        new.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        new.bind(("127.0.0.1", 0))
        return new

    def forward(self, data, out, address):
        fault, = self.random.choices(["lost", "duplicated", "delayed", None], [self.rate] * 3 + [1 - 3 * self.rate])
        self.faults[fault] += 1
        if fault == "delayed":
            self.held[out, address].append(data)
        elif fault != "lost":
            copies = [data] * (2 if fault == "duplicated" else 1)
            for datagram in [*copies, *self.held.pop((out, address), []), *self.stray]:
                out.sendto(datagram, address)

    def run_until(self, condition):
        deadline = time.monotonic() + TIMEOUT_S
        while not condition():
            assert time.monotonic() < deadline, "timed out"
            workers = {back: worker for worker, back in self.backs.items()}
            for ready in select.select([self.front, *workers], [], [], 0.05)[0]:
                data, sender = ready.recvfrom(65536)
                if ready is self.front:
                    self.forward(data, self.backs[sender], self.scheduler)
                else:
                    self.forward(data, self.front, workers[ready])

    def start(self, role, *arguments):
        address = str(self.port) if role == "worker" else "%s:%d" % self.scheduler
        return self.site.spawn(UDP, role, address, *arguments)


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path) as site:
        yield site


def run_files(relay, line_counts, worker_names):
    """Each task must have exactly one outcome, a success, and a worker must have seen its whole payload."""
    files = {f"file{i}": count for i, count in enumerate(line_counts)}
    for name, count in files.items():
        relay.site.write(name, "123456789\n" * count)
    workers = [relay.start("worker", name) for name in worker_names]
    scheduler = relay.start("scheduler", *files)
    relay.run_until(lambda: scheduler.poll() is not None)
    assert sorted(scheduler.finish()[0].splitlines()) == sorted(f"task {i + 1} succeeded" for i in range(len(files)))
    assert all(worker.poll() is None for worker in workers)
    printed = {line for worker in workers for line in worker.out.read_text().splitlines()}
    assert printed == {f"{name}: {count} lines" for name, count in files.items()}


@pytest.mark.parametrize("seed", [SEED, SEED + 1000])
def test_tasks_finish_despite_loss_duplication_and_reordering(site, seed):
    relay = Relay(site, rate=0.15, seed=seed)
    run_files(relay, [30000, 7000, *range(60)], ["w1", "w2", "w3"])
    assert all(relay.faults[fault] for fault in ("lost", "duplicated", "delayed"))


def test_several_of_the_largest_tasks_run(site):
    run_files(Relay(site), [35880] * 5, ["w1"])


def test_stray_datagrams_are_ignored(site):
    run_files(Relay(site, stray=STRAY), [1, 2, 3], ["w1"])


def test_a_replaced_worker_exits(site):
    relay = Relay(site)
    site.write("file", "")
    old = relay.start("worker", "w1")
    relay.run_until(lambda: sum(relay.faults.values()) >= 2)  # The clock has advanced, and with it the incarnation.
    relay.start("worker", "w1")
    relay.run_until(lambda: len(relay.backs) == 2)
    # The scheduler must outlive this test, so it has more tasks than it can finish before the old worker's heartbeat.
    relay.rate = 0.3
    relay.start("scheduler", *["file"] * 2000)
    relay.run_until(lambda: old.poll() is not None)
    assert old.finish(1)[1] == "udp: a newer worker is named w1\n"


@pytest.mark.parametrize("size", [359000, 2000000])
def test_a_task_that_the_transport_cannot_carry_is_refused(site, size):
    site.write("large", "x" * size)
    scheduler = Relay(site).start("scheduler", "large")
    assert scheduler.finish(1) == ("", "large: too large: this transport carries tasks of up to 359000 bytes\n")


@pytest.mark.parametrize("path, error", [("missing", "No such file or directory"), (".", "Is a directory")])
def test_an_unreadable_file_is_refused(site, path, error):
    scheduler = Relay(site).start("scheduler", path)
    assert scheduler.finish(1) == ("", f"{path}: {error}\n")


@pytest.mark.parametrize("address", ["", "0", "65536", "1x", "127.0.0.1:", "127.0.0.1.1:1"])
def test_an_invalid_address_is_refused(site, address):
    assert site.spawn(UDP, "scheduler", address, "missing").finish(2)[1].startswith("usage: ")
