# SPDX-License-Identifier: MIT
"""Under dtss up, with default settings, commands outlive a slow disk, and their extended leases delay no recovery."""
import concurrent.futures
import datetime
import fcntl
import os
import signal
import socket
import struct
import sys
import time
from pathlib import Path

from harness import BUILD, Client, Site, has, until

LEASE_S = 30
GRANT_S = 5
SILENT = "accepts connections but does not respond"
# The first attempt runs until the file "done" appears, and later ones succeed at once.
COMMAND = 'while [ $DTSS_ATTEMPT = 1 ] && [ ! -e done ]; do sleep 1; done'
WORKER = """
import os, sys, time, dtss
q = dtss.open(sys.argv[1])

@q.task(name="nap")
def nap():
    time.sleep(float(sys.argv[2]))

if sys.argv[3:]:
    nap.submit()
q.work()
"""


class Home(Client):
    """The scheduler and the agent of dtss up, in a state directory of their own."""

    def __init__(self, site):
        super().__init__(None, site)
        self.state = site.path / "state/dtss"
        site.env = {**site.env, "XDG_STATE_HOME": str(self.state.parent)}
        site.logs.update({self.state / f"{name}.log": f"{site.path.name}: {name}" for name in ("dtssd", "dtss-agent")})
        site.callback(site.shell, f"{BUILD}/dtss down")

    def run(self, *arguments, status=0, **how):
        return self.site.spawn("dtss", *arguments, **how).finish(status)[status != 0]

    def up(self, **how):
        self.url = self.run("up", "--listen", "127.0.0.1:0", "--container-engine", "none", **how).split()[2].rstrip(",")
        self.token = (self.state / "token").read_text().strip()

    def pid(self, program):
        with open(self.state / f"{program}.run") as file:
            lock = fcntl.fcntl(file, fcntl.F_GETLK, struct.pack("hhqqi", fcntl.F_WRLCK, 0, 0, 0, 0))
        pid = struct.unpack("hhqqi", lock)[-1]
        assert pid > 0, f"{program} is not running"
        return pid

    def kill(self, program, with_children=False):
        pid = self.pid(program)
        os.kill(pid, signal.SIGSTOP)
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split() if with_children else []
        for victim in *children, pid:
            os.kill(int(victim), signal.SIGKILL)
        until(lambda: not os.path.exists(f"/proc/{pid}/fd/0"), f"{program} has exited")

    def delete_journal(self):
        journal, = self.state.glob("*.journal")
        journal.unlink()

    def python_worker(self, nap_s, submits=False):
        return self.site.spawn(sys.executable, "-B", "-c", WORKER, self.link, nap_s, *["submit"] * submits,
                               env={"PYTHONPATH": os.environ["DTSS_PYTHON"], "DTSS_TOKEN": self.token})

    def first_task(self):
        return until(lambda: self.call("/tasks")["tasks"], "a task is submitted")[0]["id"]

    def attempts(self, task):
        return self.call(f"/tasks/{task}")["attempts"]

    def wait_until_old(self, task):
        """Return once a heartbeat has listed the task at an age at which the agent's commands get an extended lease."""
        def is_old():
            worker, = (worker for worker in self.call("/workers")["workers"] if worker["name"] == attempt["worker"])
            return seconds(worker["last_seen_at"]) > seconds(attempt["started_at"]) + GRANT_S + 0.1

        attempt, = self.wait_state(task, "running")["attempts"]
        time.sleep(GRANT_S)
        until(is_old, "a late enough heartbeat")
        self.submit(tags=["nowhere"])  # A grant is stored no later than this task.
        return task

    def start_command(self):
        return int(self.run("submit", "--", "sh", "-c", COMMAND))

    def runs_again_at_once(self, task):
        until(lambda: len(self.attempts(task)) == 2, "the second attempt", seconds=LEASE_S - 5)
        self.wait_state(task, "succeeded")


def seconds(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def slow_sync(home):
    trigger = home.site.path / "trigger"
    home.up(env={"LD_PRELOAD": str(BUILD / "slow_sync.so"), "SLOW_SYNC_TRIGGER": str(trigger)})
    task = home.start_command()
    home.wait_state(task, "running")
    time.sleep(10)
    trigger.touch()
    submit = home.site.spawn("dtss", "submit", "--", "true")
    until(lambda: not trigger.exists(), "the sync begins")
    has(home.run("why", task, status=1), SILENT)
    submit.prints(SILENT)
    until(lambda: f"a commit to {home.state.resolve()}/dtssd.db took 6" in (home.state / "dtssd.log").read_text(),
          "the log names the store")
    (home.site.path / "done").touch()
    assert len(home.wait_state(task, "succeeded")["attempts"]) == 1


def killed_python_worker(home):
    home.up()
    worker = home.python_worker(600, submits=True)
    task = home.wait_until_old(home.first_task())
    worker.kill()
    killed = time.time()
    home.python_worker(0)
    time.sleep(LEASE_S - 5)
    assert seconds(home.wait_state(task, "succeeded")["attempts"][0]["ended_at"]) - killed < LEASE_S + 10


def killed_agent(home):
    home.up()
    task = home.wait_until_old(home.start_command())
    home.kill("dtss-agent")
    home.up()
    home.runs_again_at_once(task)


def everything_killed(home, has_rebooted=False):
    home.up()
    task = home.wait_until_old(home.start_command())
    home.kill("dtssd")
    home.kill("dtss-agent", with_children=True)
    if has_rebooted:  # A journal from another boot proves as little as none.
        home.delete_journal()
    home.up()
    home.runs_again_at_once(task)
    assert home.call("/workers")["workers"][0]["tags"] == []


def power_failure(home):
    everything_killed(home, has_rebooted=True)


def restore(home):
    """The backup has a worker that never returns, and a command of an agent whose journal is gone."""
    home.up()
    worker = home.python_worker(0, submits=True)
    home.wait_state(home.first_task(), "succeeded")
    task = home.wait_until_old(home.start_command())
    home.run("store", "backup", "backup.db")
    worker.kill()
    home.run("down")
    home.up()
    home.runs_again_at_once(task)
    home.run("down")
    home.delete_journal()
    home.run("store", "restore", "backup.db")
    home.up()
    time.sleep(LEASE_S - 5)
    home.wait_state(task, "succeeded")


def test_stalls_and_recoveries(tmp_path):
    """The scenarios run side by side, because they mostly wait."""
    def run(scenario):
        (tmp_path / scenario.__name__).mkdir()
        with Site(tmp_path / scenario.__name__) as site:
            scenario(Home(site))

    scenarios = slow_sync, killed_python_worker, killed_agent, everything_killed, power_failure, restore
    with concurrent.futures.ThreadPoolExecutor(len(scenarios)) as pool:
        runs = {scenario.__name__: pool.submit(run, scenario) for scenario in scenarios}
    failures = {name: run.exception() for name, run in runs.items() if run.exception()}
    if failures:
        raise AssertionError(failures) from next(iter(failures.values()))


def test_a_scheduler_that_stalls_before_the_tls_handshake_is_called_silent(tmp_path):
    with Site(tmp_path) as site, socket.create_server(("127.0.0.1", 0)) as listener:
        client = Client(f"https://127.0.0.1:{listener.getsockname()[1]}", site)
        has(client.dtss("why", 1, status=1), SILENT)
