# SPDX-License-Identifier: MIT
"""The part "beside" of make bench-steady: dtssd's CPU time for a job of a C backlog, beside unrelated waiting work."""
import json
import os
import socket
import sys
import tempfile
import time
from contextlib import ExitStack
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Tuple

import ledger
from harness import Scheduler, Site, same, until
from systems import Tree, c_driver
from workloads import cpu_clock

RUNS = 9
WARM_UP_JOBS, JOBS_MAX = 1000, 10000
SLOW_US = 40  # A state with less CPU time per job always gets JOBS_MAX, however busy the machine is.
TENANTS = 100
BATCH, CONNECTIONS = 1000, 100
LIMITS = "workers_max = 30000\nqueues_max = 20000\n"


def pinned(name: str, number: int) -> Dict[str, Any]:
    return {"argv": ["true"], "tags": [name]}


def too_large(name: str, number: int) -> Dict[str, Any]:
    return {"handler": "other", "resources": {"memory": 2 ** 40 + number}}


def queued(name: str, number: int) -> Dict[str, Any]:
    """The task is a command, because the C worker serves all queues."""
    return {"argv": ["true"], "queue": name}


class State(NamedTuple):
    """The tasks and workers beside the backlog. A task and a worker with the same number have the same name."""

    summary: str
    tasks: int = 0
    make_task: Callable[[str, int], Dict[str, Any]] = pinned
    workers: int = 0
    worker_tag: str = "dtss:takes:payloads"  # {} stands for the worker's name.
    are_online: bool = False
    tenants: int = 0  # the number of fair keys in the backlog
    limit: float = 2  # of the ratio

    @property
    def reference(self) -> str:
        return "fair-alone" if self.tenants else "alone"


# A ratio is least noisy if its two turns are close, so the rows with the lowest limit surround their reference.
STATES = {"hosts": State("300 jobs for absent hosts", 300),
          "sets-hosts": State("20,000 tag sets of offline hosts", 20000, pinned, 20000, "{}", limit=1.3),
          "sets": State("20,000 tag sets", 20000, limit=1.3),
          "alone": State("nothing"),
          "offline": State("10,000 offline workers", workers=10000, limit=1.3),
          "both": State("20,000 tag sets, 10,000 offline workers", 20000, workers=10000, limit=1.3),
          "unable": State("10,000 workers that cannot run the job", 0, pinned, 10000, "dtss:takes:commands", True),
          "large": State("10,000 jobs that are too large", 10000, too_large),
          "queues": State("10,000 queues of offline workers", 10000, queued, 10000, "dtss:queue:{}"),
          "fair-alone": State("nothing, with fair keys", tenants=TENANTS),
          "fair": State("10,000 tag sets, with fair keys", 10000, tenants=TENANTS)}
Results = Dict[Tuple[str, str], List[float]]  # microseconds per job in each run, by tree and state


