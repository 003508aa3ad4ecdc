# SPDX-License-Identifier: MIT
"""Three sites with one cell each. Cell 1 has two schedulers on PostgreSQL, and the others have one on SQLite.

This process reaches every host, so it acts as a client at each site.
"""
import os
import secrets
import signal
import subprocess

from harness import until
from hosts import PORT, WAIT_S, Host, Violation, open_bridge
from stores import Postgres

REPLICATED = 1
SPREAD = "spread"  # the queue that lives in all cells


def cell_of(task):
    return task >> 40


class Site:
    def __init__(self, number, directory):
        self.number = number
        self.queue = f"site{number}"  # It lives only in this cell.
        self.schedulers = [Host(f"scheduler{number}{'ab'[i]}", 10 + 10 * number + i, directory)
                           for i in range(2 if number == REPLICATED else 1)]
        self.agent = Host(f"agent{number}", 15 + 10 * number, directory)
        self.urls = ",".join(f"http://{s.address}:{PORT}" for s in self.schedulers)


class Deployment:
    def __init__(self, directory, build):
        os.chmod(directory, 0o755)
        self.directory, self.build = directory, build
        self.token = secrets.token_hex(16)
        os.mkdir(self.path("live"))
        for name, text in ("token", self.token), ("runs", ""), ("effects", ""):
            with open(self.path(name), "w") as file:
                file.write(text)
        open_bridge()
        self.store = Postgres(self)
        self.sites = [Site(number, directory) for number in range(3)]

    def path(self, name):
        return os.path.join(self.directory, name)

    def hosts(self):
        return [host for site in self.sites for host in (site.agent, *site.schedulers)]

    def start(self):
        self.store.start()
        token = ["--token-file", self.path("token")]
        for site in self.sites:
            for s in site.schedulers:
                store = self.store.options(s) if site.number == REPLICATED else \
                    ["--store", "sqlite:" + self.path(s.name + ".db")]
                s.start([f"{self.build}/dtssd", "--cell", str(site.number), "--listen", f"{s.address}:{PORT}", *store,
                         "--allow-plaintext", *token])
            self.leader(site)
        self.store.begin_audit()
        first = self.sites[0]
        for site in self.sites[1:]:
            self.dtss(first, "cell", "add", site.urls, "--cell-token-file", self.path("token"))
        self.dtss(first, "queue", "set", SPREAD, "--cells", "0,1,2")
        for site in self.sites:
            self.dtss(first, "queue", "set", site.queue, "--cells", str(site.number))
            site.agent.start([f"{self.build}/dtss-agent", "--server", site.urls, "--name", site.agent.name, "--slots",
                              "12", "--grace", "1", "--work-dir", self.path(site.agent.name), "--allow-root", *token])
        self.settle()

    def close(self):
        for host in self.hosts():
            host.stop(signal.SIGKILL)
        self.store.stop()

    # ---- requests ----

    def get(self, scheduler, path, seconds=2):
        return scheduler.get(path, self.token, seconds=seconds)

    def attempt(self, site, *arguments, seconds=15):
        """Run the CLI with this site as its entry point. Return None if it had to be killed."""
        try:
            return subprocess.run([f"{self.build}/dtss", *arguments], cwd=self.directory, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=seconds,
                                  env={"DTSS_URL": site.urls, "DTSS_TOKEN": self.token, "HOME": self.directory})
        except subprocess.TimeoutExpired:
            return None

    def dtss(self, site, *arguments):
        done = self.attempt(site, *arguments, seconds=WAIT_S)
        if not done or done.returncode != 0:
            raise Violation(f"dtss {' '.join(arguments)} through cell {site.number}: "
                            + (f"exit status {done.returncode}: {done.stderr.strip()}" if done else "timed out"))
        return done.stdout

    def leader(self, site):
        return until(lambda: next((s for s in site.schedulers if self.get(s, "/readyz") is not None), None),
                     f"cell {site.number} has a leader")

    def settle(self):
        """Wait until every entry point sees the agents of all cells."""
        def sees_all(site):
            for host in self.hosts():
                if host.process.poll() is not None:
                    raise Violation(f"{host.name} exited by itself with status {host.process.returncode}")
            workers = (self.get(self.leader(site), "/api/v2/workers") or {}).get("workers", [])
            return sum(w["status"] == "online" for w in workers) == len(self.sites)
        for site in self.sites:
            until(lambda: sees_all(site), f"cell {site.number} sees all agents")

    # ---- the tasks' effects; see tests/faults/chaos/job.c ----

    def job(self, effect, ms=0):
        """The effect is text for the shell. It is recorded with the task's ID."""
        return ["sh", "-c", f'echo "{effect} $DTSS_TASK" >>"$1/effects" && exec "$0" "$@"', f"{self.build}/chaos-job",
                self.directory, str(ms), "0", "200", "0"]

    def effects(self):
        with open(self.path("effects")) as lines:
            return [(effect, int(task)) for effect, task in map(str.split, lines)]

    def runs(self):
        """Return (what, task, monotonic ms) for each line that the jobs have written."""
        with open(self.path("runs")) as lines:
            return [(w[0], int(w[1]), int(w[4])) for w in map(str.split, lines)]
