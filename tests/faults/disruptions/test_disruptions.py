# SPDX-License-Identifier: MIT
"""A task fails only for its own reasons, and nothing that is still needed is deleted.

Each round submits the same mixed workload, none of it with retries, and applies one disruption while it runs. Retention
and the file cleanup run all the time, so succeeded tasks disappear within seconds. So the last task of each chain
writes what it has received to a ledger, and unsuccessful tasks are kept.

Each part of the workload has a task that waits for the round's gate, a file. A disruption thus cannot miss it.
The TypeScript programs reach the scheduler through a proxy that returns its own error pages.
"""
import contextlib
import datetime
import os
import pathlib
import random
import signal
import subprocess
import sys
import threading
import time

import pytest

from error_pages import ErrorPages
from harness import BUILD, Postgres, until
from installation import Client, Installation
from s3_mock import S3Mock
from storages import Mount

HERE = pathlib.Path(__file__).resolve().parent
SEED, ROUNDS = int(os.environ.get("SEED") or 1), int(os.environ.get("ROUNDS") or 0)
PROGRAMS = {"python": [sys.executable, "-B", HERE / "jobs.py"], "go": [f"{BUILD}/disruptions-go"],
            "c": [f"{BUILD}/disruptions-c"],
            "typescript": ["node", f"{BUILD}/typescript/tests/faults/disruptions/jobs.js"]}
GATED = "python", "go", "c", "typescript", "sweep", "plain", "trapping"
FAN_INS, PERIOD_S = 40, 3

# Retention by count applies at once; by age, it would wait for a minute after each start. The jobs of a program that
# is killed while the scheduler is down wait for its lease and for away_ms.
CONFIG = """
keep = forever, succeeded 1, queue=kept forever
lease_ms = 12000
away_ms = 12000
"""
WORKFLOW = """
name: round
set: {round: , ledger: }
uploads: [input, gate.sh]
tasks:
  plain:
    run: sh gate.sh plain && seq $(cat input) 20000 >numbers
    artifacts: [numbers]
  trapping:
    run: trap 'exit 3' TERM; sh gate.sh trapping && echo $round >"$DTSS_RESULT"
  join:
    run: echo $(wc -l <numbers) $(cat "$DTSS_RESULTS/trapping") >"$ledger/$round.join"
    after: [plain, trapping]
"""
SWEEP = """
[ $DTSS_ARRAY_INDEX != 4 ] || sh gate.sh sweep
echo $(($(cat input) * DTSS_ARRAY_INDEX)) >part
echo $DTSS_ARRAY_INDEX | tee "$ledger/$round.index" >"$DTSS_RESULT"
"""
REDUCE = 'echo $(cat */part "$DTSS_RESULTS"/sweep/*) >"$ledger/$round.reduce"'
GATE = 'touch "$ledger/$round.$1.started"; until [ -e "$ledger/$round.gate" ]; do sleep 0.1; done'
SCHEDULED = f"""
name: tick
queue: scheduled
schedule: {{every: {PERIOD_S}s, overlap: allow, missed: run_all}}
set: {{ledger: }}
tasks:
  produce: {{run: echo $DTSS_SLOT >slot, artifacts: [slot]}}
  consume: {{run: cp slot "$ledger/slot.$DTSS_SLOT", after: produce}}
"""


def expected(round_):
    return {"reduce": " ".join(map(str, [round_, 2 * round_, 3 * round_, 4 * round_, 1, 2, 3, 4])),
            "join": f"{20001 - round_} {round_}", "python": str(round_ ** 2 + 1), "go": str(4 * round_),
            "c": str(round_), "typescript": str(3 * round_), "chain": str(3 * round_ ** 2),
            **{f"fan-in.{i}": str(sum((round_ + j) ** 2 for j in range(3))) for i in range(FAN_INS)}}


def second(text):
    return int(datetime.datetime.fromisoformat(text[:19] + "+00:00").timestamp())


