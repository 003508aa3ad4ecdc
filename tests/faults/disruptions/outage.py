# SPDX-License-Identifier: MIT
"""outage.py SCENARIO SCALE: long jobs outlive an outage, and a short job of a dead worker moves.

Run it as root in a new network namespace and an empty directory. With SCALE 1, the configuration is exactly that of
dtss cluster init. The jobs run on the host "worker". The host "spare" could run all of them, and must not.
"""
import json
import os
import pathlib
import sys
import time

from harness import BUILD, Client, cleanup, has, main, same, until
from hosts import PORT, Host, ip, open_bridge

SCALE = float(sys.argv[2])
LEASE_S, LONG_JOB_S, OUTAGE_S = 30 * SCALE, 60 * SCALE, 60 * SCALE
DEFAULTS_MS = {"lease_ms": 30000, "heartbeat_ms": 3000, "suspicious_ms": 10000, "offline_ms": 20000}
HERE, TOP = pathlib.Path(__file__).resolve().parent, pathlib.Path.cwd()
PROFILE = TOP / "config/dtss"
PROGRAMS = {"python": [sys.executable, "-B", HERE / "jobs.py"], "go": [BUILD / "disruptions-go"],
            "typescript": ["node", BUILD / "typescript/tests/faults/disruptions/jobs.js"]}
# For each language: the handler, its arguments and its result. It creates 1.LANGUAGE.started, and waits for 1.gate.
HANDLERS = {"python": ("wait_for_gate", {"round_": 1, "value": 4}, 5), "go": ("double", 1, 2),
            "typescript": ("triple", {"round": 1, "value": 4}, 12)}
COMMAND = "echo start >>{0}; until [ -e {1} ]; do sleep 0.1; done; echo end >>{0}"


class Lab:
    def __init__(self):
        cleanup.env = {**os.environ, "XDG_CONFIG_HOME": str(PROFILE.parent), "XDG_STATE_HOME": str(TOP / "state")}
        cleanup.ca = PROFILE / "ca.pem"
        open_bridge()
        self.scheduler, self.worker, self.spare = map(self.new_host, ("scheduler", "worker", "spare"), (2, 3, 4))
        cleanup.spawn("dtss", "cluster", "init", "--host", self.scheduler.address, "--port", PORT).finish()
        if SCALE != 1:
            self.scale_configuration()
        self.api = Client(f"https://{self.scheduler.address}:{PORT}",
                          token=(PROFILE / "admin.token").read_text().strip())
        self.start_scheduler()

    def new_host(self, name, number):
        (TOP / name).mkdir(exist_ok=True)
        host = Host(name, number, TOP / name)
        host.site.env = {**cleanup.env, "XDG_STATE_HOME": str(TOP / name / "state")}
        return host

    def scale_configuration(self):
        config = PROFILE / "dtssd.conf"
        text = config.read_text()
        has(text, "\nlong_job_ms = 60000\n")
        config.write_text(text.replace("long_job_ms = 60000", f"long_job_ms = {round(LONG_JOB_S * 1000)}") +
                          "".join(f"{key} = {round(ms * SCALE)}\n" for key, ms in DEFAULTS_MS.items()))

    def start_scheduler(self):
        self.scheduler.start(["dtssd", "--config", PROFILE / "dtssd.conf"])
        until(self.api.leads, "the scheduler leads")

    def start_agent(self, host):
        host.start(["dtss-agent", "--allow-root", "--server", self.api.url, "--ca", cleanup.ca, "--name", host.name,
                    "--token-file", PROFILE / "admin.token", "--slots", 4, "--resource", "cpu=4000",
                    "--grace", round(10 * SCALE), "--work-dir", host.site.path / "work"])

    def start_workers(self, host):
        """Each host has its own directory for the markers of the handlers."""
        self.start_agent(host)
        for language, program in PROGRAMS.items():
            env = {"PYTHONPATH": os.environ["DTSS_PYTHON"], "LEDGER": str(host.site.path), "DTSS_CA": str(cleanup.ca),
                   "DTSS_TOKEN": self.api.token,
                   "LOCATION": self.api.url if language == "typescript" else self.api.link}
            host.site.spawn(*program, "work", prefix=host.enter, env=env, log=language, merge=True)

    def script(self, name):
        return COMMAND.format(TOP / name, TOP / "worker/1.gate")

    def command(self, name):
        return self.api.submit(argv=["sh", "-c", self.script(name)])

    def open_gate(self):
        (TOP / "worker/1.gate").touch()

    def online(self):
        return {worker["name"] for worker in self.api.call("/workers")["workers"] if worker["status"] == "online"}

    def wait_until_long(self, tasks):
        """A worker that holds a job for a further lease has renewed it, and so has been told of the extension."""
        for task in tasks:
            self.api.wait_state(task, "running")
        time.sleep(LONG_JOB_S + LEASE_S)

    def cut(self, *hosts):
        for host in hosts:
            host.cut(self.scheduler)
            self.scheduler.cut(host)

    def heal(self, *hosts):
        for host in hosts:
            host.heal(self.scheduler)
            self.scheduler.heal(host)


