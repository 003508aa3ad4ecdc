# SPDX-License-Identifier: MIT
"""forgotten.py SCENARIO: a NAT forgets all connections once, and no job runs twice.

Run it as root in a new network namespace and an empty directory. The lease and the heartbeats have their defaults.
"""
import os
import pathlib
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness import BUILD, Client, Process, Proxy, Scheduler, cleanup, has, main, same, until
from hosts import PORT, Host, open_bridge
from s3_mock import S3Mock
from storages import sha256

LEASE_S, LARGE, TOKEN = 30, 1000000, "a-token-for-forgotten-connections"
HERE, TOP = pathlib.Path(__file__).resolve().parent, pathlib.Path.cwd()
PROGRAMS = {"c": [BUILD / "disruptions-c"], "python": [sys.executable, "-B", HERE / "jobs.py"],
            "go": [BUILD / "disruptions-go"],
            "typescript": ["node", BUILD / "typescript/tests/faults/disruptions/jobs.js"]}
AGENTS = {"link": [], "polling": ["--poll"]}
# Tasks that write at the same moment leave many idle connections in their agent's pool.
COMMAND = """
touch {ledger}/$DTSS_TASK.started
until [ -e {ledger}/speak ]; do sleep 0.1; done
echo out; echo err >&2
until [ -e {ledger}/{round}.gate ]; do sleep 0.1; done
head -c {size} /dev/zero >$DTSS_RESULT
"""


class Lab:
    """Every worker has running jobs that wait for the file 1.gate.

    With the default arguments, the libraries stop their jobs as early as they ever do: after half a lease.
    """

    def __init__(self, kill_grace_s: int = 15, agent_grace_s: int = 10) -> None:
        open_bridge()
        self.scheduler, self.worker = Host("scheduler", 2, TOP), Host("worker", 3, TOP)
        self.api = Client(f"http://{self.scheduler.address}:{PORT}", token=TOKEN)
        self.tasks: list[int] = []
        token = cleanup.secret_file("token", TOKEN)
        cleanup.write("dtssd.conf", f"kill_grace_ms = {kill_grace_s * 1000}\n")
        self.scheduler.start(["dtssd", "--listen", f"{self.scheduler.address}:{PORT}", "--store", "sqlite:s.db",
                              "--allow-plaintext", "--token-file", token, "--config", "dtssd.conf"])
        until(self.api.leads, "the scheduler leads")
        for name, options in AGENTS.items():
            self.worker.site.spawn("dtss-agent", "--allow-root", "--server", self.api.url, "--name", name, "--slots", 8,
                                   "--queues", name, "--token-file", token, "--work-dir", TOP / name, "--grace",
                                   agent_grace_s, *options, prefix=self.worker.enter, log=name)
        for language in PROGRAMS:
            self.spawn(language, "processes" if language == "python" else "work")
        for name in AGENTS:
            for _ in range(6):
                self.command(name, 1, 1)
        self.spawn("c", "submit", "1").finish()
        self.tasks += [task["id"] for task in self.api.call("/tasks?queue=c&state=ready,leased,running")["tasks"]]
        self.job("python", "wait_for_gate", {"round_": 1, "value": 4}, "wait_for_gate(round_,value)")
        self.job("go", "double", 1)
        self.tasks += [task["id"] for task in self.api.call("/tasks", [
            {"handler": "triple", "args": {"round": 1, "value": 4}, "queue": "typescript"}] * 5)["tasks"]]

    def spawn(self, language: str, *arguments: str) -> Process:
        env = {"PYTHONPATH": os.environ["DTSS_PYTHON"], "LEDGER": str(TOP), "DTSS_TOKEN": TOKEN,
               "LOCATION": self.api.link}
        return self.worker.site.spawn(*PROGRAMS[language], *arguments, prefix=self.worker.enter, env=env, log=language,
                                      merge=True)

    def command(self, agent: str, round_: int, size: int) -> int:
        script = COMMAND.format(ledger=TOP, round=round_, size=size)
        self.tasks.append(self.api.submit(argv=["sh", "-c", script], queue=agent))
        return self.tasks[-1]

    def job(self, language: str, handler: str, arguments: object, *tags: str) -> int:
        task = {"handler": handler, "args": arguments, "queue": language, "tags": list(tags)}
        self.tasks.append(self.api.call("/tasks", task)["id"])
        return self.tasks[-1]

    def markers(self) -> dict[str, int]:
        return {path.name: path.stat().st_mtime_ns for path in TOP.glob("*.started")}

    def settle(self) -> None:
        """Wait until all jobs run, and the pools of the agents and of TypeScript have several connections."""
        views = [self.api.wait_state(task, "running") for task in self.tasks]
        (TOP / "speak").touch()
        for view in views:
            if view["queue"] in AGENTS:
                until(lambda: self.api.request(f"/tasks/{view['id']}/log?stream=stderr").data, "the output arrives")
        time.sleep(LEASE_S / 5)  # TypeScript extends its leases in this time, and every handler has started.
        self.started = self.markers()

    def forget(self) -> None:
        assert self.worker.forget_connections(self.scheduler) > len(AGENTS) + len(PROGRAMS)

    def verify(self) -> None:
        (TOP / "1.gate").touch()
        until(lambda: not self.api.call("/tasks?state=ready,delayed,leased,running")["tasks"], "the jobs end")
        views = [self.api.call(f"/tasks/{task}") for task in self.tasks]
        same({view["queue"] for view in views}, {*AGENTS, *PROGRAMS})
        same({view["queue"] for view in views if (view["state"], len(view["attempts"])) != ("succeeded", 1)}, set())
        same(self.markers(), self.started)