def descendants(pid):
    found = []
    with contextlib.suppress(OSError):
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            for child in map(int, (thread / "children").read_text().split()):
                found += [child, *descendants(child)]
    return found


class Production:
    def __init__(self, site, storage, database):
        self.site, self.storage, self.database, self.random = site, storage, database, random.Random(SEED)
        self.ledger, self.round, self.kept = site.path / "ledger", 0, {}
        self.ledger.mkdir()
        self.scheduler = site.scheduler(storage, CONFIG)
        self.scheduler.store = database.start()
        self.api = Client(self.scheduler.start())
        self.proxy = ErrorPages(self.scheduler, site, SEED)
        self.agents, self.workers = {}, {}
        self.start_workers()
        self.cleanups, self.may_clean, self.is_over = 0, threading.Lock(), threading.Event()
        self.cleaner = threading.Thread(target=self.clean)

    def start_workers(self):
        for name in "one", "two":
            if name not in self.agents:
                self.agents[name] = self.site.agent([self.scheduler], name)
        for language in PROGRAMS.keys() - self.workers.keys():
            self.workers[language] = self.spawn(language, "work")

    def spawn(self, language, *arguments):
        env = {**os.environ, "PYTHONPATH": os.environ["DTSS_PYTHON"], "LEDGER": str(self.ledger),
               "LOCATION": self.proxy.new_url() if language == "typescript" else self.scheduler.link}
        return self.site.spawn(*PROGRAMS[language], *arguments, env=env, log=language, merge=True)

    def clean(self):
        """A cleanup without a minimum age would take a client's uploads before their task is submitted."""
        while not self.is_over.wait(0.5):
            with self.may_clean:
                self.cleanups += self.scheduler.probe("/files/gc?age_ms=0", method="POST")[0] == 200

    def dtss(self, *arguments):
        self.site.leader([self.scheduler])
        return self.site.dtss([self.scheduler], *arguments)[0]

    def entry(self, name):
        return self.ledger / f"{self.round}.{name}"

    def unsuccessful(self):
        status, body = self.scheduler.probe("/tasks?state=failed,quarantined,skipped,cancelled,expired")
        return body["tasks"] if status == 200 else []

    def wait(self, condition, what):
        """A failed task ends the wait, because it explains why the condition will never hold."""
        def is_settled():
            if condition():
                return True
            assert self.unsuccessful() == []
            time.sleep(0.1)
            return False

        until(is_settled, f"{what} in round {self.round} of seed {SEED}")

    # ---- the workload ----

    def deploy(self):
        (self.site.path / "tick.yaml").write_text(SCHEDULED)
        (self.site.path / "round.yaml").write_text(WORKFLOW)
        (self.site.path / "gate.sh").write_text(GATE)
        self.dtss("apply", "--set", f"ledger={self.ledger}", "tick.yaml")
        # Each run lasts longer than the interval, and missed times are not caught up.
        self.dtss("schedule", "add", "gaps", f"--every={PERIOD_S}s", "--missed=skip", "--queue=scheduled", "--",
                  "sh", "-c", f'touch "$0/gap.$DTSS_SLOT"; sleep {PERIOD_S}', str(self.ledger))
        self.cleaner.start()

    def command(self, script, *options):
        return int(self.dtss("submit", "--no-env", f"--env=round={self.round}", f"--env=ledger={self.ledger}", *options,
                             "--", "sh", "-ec", script))

    def submit(self):
        """While a queue is paused, retention cannot remove a job before its dependent is submitted."""
        self.round += 1
        (self.site.path / "input").write_text(str(self.round))
        with self.may_clean:
            self.dtss("submit", "--no-env", "-f", "round.yaml", "--set", f"round={self.round}",
                      "--set", f"ledger={self.ledger}")
            sweep = self.command(SWEEP, "--name=sweep", "--array=1-4", "--upload=input", "--upload=gate.sh",
                                 "--artifact=part")
            task = self.command("seq $round 1000 >data", "--queue=kept", "--artifact=data")
        self.kept[task] = "".join(f"{number}\n" for number in range(self.round, 1001)).encode()
        for language in PROGRAMS:
            self.dtss("queue", "pause", language)
        for process in [self.spawn(language, "submit", str(self.round)) for language in PROGRAMS]:
            assert process.wait() == 0
        for language in "go", "c", "typescript":
            self.dtss("queue", "resume", language)
        self.wait(lambda: all(self.entry(f"{name}.started").exists() for name in GATED[1:]), "the tasks start")
        if self.round % 4 == 1:
            self.await_retention()
        self.command(REDUCE, f"--after={sweep}")
        self.dtss("queue", "resume", "python")
        until(lambda: self.entry("python.started").exists() and self.entry("fan-in.3").exists(), "the fan-ins begin")

    def await_retention(self):
        """Wait until retention has removed a task that is younger than the sweep's first index."""
        self.wait(self.entry("index").exists, "an index ends")
        canary = self.api.submit("true")
        self.wait(lambda: self.api.call("GET", f"/tasks/{canary}")[0] == 404, "retention overtakes the sweep")

    def open_gate(self):
        self.entry("gate").touch()

    def verify_round(self):
        def written():
            return {name: self.entry(name).read_text().strip() for name in wanted if self.entry(name).exists()}

        wanted = expected(self.round)
        self.wait(lambda: len(written()) == len(wanted) and all(written().values()), "the workload ends")
        assert written() == wanted

    def verify_gaps(self):
        """Every scheduled time has either one run or one record of why it has none."""
        view = self.api.get("/schedules/gaps")
        ran = [second(slot.name[4:]) for slot in self.ledger.glob("gap.*")]
        skipped = []
        for record in view["skipped_times"]:
            times = range(second(record["first"]), second(record["last"]) + 1, PERIOD_S)
            assert record["count"] == len(times)
            skipped += times
        assert (len(ran), len(skipped) + view["skips_unlisted"]) == (view["runs"], view["skips"])
        first = skipped[0] if view["skips_unlisted"] else second(view["created"]) + PERIOD_S
        times = sorted(at for at in ran + skipped if at >= first)
        assert times == list(range(first, max(ran + skipped) + 1, PERIOD_S))

    def verify_end(self):
        def is_idle():
            return not self.api.get("/tasks?state=blocked,delayed,ready,leased,running")["tasks"]

        def slots():
            return sorted(self.ledger.glob("slot.*"))

        def second_of(slot):
            return second(slot.name[5:])

        self.dtss("schedule", "pause", "gaps")
        now = time.time()
        self.wait(lambda: slots() and second_of(slots()[-1]) > now, "the schedule is up to date")
        self.dtss("schedule", "pause", "tick")
        self.wait(is_idle, "all tasks end")
        assert self.unsuccessful() == []
        seconds = [second_of(slot) for slot in slots()]
        assert seconds == list(range(seconds[0], seconds[-1] + 1, PERIOD_S))
        assert all(slot.read_text().strip() == slot.name[5:] for slot in slots())
        self.verify_gaps()
        assert {task: self.api.artifact(task) for task in self.kept} == self.kept
        assert self.cleanups >= self.round
        return f"seed={SEED} rounds={self.round} scheduled={len(seconds)} cleanups={self.cleanups}"

    # ---- the disruptions ----

    def outage(self):
        """Let the waiting tasks end in the middle of an outage."""
        self.open_gate()
        time.sleep(self.random.uniform(2, 5))

    def stop_scheduler(self):
        self.scheduler.stop()
        self.outage()
        self.scheduler.start()

    def kill_scheduler(self):
        self.scheduler.kill()
        self.outage()
        self.scheduler.start()

    def stop_database(self):
        self.database.control(self.random.choice(["stop", "kill"]))
        self.outage()
        self.database.start()

    def s3_fault(self, name):
        before = self.storage.hits[name]
        with self.storage.fault(name):
            self.open_gate()
            self.wait(lambda: self.storage.hits[name] >= before + 3, f"the fault {name} strikes")
            self.outage()

    def fill_storage(self):
        self.s3_fault("full")

    def s3_unavailable(self):
        self.s3_fault("unavailable")

    def s3_token_expires(self):
        self.s3_fault("expired_token")

    def s3_truncates_listings(self):
        self.s3_fault("truncated_listing")

    def unmount_storage(self) -> None:
        with self.storage.unmounted():
            self.open_gate()
            task = self.api.submit("printf kept >data", queue="kept", artifacts=["data"])
            self.wait(lambda: self.api.get(f"/tasks/{task}").get("reason") in ("waiting_for_storage", "succeeded"),
                      "a task tries to store its artifacts")
        self.api.wait(task)
        assert self.api.artifact(task) == b"kept"

    def restart_agents(self):
        self.terminate(self.agents, [])
        self.start_workers()

    def shut_down(self):
        """As at a reboot, every process gets SIGTERM, and the tasks get it first."""
        tasks = [pid for agent in self.agents.values() for pid in descendants(agent.pid)]
        processes = {**self.agents, **self.workers}
        self.agents, self.workers = {}, {}
        self.terminate(processes, [*tasks, self.scheduler.process.pid])
        assert self.scheduler.wait() == 0
        self.scheduler.start()
        self.start_workers()

    def terminate(self, processes, pids):
        """Like an init system, kill those that have not exited after a grace period. Empties the dictionary."""
        for pid in [*pids, *(process.pid for process in processes.values())]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)
        deadline = time.monotonic() + 5
        while processes:
            process = processes.popitem()[1]
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(max(0, deadline - time.monotonic()))
            process.kill()

    DISRUPTIONS = (stop_scheduler, kill_scheduler, stop_database, fill_storage, s3_unavailable, s3_token_expires,
                   s3_truncates_listings, restart_agents, shut_down)


