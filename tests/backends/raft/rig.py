# SPDX-License-Identifier: MIT
"""Real members of a Raft cluster. Each has its own loopback address, so its port stays free while it is down."""
import base64
import json
import os
import random
import struct

import harness
from harness import Scheduler, set_wait_limit, until

set_wait_limit(90)
STEADY = "lead_ms = 30000\n"  # The leader changes only if a test stops it with SIGTERM.


def overwrite(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def flip(path, offset, bit=0):
    overwrite(path, offset, bytes([path.read_bytes()[offset] ^ 1 << bit]))


class Member(Scheduler):
    """Its process is None while the test expects it to be down. It uses the token of its site."""

    def __init__(self, site, number, config, options):
        self.dir = site.path / f"data/member{number}"
        super().__init__(f"raft:{self.dir}", config, *options, site=site, name=f"member{number}",
                         host=site.host(number), port=0, start=False)

    def choose_token(self, token):
        return (self.site.token or None) if token is None else token

    def wait(self):
        status, self.process = self.process.wait(), None
        return status

    def fails(self, *options, status=1):
        log, self.process = super().fails(*options, status=status), None
        return log

    def stop(self):
        super().stop()
        self.process = None

    def kill(self):
        super().kill()
        self.process = None

    def view(self):
        return self.probe("/cluster")[1]

    def members(self):
        return {m["url"]: m for m in self.view().get("raft_members", [])}

    def identity(self):
        """Return the ID and the ticket in its directory."""
        return (self.dir / "log/member").read_text().split()[2:4]

    def credential(self, ticket=None):
        """Return the bearer token with which another member connects to it."""
        member_id, own = self.identity()
        return (ticket or own)[:16] + bytes.fromhex(member_id)[::-1].hex() + (ticket or own)[64:]

    def batches(self):
        """Return the open segment that has entries, and the offsets of its batches and of their end."""
        for path in sorted((self.dir / "log").glob("open-*")):
            data, offsets = path.read_bytes(), [8]
            while count := int.from_bytes(data[offsets[-1] + 8:offsets[-1] + 16], "little"):
                sizes = struct.unpack_from("<" + "12xI" * count, data, offsets[-1] + 16)
                offsets.append(offsets[-1] + 16 + 16 * count + sum(sizes))
            if len(offsets) > 1:
                return path, offsets

    def churn(self):
        """Add 2 MB to the log, and nothing to the store. Return False if the member does not accept that."""
        tasks = [{"name": "filler", "argv": ["true"], "queue": "filler",
                  "env": {name: base64.b64encode(os.urandom(75000)).decode() for name in "AB"}} for _ in range(10)]
        return (self.probe("/tasks", tasks)[0] == 201 and
                self.probe("/tasks/cancel?queue=filler", method="POST")[0] == 200 and
                self.probe("/tasks/remove?queue=filler", method="POST")[0] == 200)

    def snapshots(self):
        return sorted(int(p.name[5:]) for p in (self.dir / "log").glob("data-[0-9]*"))


class Site(harness.Site):
    def __init__(self, path):
        super().__init__(path, {"PATH": os.environ["PATH"], "HOME": str(path), "XDG_CONFIG_HOME": str(path / "config"),
                                "XDG_STATE_HOME": str(path / "state")})
        self.network = f"127.{random.randint(1, 254)}.{random.randint(0, 255)}"
        self.all, self.token = [], ""

    def host(self, number):
        return f"{self.network}.{number + 1}"

    def secure(self):
        """Use TLS and tokens. Return the options of a member whose certificate covers the first three addresses."""
        self.dtss([], "cluster", "init", *[f"--host={self.host(i)}" for i in range(3)])
        files = self.path / "config/dtss"
        self.ca, self.token = files / "ca.pem", (files / "admin.token").read_text().strip()
        return ("--tls-cert", files / "server.pem", "--tls-key", files / "server.key",
                "--token-file", files / "admin.token")

    def member(self, config="", *options):
        self.all.append(Member(self, len(self.all), config, options))
        return self.all[-1]

    def cluster(self, count, config="", *options):
        """Each member joins through the one before it, which is a standby from the third on."""
        members = [self.member(config, *options).start()]
        while len(members) < count:
            members.append(self.member(config, *options).start("--join", members[-1].url))
        self.settle(members)
        return members

    def leader(self, members):
        return until(lambda: next((m for m in members if m.leads()), None), "a leader")

    def settle(self, members):
        """Wait until every one of them sees all of them as voters. Return the leader."""
        def sees_all(member):
            return {m.url for m in members} <= {u for u, m in member.members().items()
                                                if m["online"] and m["role"] != "joining"}

        until(lambda: all(map(sees_all, members)), "all members vote")
        return self.leader(members)

    def dtss(self, members, *arguments, status=0):
        """Return stdout and stderr. Without members, the command must be one that needs no scheduler."""
        env = {"DTSS_URL": ",".join(m.url for m in members) or "http://invalid.invalid", "DTSS_TOKEN": self.token,
               "DTSS_CA": str(self.ca or "")}
        return self.spawn("dtss", *arguments, env={name: value or None for name, value in env.items()}).finish(status)

    def submit(self, members, name):
        self.leader(members)
        return int(self.dtss(members, "submit", "--no-env", "--name", name, "--", "true")[0])

    def names(self, members):
        self.leader(members)
        return sorted(task["name"] for task in json.loads(self.dtss(members, "ls", "--json")[0])["tasks"])
