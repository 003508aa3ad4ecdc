# SPDX-License-Identifier: MIT
"""Real members of a Raft cluster. Each has its own loopback address, so its port stays free while it is down."""
import base64
import http.client
import json
import os
import random
import signal
import ssl
import struct
import subprocess
import time

BUILD = os.environ["DTSS_BUILD"]
WAIT_S = 90  # for anything that must happen, also on a busy machine
STEADY = "lead_ms = 30000\n"  # The leader changes only if a test stops it with SIGTERM.


def until(condition, what):
    deadline = time.monotonic() + WAIT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"not within {WAIT_S} s: {what}"
        time.sleep(0.02)
    return value


def overwrite(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def flip(path, offset, bit=0):
    overwrite(path, offset, bytes([path.read_bytes()[offset] ^ 1 << bit]))


class Member:
    def __init__(self, site, number, config, options):
        self.site, self.options, self.prefix, self.env = site, list(options), [], {}
        self.host, self.port, self.process, self.store = site.host(number), 0, None, None
        self.dir = site.path / f"data/member{number}"
        self.log_file = site.path / f"member{number}.log"
        self.config = site.path / f"member{number}.conf"
        self.config.write_text(config)

    @property
    def url(self):
        return f"{'https' if self.site.ca else 'http'}://{self.host}:{self.port}"

    def spawn(self, *options):
        with open(self.log_file, "a") as log:
            self.process = self.site.spawn(
                "dtssd", "--listen", f"{self.host}:{self.port}", "--store", self.store or f"raft:{self.dir}",
                "--config", self.config, *self.options, *options, prefix=self.prefix, env=self.env,
                stdout=subprocess.PIPE, stderr=log)
        return self

    def start(self, *options):
        """Wait until it serves."""
        line = self.spawn(*options).process.stdout.readline()
        assert line.startswith("listening on "), self.log()
        self.port = int(line.rsplit(":", 1)[1])
        return self

    def fails(self, *options, status=1):
        """Start it, wait for it to exit by itself, and return what it has logged."""
        before = len(self.log())
        assert self.spawn(*options).wait() == status, self.log()
        return self.log()[before:]

    def wait(self):
        status = self.process.wait(WAIT_S)
        self.process.stdout.close()
        self.process = None
        return status

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        assert self.wait() == 0, self.log()

    def kill(self):
        self.process.kill()
        self.wait()

    def log(self):
        return self.log_file.read_text() if self.log_file.exists() else ""

    def call(self, method, path, body=None, token=None, headers=(), decode=json.loads):
        """Return the status and the JSON. The status is 0 without a response."""
        if self.site.ca:
            connection = http.client.HTTPSConnection(self.host, self.port, timeout=WAIT_S,
                                                     context=ssl.create_default_context(cafile=self.site.ca))
        else:
            connection = http.client.HTTPConnection(self.host, self.port, timeout=WAIT_S)
        token = self.site.token if token is None else token
        headers = {"Content-Type": "application/json", **dict(headers)}
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {**headers, "Authorization": "Bearer " + token} if token else headers)
            response = connection.getresponse()
            self.headers = response.headers
            return response.status, decode(response.read() or b"{}")
        except (OSError, http.client.HTTPException):
            return 0, {}
        finally:
            connection.close()

    def view(self):
        return self.call("GET", "/api/v2/cluster")[1]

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
        return (self.call("POST", "/api/v2/tasks", tasks)[0] == 201 and
                self.call("POST", "/api/v2/tasks/cancel?queue=filler")[0] == 200 and
                self.call("POST", "/api/v2/tasks/remove?queue=filler")[0] == 200)

    def snapshots(self):
        return sorted(int(p.name[5:]) for p in (self.dir / "log").glob("data-[0-9]*"))


class Site:
    def __init__(self, path):
        self.path, self.all, self.processes = path, [], []
        self.network = f"127.{random.randint(1, 254)}.{random.randint(0, 255)}"
        self.token, self.ca, self.env = "", None, {}

    def host(self, number):
        return f"{self.network}.{number + 1}"

    def spawn(self, program, *arguments, env=(), prefix=(), **streams):
        env = {"PATH": os.environ["PATH"], "HOME": str(self.path), "XDG_CONFIG_HOME": str(self.path / "config"),
               "XDG_STATE_HOME": str(self.path / "state"), **self.env, **dict(env)}
        process = subprocess.Popen([*prefix, f"{BUILD}/{program}", *map(str, arguments)], cwd=self.path, env=env,
                                   text=True, stdin=subprocess.DEVNULL, **streams)
        self.processes.append(process)
        return process

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()
        for member in self.all:
            print(f"---- {member.dir.name} at {member.url}\n{member.log()}")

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
        return until(lambda: next((m for m in members if m.call("GET", "/readyz")[0] == 200), None), "a leader")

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
        process = self.spawn("dtss", *arguments, env={k: v for k, v in env.items() if v},
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        out, err = process.communicate(timeout=WAIT_S)
        assert process.returncode == status, out + err
        return out, err

    def submit(self, members, name):
        self.leader(members)
        return int(self.dtss(members, "submit", "--no-env", "--name", name, "--", "true")[0])

    def names(self, members):
        self.leader(members)
        return sorted(task["name"] for task in json.loads(self.dtss(members, "ls", "--json")[0])["tasks"])