class Bench:
    """One dtssd, which keeps its state for all runs."""

    def __init__(self, site: Site, state: State, driver: List[str]) -> None:
        self.site, self.state, self.driver = site, state, driver
        self.jobs, self.succeeded, self.drains = WARM_UP_JOBS, 0, 0
        silence_ms = 86400000 if state.are_online else 5000  # The other workers send only one heartbeat.
        self.server = Scheduler(config=f"{LIMITS}suspicious_ms = {silence_ms}\noffline_ms = {silence_ms}\n", site=site)
        self.clock = cpu_clock(self.server.process.pid)

    def heartbeat(self, number: int) -> str:
        name = f"other{number}"
        body = json.dumps({"name": name, "incarnation": 1, "number": 1, "max_tasks": 4,
                           "tags": [self.state.worker_tag.format(name)]})
        is_last = number + CONNECTIONS >= self.state.workers
        return (f"POST /api/v2/workers/{name}/poll HTTP/1.1\r\nHost: {self.server.host}:{self.server.port}\r\n"
                f"Connection: {'close' if is_last else 'keep-alive'}\r\nContent-Type: application/json\r\n"
                f"Content-Length: {len(body)}\r\n\r\n{body}")

    def register_workers(self) -> None:
        """The heartbeats are pipelined on many connections, so that they share commits."""
        with ExitStack() as stack:
            connections = [stack.enter_context(socket.create_connection((self.server.host, self.server.port), 120))
                           for _ in range(min(CONNECTIONS, self.state.workers))]
            for first, connection in enumerate(connections):
                connection.sendall("".join(map(self.heartbeat, range(first, self.state.workers, CONNECTIONS))).encode())
            responses = b"".join(stack.enter_context(each.makefile("rb")).read() for each in connections)
        assert responses.count(b"HTTP/1.1 200 ") == self.state.workers, f"a heartbeat failed: {responses[-1000:]!r}"

    def submit_tasks(self) -> None:
        """This waits for the workers to go offline, because they would get the tasks."""
        until(lambda: self.worker_counts() == self.expected_worker_counts(), "the other workers are offline")
        tasks = [self.state.make_task(f"other{number}", number) for number in range(self.state.tasks)]
        for first in range(0, len(tasks), BATCH):
            self.server.call("/tasks", tasks[first:first + BATCH])

    def worker_counts(self) -> Tuple[int, int]:
        counts = self.server.call("/stats")["workers"]
        return counts["online"], counts["offline"]

    def expected_worker_counts(self) -> Tuple[int, int]:
        online = self.state.workers if self.state.are_online else 0
        return online, self.state.workers - online

    def require_others_wait(self) -> None:
        """The scheduler may also remember the worker of each backlog."""
        for actual, expected in zip(self.worker_counts(), self.expected_worker_counts()):
            assert expected <= actual <= expected + self.drains, f"{actual} workers have a status, not {expected}"
        stats = self.server.call("/stats")
        same(stats["live"]["ready"], self.state.tasks)
        same(stats["totals"]["succeeded"], self.succeeded)

    def drain(self, threads: int) -> Tuple[float, float]:
        """Fill and drain one backlog. Return dtssd's microseconds of CPU time per job, and the jobs per second."""
        with ExitStack() as stack:
            fd = ledger.create(ledger.Plan(self.jobs, threads))
            stack.callback(os.close, fd)
            entries = ledger.attach(fd)[1]
            self.site.spawn(*self.driver, "fill", self.server.link, stdin=fd).finish()
            self.succeeded += self.jobs
            worker = self.site.spawn(*self.driver, "work", self.server.link, stdin=fd)
            stack.callback(worker.kill)
            deadline = time.monotonic() + 60
            while not entries[0].ended:  # until() polls too rarely, and would miss much of the backlog.
                assert time.monotonic() < deadline, f"the worker runs no job: {worker.log()}"
                time.sleep(0.001)
            cpu_ns, begin = time.clock_gettime_ns(self.clock), time.monotonic_ns()
            until(lambda: entries[-1].ended and self.server.call("/stats")["totals"]["succeeded"] == self.succeeded,
                  "the backlog is drained")
            cpu_ns = time.clock_gettime_ns(self.clock) - cpu_ns
            worker.stop()
        self.drains += 1
        self.require_others_wait()
        assert all(job.runs == 1 for job in entries), "a job did not run exactly once"
        ends = [job.ended for job in entries if job.ended > begin]
        assert ends, "the backlog was drained before the measurement began; the machine is too busy"
        return cpu_ns / 1000 / len(ends), len(ends) * 1e9 / (max(ends) - begin)


def prepare(stack: ExitStack, trees: Dict[str, Tree], names: List[str]) -> Dict[Tuple[str, str], Bench]:
    benches = {}
    for tree_name, tree in trees.items():
        drivers = {tenants: c_driver("dtss", "sqlite3", tree, tenants=tenants)
                   for tenants in {STATES[name].tenants for name in names}}
        for name in names:
            path = stack.enter_context(tempfile.TemporaryDirectory(prefix="dtss-steady-"))
            site = stack.enter_context(Site(path, {"PATH": os.environ["PATH"], "HOME": path}, tree.build))
            benches[tree_name, name] = Bench(site, STATES[name], drivers[STATES[name].tenants])
            benches[tree_name, name].register_workers()
    for bench in benches.values():
        bench.submit_tasks()
    return benches


def measure(trees: Dict[str, Tree], selected: List[str], runs: Optional[int], threads: int, seconds: float) -> Results:
    """Measure the selected states and their references. A slow state gets a shorter backlog, to last about seconds."""
    names = [name for name in STATES if any(name in (each, STATES[each].reference) for each in selected)]
    begin = time.monotonic()
    with ExitStack() as stack:
        benches = prepare(stack, trees, names)
        for bench in benches.values():
            cpu_us, jobs_per_second = bench.drain(threads)
            shortened = max(WARM_UP_JOBS, min(JOBS_MAX, int(jobs_per_second * seconds)))
            bench.jobs = JOBS_MAX if cpu_us < SLOW_US else shortened
        print(f"beside: prepared after {time.monotonic() - begin:.0f} s", file=sys.stderr)
        results: Results = {key: [] for key in benches}
        for run in range(runs or RUNS):
            for key in list(benches)[::-1 if run % 2 else 1]:
                results[key].append(benches[key].drain(threads)[0])
            print(f"beside: run {run + 1} ended after {time.monotonic() - begin:.0f} s", file=sys.stderr)
    return results


def ratios(results: Results, tree: str, name: str) -> List[float]:
    """Return the ratio of each run to the same backlog with nothing else waiting."""
    return [us / alone for us, alone in zip(results[tree, name], results[tree, STATES[name].reference])]
