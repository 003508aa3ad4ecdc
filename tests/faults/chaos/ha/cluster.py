# SPDX-License-Identifier: MIT
"""Three schedulers, five agents and their store, each on a host of its own."""
import json
import os
import secrets
import signal

from harness import until
from hosts import PORT, Host, Violation, open_bridge, run


class Cluster:
    def __init__(self, directory, build, lead_ms, lease_s, store):
        os.chmod(directory, 0o755)
        self.directory, self.build, self.lease_s = directory, build, lease_s
        self.may_restart = []
        self.all_down = []  # monotonic [begin, end] of each period in which no scheduler may have been listening
        self.token = secrets.token_hex(16)
        os.mkdir(self.path("live"))
        with open(self.path("token"), "w") as file:
            file.write(self.token)
        with open(self.path("dtssd.conf"), "w") as file:
            file.write(f"lead_ms = {lead_ms}\nlease_ms = {lease_s * 1000}\nheartbeat_ms = 1000\n")
        open(self.path("runs"), "w").close()
        open_bridge()
        self.store = store(self)
        self.schedulers = [Host(f"scheduler{i}", 10 + i, directory) for i in range(3)]
        self.agents = [Host(f"agent{i}", 20 + i, directory) for i in range(5)]
        self.urls = ",".join(f"http://{s.address}:{PORT}" for s in self.schedulers)

    def path(self, name):
        return os.path.join(self.directory, name)

    def start(self):
        self.store.start()
        for s in self.schedulers:
            s.start([f"{self.build}/dtssd", "--listen", f"{s.address}:{PORT}", *self.store.options(s),
                     "--token-file", self.path("token"), "--config", self.path("dtssd.conf"),
                     "--allow-plaintext", "--trace", self.path(s.name + ".trace")])
            until(lambda: (self.get(s, "/healthz") or {}).get("leader_url"), f"{s.name} knows the leader")
        for i, a in enumerate(self.agents):
            a.start([f"{self.build}/dtss-agent", "--server", self.urls, "--name", a.name, "--slots", "6", "--grace",
                     "1", "--token-file", self.path("token"), "--work-dir", self.path(a.name), "--allow-root",
                     *["--poll"] * (i % 2)])
        self.settle()
        self.store.begin_audit()

    def close(self):
        for host in self.agents + self.schedulers:
            host.stop(signal.SIGKILL)
        self.store.stop()

    # ---- the schedulers ----

    def get(self, scheduler, path):
        """Return the JSON of a 200 response, or None."""
        if "/events" in path:
            return scheduler.get(path, self.token, lambda data: [json.loads(line) for line in data.splitlines()])
        return scheduler.get(path, self.token)

    def leader(self, without=None):
        def find():
            return next((s for s in self.schedulers if s is not without and self.get(s, "/readyz") is not None), None)
        return until(find, f"a scheduler other than {without.name} leads" if without else "a scheduler leads")

    def settle(self):
        """Wait until the standbys are current and every agent has reached the leader. Return the leader."""
        def settled():
            for host in self.schedulers + self.agents:
                if host.process.poll() is not None:
                    raise Violation(f"{host.name} exited by itself with status {host.process.returncode}")
            leader = self.leader()
            url = f"http://{leader.address}:{PORT}"
            healths = [self.get(s, "/healthz") or {} for s in self.schedulers]
            workers = (self.get(leader, "/api/v2/workers") or {}).get("workers", [])
            online = sum(w["status"] == "online" for w in workers)
            return online == len(self.agents) and all(h.get("leader_url") == url for h in healths) and leader
        return until(settled, "all schedulers and agents know the leader")

    def dtss(self, *arguments):
        return run([f"{self.build}/dtss", *arguments], cwd=self.directory,
                   env={"DTSS_URL": self.urls, "DTSS_TOKEN": self.token, "HOME": self.directory})

    def tasks(self):
        return json.loads(self.dtss("ls", "--json"))["tasks"]

    def events(self):
        after = 0
        while True:
            page, = until(lambda: [p for p in [self.get(self.leader(), f"/api/v2/events?after={after}")]
                                   if p is not None], "the events can be read")
            if not page:
                return
            yield from page
            after = page[-1]["seq"]

    # ---- the jobs; see tests/faults/chaos/job.c ----

    def job(self, ms):
        return [f"{self.build}/chaos-job", self.directory, str(ms), "0", "200", "0"]

    def runs(self):
        """Return (what, task, fencing token, monotonic ms) for each line that the jobs have written."""
        with open(self.path("runs")) as lines:
            return [(w[0], int(w[1]), int(w[3]), int(w[4])) for w in map(str.split, lines)]