def running_jobs() -> None:
    lab = Lab()
    lab.settle()
    lab.forget()
    time.sleep(LEASE_S + 3)
    lab.verify()
    assert "cannot reach" not in cleanup.read("polling.log")


def large_results() -> None:
    """Each result is sent on a dead connection, where it looks like a slow transfer. Other jobs run meanwhile."""
    lab = Lab()
    large = [*(lab.command(agent, 2, LARGE) for agent in AGENTS), lab.job("go", "large", 2),
             lab.job("typescript", "large", 2), lab.job("python", "large", {"round_": 2}, "large(round_)")]
    lab.settle()
    lab.forget()
    (TOP / "2.gate").touch()
    time.sleep(LEASE_S + 3)
    lab.verify()
    assert all(len(lab.api.request(f"/tasks/{task}/result").data) >= LARGE for task in large)


def slow_scheduler() -> None:
    """The workers take the pause for a dead connection, which must cost them nothing."""
    lab = Lab(kill_grace_s=1, agent_grace_s=1)
    lab.settle()
    lab.scheduler.process.send_signal(signal.SIGSTOP)
    time.sleep(LEASE_S / 2)
    lab.scheduler.process.send_signal(signal.SIGCONT)
    time.sleep(LEASE_S / 2 + 3)
    lab.verify()


class Nat(Proxy):
    """Swallows the data of the connections in `forgotten`, and notes in `tried` which of them were used."""

    def __init__(self, target: S3Mock) -> None:
        self.forgotten: set[object] = set()
        self.tried: set[object] = set()
        self.delay_s = 0.0
        super().__init__(target)

    def allows(self, data: bytes, client: object, is_request: bool) -> bool:
        time.sleep(self.delay_s)
        if client in self.forgotten:
            self.tried.add(client)
            threading.Event().wait()
        return True


def s3_storage() -> None:
    """Each thread of the storage has its own connection, and only the first of them may cost a timeout."""
    def upload(_: object = None) -> int:
        block = os.urandom(100)
        return server.request(f"/files/blocks/{sha256(block)}", block).status

    open_bridge()
    s3 = cleanup.enter_context(S3Mock())
    s3.host = "127.0.0.1"
    nat = Nat(s3)
    server = Scheduler(config=f"files = {s3.location}\n", start=False)
    server.env = {**s3.env, "AWS_ENDPOINT_URL": nat.url}
    server.start()
    with ThreadPoolExecutor(8) as pool:
        nat.delay_s = 0.1
        until(lambda: set(pool.map(upload, range(8))) == {200} and nat.connections >= 3, "several threads connect")
        nat.forgotten = set(nat.sockets)
        until(lambda: upload() == 200, "a block is stored again", seconds=70)
        tried = set(nat.tried)
        same(set(pool.map(upload, range(16))), {200})
    assert tried and nat.tried == tried, (tried, nat.tried)
    has(server.log(), "cannot reach the file storage")


main(globals())
os._exit(0)  # Python 3.11 can crash if a thread of a proxy wakes while the interpreter shuts down.
