# SPDX-License-Identifier: MIT
"""Kills the leader, the agent and the S3 server in turn, each during a transfer. SEED chooses the moments."""
import os
import random
import shutil
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from harness import Proxy, until
from installation import Client
from storages import sha256

SEED, KILLS = int(os.environ.get("SEED") or 1), int(os.environ.get("KILLS") or 3)
FILES, FILE_BYTES = 6, 270000  # Each file is a block, and there are more than a sender has in flight.
# The direction of each transfer, and the number of earlier ones in that direction.
PHASES = {"upload": ("in", 0), "fetch": ("out", 0), "store": ("in", 1), "download": ("out", 1)}


class Valve(Proxy):
    """A proxy for the S3 server that stops a transfer in the middle, so that a kill cannot miss it."""

    def __init__(self, server, site):
        self.left, self.lock, self.is_open = {}, threading.Lock(), threading.Event()
        self.is_open.set()
        super().__init__(server, site)

    def close_after(self, direction, size):
        self.left[direction] = size

    def allows(self, data, client, is_request):
        direction = "in" if is_request else "out"
        with self.lock:
            if direction in self.left:
                self.left[direction] -= len(data)
                if self.left[direction] < 0:
                    self.left.clear()
                    self.is_open.clear()
        return self.is_open.wait()


class Run:
    def __init__(self, site, storage):
        self.site, self.s3, self.random = site, storage.server, random.Random(SEED)
        self.valve = Valve(storage.server, site)
        storage.env["AWS_ENDPOINT_URL"] = self.valve.url
        self.members = site.raft([storage] * 3, "lead_ms = 3000\n")
        self.agent, self.kills, self.expected = site.agent(self.members), Counter(), {}
        self.on_leader("GET", "/files?upload=1")

    def dtss(self, *arguments):
        return self.site.dtss(self.members, *arguments)[0]

    def kill(self, victim):
        until(lambda: not self.valve.is_open.is_set(), "the transfer begins")
        target = {"leader": self.site.leader(self.members), "agent": self.agent, "s3": self.s3}[victim]
        target.kill()
        self.valve.is_open.set()
        if victim == "leader":
            target.start()
            self.site.settle(self.members)
        elif victim == "agent":
            self.agent = self.site.agent(self.members)
        else:
            target.launch()
            target.wait()

    def round(self, number):
        """Send files to a task, which returns them without their first byte, so that all blocks are new."""
        victim = ("leader", "agent", "s3")[number % 3]
        phase = self.random.choice(["fetch", "store"] + ["upload", "download"] * (victim != "agent"))
        files = {f"file{i}": self.random.randbytes(FILE_BYTES) for i in range(FILES)}
        direction, earlier = PHASES[phase]
        self.valve.close_after(direction, (earlier + self.random.uniform(0.1, 0.9)) * FILES * FILE_BYTES)
        for name, data in files.items():
            (self.site.path / name).write_bytes(data)
        with ThreadPoolExecutor() as pool:
            killer = pool.submit(self.kill, victim)
            task = int(self.dtss("submit", "--no-env", "--upload", "file*", "--artifact", "file*", "--",
                                 "sh", "-ec", "for f in file*; do tail -c +2 $f >new; mv new $f; done"))
            self.dtss("wait", task)
            self.expected[task] = {name: sha256(data[1:]) for name, data in files.items()}
            self.verify(task)
            killer.result()
        self.kills.update([victim, phase])

    def verify(self, task):
        out = self.site.path / "out"
        self.dtss("artifacts", task, "--to", out)
        assert {file.name: sha256(file.read_bytes()) for file in out.iterdir()} == self.expected[task]
        shutil.rmtree(out)

    def on_leader(self, method, path):
        def response():
            status, body = Client(self.site.leader(self.members)).call(method, path)
            assert status in (200, 307, 503), body
            return status == 200 and body

        return until(response, path)


def test_kills(site, s3):
    run = Run(site, s3)
    for number in range(KILLS):
        run.round(number)
    run.on_leader("POST", "/files/gc?age_ms=0")
    for task in run.expected:
        run.verify(task)
    run.dtss("rm", "--all")
    assert run.on_leader("POST", "/files/gc?age_ms=0")["bytes"] == 0 and not s3.find()
    until(lambda: not any("file0" in names for _, _, names in os.walk(site.path / "worker")),
          "the agent removes the directories")
    print(f"\nfiles: seed={SEED} kills={KILLS}", *["%s=%d" % item for item in sorted(run.kills.items())],
          "violations=0")
