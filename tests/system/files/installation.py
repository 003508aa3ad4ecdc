# SPDX-License-Identifier: MIT
"""Schedulers with file storage, their agents, and an HTTP client for files."""
import json
import os

import harness
from harness import receive, send, until
from harness.admin import admin_path, connect_admin
from rig import Site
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
        unix = None if self.token else connect_admin(admin_path(self.member.url, self.site.env))
        return send(method, f"{self.member.url}/api/v2{path}", body, headers, self.token, self.site.ca, unix=unix)

    def call(self, method, path, body=None):
        response = receive(self.begin(method, path, body))
        self.headers = response.headers
        return response.status, response.value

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
        self.env.update(item for item in os.environ.items() if item[0].endswith(("SAN_OPTIONS", "_PERTURB_")))
        self.options, self.agents = [], []

    def secure(self):
        self.options = super().secure()

    def scheduler(self, storage, config="", *options, store="store.db"):
        """Only schedulers get the credentials of the storage. If store is None, the store is a Raft member."""
        member = self.member((f"files = {storage.location}\n" if storage else "") + config, *self.options, *options)
        member.env = dict(storage.env) if storage else {}
        if store:
            member.store = f"sqlite:{self.path / store}"
        return member

    def raft(self, storages, config=""):
        members = []
        for storage in storages:
            members.append(self.scheduler(storage, config, store=None).start(*["--join", members[0].url]
                                                                             if members else []))
        self.settle(members)
        return members

    def agent(self, members, name="worker", *options, token=None, **how):
        client = harness.Client(",".join(m.url for m in members), self, self.ca and (token or self.token))
        self.agents.append(client.agent(name, "--slots", 4, "--grace", 1, *options, log="agents", **how))
        return self.agents[-1]

    def serve(self, storage, config="", *options, store="store.db"):
        """Start a scheduler with one agent."""
        client = Client(self.scheduler(storage, config, *options, store=store).start())
        client.agent = self.agent([client.member], f"worker{len(self.all)}")
        return client

    def __exit__(self, *error):
        """An orderly stop lets the sanitizer look for leaks, and shows that no scheduler has crashed."""
        try:
            for agent in self.agents:
                agent.stop(None)
            for member in self.all:
                if member.process and member.store != f"raft:{member.dir}":
                    member.stop()
                assert not member.process or member.process.poll() is None
        finally:
            super().__exit__(*error)