def long_jobs_outlive(outage):
    def markers(host):
        return {path.name: path.stat().st_mtime_ns for path in host.site.path.glob("*.started")}

    lab = Lab()
    api = lab.api
    lab.start_workers(lab.worker)
    until(lambda: len(lab.online()) == 4, "the workers connect")
    holders = lab.online()
    sbatch = cleanup.spawn(BUILD / "slurm/sbatch", "--parsable", "--wrap", lab.script("sbatch"))
    tasks = {"command": lab.command("command"), "sbatch": int(sbatch.finish()[0])}
    for language, (handler, arguments, _) in HANDLERS.items():
        tags = ["wait_for_gate(round_,value)"] if language == "python" else []
        tasks[language] = api.call("/tasks", {"handler": handler, "args": arguments, "queue": language,
                                              "tags": tags})["id"]
    until(lambda: len(markers(lab.worker)) == 3 and cleanup.read("command") and cleanup.read("sbatch"),
          lambda: f"the jobs start: {[api.dtss('why', task) for task in tasks.values()]}", seconds=30)
    lab.start_workers(lab.spare)
    lab.wait_until_long(tasks.values())
    until(lambda: len(lab.online()) == 8, "the spare workers connect")
    started = markers(lab.worker)

    outage(lab)
    healed = time.monotonic()
    until(lambda: holders <= lab.online(), "the workers return")
    lab.open_gate()
    for name, task in tasks.items():
        view = until(lambda: (now := api.call(f"/tasks/{task}"))["state"] != "running" and now, f"the {name} job ends")
        assert (view["state"], len(view["attempts"])) == ("succeeded", 1), (name, view)
    for language, (_, _, result) in HANDLERS.items():
        same(json.loads(api.request(f"/tasks/{tasks[language]}/result").data), result)
    same([cleanup.read("command"), cleanup.read("sbatch")], ["start\nend\n"] * 2)
    same([markers(lab.worker), markers(lab.spare)], [started, {}])
    print(f"{sys.argv[1]}_recovery_s={time.monotonic() - healed:.1f}")


def cut_worker():
    def outage(lab):
        lab.cut(lab.worker)
        time.sleep(OUTAGE_S)
        same(len(lab.online()), 4)
        lab.heal(lab.worker)

    long_jobs_outlive(outage)


def cut_everyone():
    def outage(lab):
        lab.cut(lab.worker, lab.spare)
        time.sleep(OUTAGE_S)
        same(lab.online(), set())
        lab.heal(lab.worker, lab.spare)

    long_jobs_outlive(outage)


def power_failure():
    def outage(lab):
        """The machine returns as a new namespace, so that it has forgotten its connections."""
        lab.cut(lab.worker, lab.spare)
        ip("link", "delete", lab.scheduler.name)
        lab.scheduler.process.kill()
        time.sleep(OUTAGE_S)
        lab.scheduler = lab.new_host("scheduler", 2)
        ip("neighbour", "flush", "dev", "br0")
        for host in lab.worker, lab.spare:
            host.heal(lab.scheduler)
        lab.start_scheduler()

    long_jobs_outlive(outage)


def dead_worker():
    """The short job moves although its worker also has a long one, which waits for the operator."""
    lab = Lab()
    api = lab.api
    lab.start_agent(lab.worker)
    long = lab.command("long")
    lab.wait_until_long([long])
    short = lab.command("short")
    until(lambda: cleanup.read("short"), "the short job starts")
    lab.cut(lab.worker)
    lab.worker.process.kill()
    died = time.monotonic()
    lab.start_agent(lab.spare)
    until(lambda: cleanup.read("short") == "start\nstart\n", "the short job moves")
    moved_s = time.monotonic() - died
    assert moved_s <= LEASE_S + 5, moved_s

    same(cleanup.read("long"), "start\n")
    has(api.dtss("why", long), "gives up on it in 1", "dtss workers forget worker")
    api.dtss("workers", "forget", "worker")
    until(lambda: cleanup.read("long") == "start\nstart\n", "the long job moves")
    lab.open_gate()
    for task in long, short:
        same([attempt["worker"] for attempt in api.wait_state(task, "succeeded")["attempts"]], ["worker", "spare"])
    print(f"short_job_moved_s={moved_s:.1f}")


main(globals())