@pytest.fixture
def production(request, tmp_path):
    with contextlib.ExitStack() as stack:
        storage = stack.enter_context(S3Mock(SEED)) if request.param == "s3" else Mount(tmp_path / "files")
        database = Postgres(stack)
        production = Production(stack.enter_context(Installation(tmp_path)), storage, database)
        production.deploy()
        stack.callback(production.cleaner.join)
        stack.callback(production.is_over.set)
        yield production


@pytest.mark.parametrize("production", ["directory"], indirect=True)
def test_an_unmounted_directory(production: Production) -> None:
    production.submit()
    production.unmount_storage()
    production.verify_round()
    production.verify_end()


@pytest.mark.parametrize("production", ["directory"], indirect=True)
def test_the_scheduler_and_its_database_crash_together(production):
    """This looks like a restore, so the second round has fencing tokens of more than 32 bits."""
    production.submit()
    production.scheduler.kill()
    production.database.control("kill")
    production.outage()
    production.database.start()
    production.scheduler.start()
    production.verify_round()
    production.submit()
    assert production.api.wait(max(production.kept))["attempts"][0]["fence"] >= 2 ** 32
    production.open_gate()
    production.verify_round()
    assert {task: production.api.artifact(task) for task in production.kept} == production.kept


@pytest.mark.parametrize("production", ["s3"], indirect=True)
def test_disruptions(production):
    plan = []
    production.proxy.leases_to_lose = 1
    while len(plan) < (ROUNDS or 1):
        plan += production.random.sample(Production.DISRUPTIONS, len(Production.DISRUPTIONS))
    for disruption in plan[:ROUNDS or None]:
        production.submit()
        print(f"round {production.round}: {disruption.__name__} at {time.strftime('%X')}")
        disruption(production)
        production.open_gate()
        production.verify_round()
    assert production.proxy.pages["before"] and production.proxy.pages["after"] and not production.proxy.leases_to_lose
    print("disruptions:", production.verify_end(), "violations=0")
