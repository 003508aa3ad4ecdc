# SPDX-License-Identifier: MIT
"""move.py moved_scheduler: a scheduler on Redis moves to another address, and its workers and clients follow its name.

Run it as root in a new network namespace and an empty directory. The configuration has the default times.
"""
import os
import pathlib
import signal
import sys
import time

from harness import BUILD, Client, cleanup, main, redis, same, until
from hosts import PORT, Host, open_bridge

NAME, REDIS = "sched.example.org", "10.78.0.1"
FOLLOW_S, LEASE_S = 20, 30
HERE, TOP = pathlib.Path(__file__).resolve().parent, pathlib.Path.cwd()
PROFILE = TOP / "config/dtss"
URL, LINK = f"https://{NAME}:{PORT}", f"dtsss://{NAME}:{PORT}"
PROGRAMS = {"python": [sys.executable, "-B", HERE / "jobs.py"], "go": [BUILD / "disruptions-go"],
            "typescript": ["node", BUILD / "typescript/tests/faults/disruptions/jobs.js"],
            "c": [BUILD / "disruptions-c"]}
WITH_OWN_HOSTS_FILE = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', TOP / "hosts"]


def new_host(name, number):
    (TOP / name).mkdir()
    host = Host(name, number, TOP / name)
    host.site.env = {**cleanup.env, "XDG_STATE_HOME": str(TOP / name / "state"), "LEDGER": str(TOP / name)}
    host.enter += WITH_OWN_HOSTS_FILE
    return host


def start_scheduler(host):
    """Change the name first. Writing the file in place keeps the mounts valid."""
    (TOP / "hosts").write_text(f"127.0.0.1 localhost\n{host.address} {NAME}\n")
    host.start(["dtssd", "--config", PROFILE / "dtssd.conf", "--store", f"redis://{REDIS}", "--state-dir",
                host.site.path / "state"])
    api = Client(f"https://{host.address}:{PORT}", token=cleanup.env["DTSS_TOKEN"])
    until(api.leads, f"the scheduler on {host.name} leads")
    return api


def start_workers(host):
    host.start(["dtss-agent", "--allow-root", "--server", URL, "--ca", cleanup.ca, "--name", host.name, "--token-file",
                PROFILE / "admin.token", "--slots", 4, "--resource", "cpu=4000", "--work-dir", host.site.path / "work"])
    for language, program in PROGRAMS.items():
        env = {"PYTHONPATH": os.environ["DTSS_PYTHON"], "LOCATION": URL if language == "typescript" else LINK}
        host.site.spawn(*program, "work", prefix=host.enter, env=env, log=language, merge=True)


def submit_round(api, number):
    """Submit a job for each kind of worker. It creates NUMBER.KIND.started, and waits for NUMBER.gate."""
    script = f"cd {TOP}/worker; touch {number}.agent.started; until [ -e {number}.gate ]; do sleep 0.5; done"
    jobs = [{"argv": ["sh", "-c", script]},
            {"handler": "wait_for_gate", "args": {"round_": number, "value": 0}, "queue": "python",
             "tags": ["wait_for_gate(round_,value)"]},
            {"handler": "double", "args": number, "queue": "go"},
            {"handler": "triple", "args": {"round": number, "value": 0}, "queue": "typescript"},
            {"handler": "first", "args": number, "queue": "c"}]
    return [task["id"] for task in api.call("/tasks", jobs)["tasks"]]


def not_started(number):
    return [kind for kind in ("agent", *PROGRAMS) if not (TOP / f"worker/{number}.{kind}.started").exists()]


def has_connection(host):
    sockets = pathlib.Path(f"/proc/{host.keeper.pid}/net/tcp").read_text().splitlines()
    return any(line.split()[3] == "01" for line in sockets)  # ESTABLISHED


def moved_scheduler():
    cleanup.env = {**os.environ, "XDG_CONFIG_HOME": str(PROFILE.parent), "RES_OPTIONS": "attempts:0"}
    cleanup.ca = PROFILE / "ca.pem"
    open_bridge()
    redis(cleanup, TOP / "redis", REDIS, 6379, "--appendonly", "yes", "--appendfsync", "always")
    cleanup.spawn("dtss", "cluster", "init", "--host", NAME, "--host", "10.78.0.2", "--host", "10.78.0.3",
                  "--port", PORT).finish()
    cleanup.env.update(DTSS_CA=str(cleanup.ca), DTSS_TOKEN=(PROFILE / "admin.token").read_text().strip())
    old, new, worker, laptop = map(new_host, ("old", "new", "worker", "laptop"), (2, 3, 4, 5))
    api = start_scheduler(old)
    start_workers(worker)
    tasks = submit_round(api, 1)
    until(lambda: not not_started(1), lambda: f"the jobs of {not_started(1)} start")
    awaited = api.submit(not_before="2100-01-01T00:00:00Z")
    waiter = laptop.site.spawn("dtss", "--url", URL, "wait", awaited, prefix=laptop.enter)
    until(lambda: has_connection(laptop), "dtss wait connects")

    old.stop(signal.SIGTERM)  # Its host stays up, and refuses connections.
    api = start_scheduler(new)
    moved = time.monotonic()
    tasks += submit_round(api, 2)
    api.call(f"/tasks/{awaited}/promote", {})

    def stragglers():
        return not_started(2) + ["dtss wait"] * (waiter.poll() is None)

    until(lambda: not stragglers(), lambda: f"{stragglers()} follow the name", moved + FOLLOW_S - time.monotonic())
    followed_s = time.monotonic() - moved
    waiter.finish()

    time.sleep(moved + LEASE_S + 2 - time.monotonic())  # A lease that was not renewed has expired by then.
    for number in 1, 2:
        (TOP / f"worker/{number}.gate").touch()
    for task in tasks:
        same([attempt.get("cause") for attempt in api.wait_state(task, "succeeded")["attempts"]], ["exit"])
    print(f"followed_s={followed_s:.1f}")


main(globals())
