# SPDX-License-Identifier: MIT
"""Schedulers with file storage, their agents, and an HTTP client for files."""
import http.client
import json
import os
import ssl

from rig import WAIT_S, Site, until
from storages import sha256

MIB = 1 << 20
BLOCK = 2 * MIB


def manifest(*records):
    return "".join(record + "\0" for record in ["dtss-files 1", *records]).encode()


def blocks_of(data):
    return [data[at:at + BLOCK] for at in range(0, len(data), BLOCK)]


def manifest_of(data):
    """Return the manifest of one file that is named "data"."""
    return manifest(f"f {len(data)} data", *[f"b {len(block)} {sha256(block)}" for block in blocks_of(data)])


class Client:
    def __init__(self, member, token=None):
        self.member, self.site, self.token = member, member.site, token or member.site.token

    def begin(self, method, path, body=None, headers=()):
        """Send a request, and return its connection."""
        address = self.member.host, self.member.port
        if self.site.ca:
            connection = http.client.HTTPSConnection(*address, timeout=WAIT_S,
                                                     context=ssl.create_default_context(cafile=self.site.ca))
        else:
            connection = http.client.HTTPConnection(*address, timeout=WAIT_S)
        headers = {**({"Authorization": "Bearer " + self.token} if self.token else {}), **dict(headers)}
        if isinstance(body, (dict, list)):
            body, headers["Content-Type"] = json.dumps(body), "application/json"
        connection.request(method, "/api/v2" + path, body, headers)
        return connection

    def call(self, method, path, body=None):
        connection = self.begin(method, path, body)
        try:
            response = connection.getresponse()
            self.headers, data = response.headers, response.read()
        finally:
            connection.close()
        return response.status, json.loads(data) if "json" in response.headers.get("Content-Type", "") else data

    def expect(self, method, path, body, status):
        """Return the body, or the error message if an error status is expected."""
        actual, data = self.call(method, path, body)
        assert actual == status if status else actual // 100 == 2, (actual, data)
        return data["error"] if status else data

    def get(self, path, status=None):
        return self.expect("GET", path, None, status)

    def post(self, path, body=None, status=None):
        return self.expect("POST", path, body, status)

    def dtss(self, *arguments, status=0):
        return "".join(self.site.dtss([self.member], *arguments, status=status))

    def user(self, name, role, *options):
        out, _ = self.site.dtss([self.member], "token", "create", "--role", role, *options, name)
        return Client(self.member, out.strip())

    def send(self, block, status=None):
        return self.post(f"/files/blocks/{sha256(block)}", block, status)

    def upload(self, data, path="/files/uploads"):
        for block in blocks_of(data):
            self.send(block)
        return self.post(path, manifest_of(data))["id"]

    def submit(self, script, **fields):
        return self.post("/tasks", {"argv": ["sh", "-ec", script], "retry": {"attempts_max": 1}, **fields})["id"]

    def wait(self, task, state="succeeded"):
        def reached():
            view = self.get(f"/tasks/{task}")
            return (view["state"] == state or view.get("finished_at")) and view

        view = until(reached, f"task {task} is {state}")
        assert view["state"] == state, json.dumps(view) + self.output(task, "stderr")
        return view

    def run(self, script, state="succeeded", **fields):
        return self.wait(self.submit(script, **fields), state)["id"]

    def output(self, task, stream="stdout"):
        data = self.call("GET", f"/tasks/{task}/log?stream={stream}")[1]
        return data.decode() if isinstance(data, bytes) else ""

    def failure(self, script, **fields):
        """Run a task that must fail, and return all that its owner can read about the reason."""
        view = self.wait(self.submit(script, **fields), "failed")
        return json.dumps(view["attempts"]) + self.output(view["id"], "stderr")

    def waits(self, script, reason, **fields):
        """Submit a task, and wait until dtss why reports that an outage with this reason holds it up."""
        task = self.submit(script, **fields)
        until(lambda: reason in self.dtss("why", task), f"dtss why reports {reason}")
        assert not self.get(f"/tasks/{task}").get("finished_at")
        return task

    def produce(self, data, **fields):
        """Run a task that has the artifact "data"."""
        (self.site.path / "source").write_bytes(data)
        return self.run(f"cp {self.site.path}/source data", artifacts=["data"], **fields)

    def artifact(self, task, status=None, attempt=0):
        return self.get(f"/tasks/{task}/files?path=data&attempt={attempt}", status)

    def gc(self, status=None):
        return self.post("/files/gc?age_ms=0", status=status)


class Installation(Site):
    def __init__(self, path):
        super().__init__(path)
        self.env = {name: value for name, value in os.environ.items() if name.endswith(("SAN_OPTIONS", "_PERTURB_"))}
        self.options, self.agents = [], []

    def secure(self):
        """Use TLS and tokens."""
        self.dtss([], "cluster", "init", *[f"--host={self.host(i)}" for i in range(3)])
        files = self.path / "config/dtss"
        self.ca, self.token = files / "ca.pem", (files / "admin.token").read_text().strip()
        self.options = ["--tls-cert", files / "server.pem", "--tls-key", files / "server.key",
                        "--token-file", files / "admin.token"]

    def scheduler(self, storage, config="", *options, store="store.db"):
        """Only schedulers get the credentials of the storage. If store is None, the store is a Raft member."""
        member = self.member((f"files = {storage.location}\n" if storage else "") + config, *self.options, *options)
        member.env, member.store = dict(storage.env) if storage else {}, store and f"sqlite:{self.path / store}"
        return member

    def raft(self, storages, config=""):
        members = []
        for storage in storages:
            members.append(self.scheduler(storage, config, store=None).start(*["--join", members[0].url]
                                                                             if members else []))
        self.settle(members)
        return members

    def agent(self, members, name="worker", *options, token=None):
        options = [*options, *["--allow-root"] * (os.geteuid() == 0)]
        if self.ca:
            (self.path / f"{name}.token").touch(0o600)
            (self.path / f"{name}.token").write_text(token or self.token)
            options += ["--ca", self.ca, "--token-file", f"{name}.token"]
        with open(self.path / "agents.log", "a") as log:
            self.agents.append(self.spawn("dtss-agent", "--server", ",".join(m.url for m in members), "--name", name,
                                          "--work-dir", self.path / name, "--slots", 4, "--grace", 1, *options,
                                          stdout=log, stderr=log))
        return self.agents[-1]

    def serve(self, storage, config="", *options, store="store.db"):
        """Start a scheduler with one agent."""
        client = Client(self.scheduler(storage, config, *options, store=store).start())
        client.agent = self.agent([client.member], f"worker{len(self.all)}")
        return client

    def close(self):
        """An orderly stop lets the sanitizer look for leaks, and shows that no scheduler has crashed."""
        try:
            for agent in self.agents:
                agent.terminate()
                agent.wait(WAIT_S)
            for member in self.all:
                if member.process and member.store:
                    member.stop()
                assert not member.process or member.process.poll() is None
        finally:
            super().close()
            if self.agents:
                print((self.path / "agents.log").read_text())
