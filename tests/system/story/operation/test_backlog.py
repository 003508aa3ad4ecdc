# SPDX-License-Identifier: MIT
"""A backlog meets tasks_bytes_max, and the memory of dtssd."""
import os
import re
import signal
import subprocess

import pytest

from harness import BUILD, Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

MIB = 1 << 20
LARGE = {"handler": "h", "args": "x" * 100000}


def gauge(server, name):
    return int(re.search(rf"^dtss_{name} (\d+)$", server.request("metrics").text, re.M)[1])


def default_for(memory):
    return (memory - 64 * MIB) * 3 // 4


def fill(server, token=None):
    """Submit large jobs until one is refused, and return how many were accepted."""
    for count in range(0, 5000, 10):
        response = server.request("/tasks", [LARGE] * 10, token=token)
        if response.status >= 300:
            same((response.status, response.value["reason"]), (429, "store_full"))
            has(response.text, f"the setting tasks_bytes_max allows {gauge(server, 'tasks_bytes_max')}")
            return count
    raise AssertionError("no job was refused")


def drain(server):
    """Run all jobs, and return their number."""
    count, done = 0, []
    while leases := server.call("/leases", {"worker": "w", "handlers": ["h"], "max": 20, "complete": done})["leases"]:
        count, done = count + len(leases), [{"lease": lease["lease"]} for lease in leases]
    return count


@scenario
def the_setting_applies_at_once():
    server = Scheduler(config="tasks_bytes_max = 1500000\n")
    same((gauge(server, "tasks_bytes"), gauge(server, "tasks_bytes_max")), (0, 1500000))
    same(fill(server), 20)
    assert 2000000 < gauge(server, "tasks_bytes") < 2020000
    has(server.dtss("submit", "--", "true", status=1), "tasks_bytes_max")
    server.dtss("schedule", "add", "yearly", "--cron", "0 0 1 1 *", "--", "true")
    has(server.request("/schedules/yearly/fire", {}).text, "the setting tasks_bytes_max allows 1500000")
    server.config.write_text("tasks_bytes_max = 2500000\n")
    server.process.send_signal(signal.SIGHUP)
    until(lambda: gauge(server, "tasks_bytes_max") == 2500000, "the limit is raised")
    same(fill(server), 10)


@scenario
@pytest.mark.needs("raft")
def a_cluster_shares_the_setting():
    server = Scheduler("raft:raft", "tasks_bytes_max = 1500000\n")
    until(server.leads, "it leads")
    same(fill(server), 20)
    server.stop()
    server.config.write_text("")
    until(server.start().leads, "it leads again")
    same((gauge(server, "tasks_bytes_max"), fill(server)), (1500000, 0))


@scenario
def a_running_command_has_an_allowance():
    server = Scheduler(config="tasks_bytes_max = 900000\n", token="a" * 32)
    user = server.call("/tokens", {"name": "user", "role": "submitter"})["token"]
    server.agent("one")
    script = 'until [ -e "$1" ]; do sleep 0.05; done; "$0" submit --hold -- true'
    task = server.submit(argv=["sh", "-c", script, str(BUILD / "dtss"), os.path.abspath("go")], token=user)
    same(fill(server, user), 10)
    server.site.write("go", "")
    server.wait_state(task, "succeeded")


def limited(kind, memory, store="sqlite:s.db"):
    server = Scheduler(store, start=False)
    server.prefix = ["prlimit", f"--{kind}={memory}"]
    return server


@scenario
@pytest.mark.needs("no sanitizer")  # It cannot start under these limits.
def a_backlog_stays_within_the_memory():
    server = limited("as", 100 * MIB).start()
    count = fill(server)
    assert count > 350
    server.kill()
    server.prefix = ["prlimit", f"--as={95 * MIB}"]
    server.start()
    assert gauge(server, "tasks_bytes") > gauge(server, "tasks_bytes_max")
    server.stop()

    server.prefix = ["prlimit", f"--as={65 * MIB}"]
    log = server.fails()
    has(log, "cannot load the store", "dtssd may use 65 MiB")
    needed = int(re.search(r"needs about (\d+) MiB of memory", log)[1])
    assert needed < 110
    server.prefix = ["prlimit", f"--as={needed * MIB}"]
    same((fill(server.start()), drain(server)), (0, count))
    server.submit()


@scenario
@pytest.mark.needs("no sanitizer")  # It cannot start under these limits.
def small_tasks_stay_within_the_memory():
    """They are committed by a thread, whose own malloc arena would take a third of this address space."""
    server = limited("as", 175 * MIB).start()
    while (response := server.request("/tasks", [{"handler": "h", "args": "x" * 5000}] * 200)).status < 300:
        pass
    has(response.text, "tasks_bytes_max")


@scenario
@pytest.mark.needs("no sanitizer")  # It cannot start under these limits.
def the_default_follows_the_memory():
    physical = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")
    assert 0 < gauge(Scheduler("sqlite:a.db"), "tasks_bytes_max") <= default_for(physical)
    same(gauge(limited("as", 400 * MIB, "sqlite:b.db").start(), "tasks_bytes_max"), default_for(400 * MIB))
    same(gauge(limited("data", 300 * MIB, "memory").start(), "tasks_bytes_max"), default_for(300 * MIB) // 2)


@scenario
def the_default_follows_a_control_group():
    """In its own mount namespace, dtssd sees an ordinary directory in place of each hierarchy."""
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode:
        return
    tested = set()  # A hierarchy may be mounted again elsewhere, and dtssd uses the first mount.
    with open("/proc/self/mounts") as mounts:
        for _, path, kind, options, *_ in map(str.split, mounts):
            if kind not in tested and (kind == "cgroup2" or kind == "cgroup" and "memory" in options.split(",")):
                tested.add(kind)
                file = "memory.max" if kind == "cgroup2" else "memory.limit_in_bytes"
                server = Scheduler(f"sqlite:{kind}.db", start=False)
                server.prefix = ["unshare", "--mount", "sh", "-ec",
                                 f'mount -t tmpfs none {path}; echo {256 * MIB} >{path}/{file}; exec "$@"', "sh"]
                same(gauge(server.start(), "tasks_bytes_max"), default_for(256 * MIB))
