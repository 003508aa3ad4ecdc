# SPDX-License-Identifier: MIT
"""
The operations whose round trips to PostgreSQL test_counts.py asserts, and make bench-distance prints.

Each operation prepares its tasks, measures one request, and verifies the outcome. The preparation waits through a
direct connection to the database, because a request to the scheduler would fill its cache.
"""
import contextlib
import re
import signal
import statistics
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import dtss
from harness import Postgres, PostgresProxy, Scheduler, same, until

import jobs

PERIODIC = re.compile(r"\.(renew|register|outbox_read|outbox_prune)\(")
ARRAY_SIZES, GROUP, DEPENDENCIES, RETRIED, REMOVED, KEPT = (200, 1000), 20, 200, 1500, 20000, 1000


def count_background(trips):
    """Count the round trips that apply the log to the tables while no read needs that.

    A step of applying begins with read_log(), and ends with apply() or the COMMIT after it. A step that a read needs is
    followed by that read on the same connection, so a step that is followed by another step or by nothing is background
    work. One that precedes a read by chance is not counted here.
    """
    steps, current = [], {}
    for connection, sql in trips:
        if ".read_log(" in sql or connection not in current:
            current[connection] = []
            steps.append(current[connection])
        current[connection].append(sql)
    return sum(len(step) for step in steps if ".apply(" in step[-2 if step[1:] and step[-1] == "COMMIT" else -1])


class Installation:
    """A scheduler that reaches a new schema through a proxy, an agent, a Python worker and a finished workflow run."""

    def __init__(self, site, postgres, round_trip_ms=0, keep="forever", config=""):
        self.site, self.postgres = site, postgres
        self.sql("DROP SCHEMA IF EXISTS dtss CASCADE")
        self.proxy = PostgresProxy(postgres, round_trip_ms, site)
        self.scheduler = Scheduler("postgres:" + self.proxy.conninfo, f"keep = {keep}\n{config}", site=site)
        until(self.scheduler.leads, "the scheduler leads")
        self.dtss = self.scheduler.dtss
        self.scheduler.agent("agent", "--slots", 8, "--queues", "default")
        self.queue = dtss.open(self.scheduler.link)
        site.callback(self.queue.close)
        self.jobs = jobs.declare(self.queue)
        self.start_jobs("work", "python")
        # With any run in the store, the scheduler has to look up the group of each grouped task.
        site.write("workflow.yaml", "tasks:\n  only: 'true'\n")
        self.await_finished("default", 1, lambda: self.dtss("submit", "-f", "workflow.yaml"))

    def start_jobs(self, *arguments):
        return self.site.spawn(sys.executable, "-B", Path(jobs.__file__).resolve(), self.scheduler.link, *arguments)

    def start_load(self, rate, seconds):
        """Return the producer, once its first jobs have run."""
        self.start_jobs("work", "load")
        producer = self.start_jobs("produce", rate, seconds)
        until(lambda: self.site.read("recorded"), "the first job of the load has run")
        return producer

    def sql(self, statement):
        return self.postgres.control("psql", "-Atc", statement)

    def count(self, condition):
        return int(self.sql(f"SELECT count(*) FROM dtss.tasks WHERE {condition}"))

    def await_finished(self, queue, count, submit):
        """Return the result of submit(), once so many more tasks of the queue have finished."""
        condition = f"finished AND queue = '{queue}'"
        expected = self.count(condition) + count
        result = submit()
        until(lambda: self.count(condition) >= expected, f"{count} tasks of the queue {queue} finish")
        return result

    def finish_jobs(self, task, calls):
        """Return the jobs, which have one group, once they have finished."""
        return self.await_finished("python", len(calls), lambda: task.options(queue="python").submit_many(calls))

    @contextlib.contextmanager
    def measure(self):
        """The result has the round trips without the periodic ones, those of them in the background, and the time."""
        result, first, start = SimpleNamespace(note=""), len(self.proxy.trips), time.monotonic()
        yield result
        result.seconds = time.monotonic() - start
        result.trips = [trip for trip in self.proxy.trips[first:] if not PERIODIC.search(trip.sql)]
        result.background = count_background(result.trips)


def start_postgres(site):
    postgres = Postgres(site)
    postgres.start()
    return postgres


def run(at):
    with at.measure() as result:
        at.dtss("run", "--", "true")
    return result


def logs(at):
    tasks = [{"argv": ["echo", f"line-{number}"], "labels": {"group": "logs"}} for number in range(GROUP)]
    at.await_finished("default", GROUP, lambda: at.scheduler.call("/tasks", tasks))
    with at.measure() as result:
        output = at.dtss("logs", "--group", "logs")
    same(sorted(map(int, re.findall(r"line-(\d+)$", output, re.M))), list(range(GROUP)))
    return result


def after_array(at, size):
    command = ["submit", "--array", f"1-{size}", "--", "sh", "-c", 'echo 1 >"$DTSS_RESULT"']
    array = at.await_finished("default", size + 1, lambda: at.dtss(*command)).strip()
    with at.measure() as result:
        task = at.dtss("submit", "--after", array, "--", "sh", "-c", 'cat "$DTSS_RESULTS"/*/* | wc -l').strip()
        at.dtss("wait", task)
    same(at.dtss("logs", task), f"{size}\n")
    return result


def dependencies(at):
    finished = at.finish_jobs(at.jobs.echo, [(number,) for number in range(DEPENDENCIES)])
    with at.measure() as result:
        total = at.jobs.total.options(queue="python").submit([job.as_argument() for job in finished]).result()
    same(total, sum(range(DEPENDENCIES)))
    return result


def retry(at):
    at.finish_jobs(at.jobs.fail, [()] * RETRIED)
    at.dtss("queue", "pause", "python")  # Running the retries is not a part of the operation.
    with at.measure() as result:
        at.dtss("retry", "--name", "fail")
    until(lambda: at.count("name = 'fail' AND NOT finished") == RETRIED, "all retries exist")
    at.await_finished("python", RETRIED, lambda: at.dtss("cancel", "--yes", "--name", "fail"))
    at.dtss("queue", "resume", "python")
    return result


def fill_history(at):
    """Leave exactly REMOVED finished tasks in the queue python."""
    at.finish_jobs(at.jobs.echo, [(0,)] * (REMOVED - at.count("queue = 'python'")))


def start_removal(at):
    return at.scheduler.spawn("rm", "--yes", "--queue", "python")


def await_removal(at):
    until(lambda: at.count("queue = 'python'") == 0, "all tasks are removed")


def remove(at):
    fill_history(at)
    with at.measure() as result:
        start_removal(at).finish()
    await_removal(at)
    return result


def retention(at):
    fill_history(at)
    config = at.scheduler.config.read_text()
    at.scheduler.config.write_text(f"keep = queue=python {KEPT}\n")
    with at.measure() as result:
        at.scheduler.process.send_signal(signal.SIGHUP)
        until(lambda: at.count("queue = 'python'") <= KEPT, "retention reaches its limit")
    same(at.count("queue = 'python'"), KEPT)
    at.scheduler.config.write_text(config)
    at.scheduler.process.send_signal(signal.SIGHUP)
    result.note = f"{(REMOVED - KEPT) / result.seconds:,.0f} tasks/s"
    return result


def run_beside_removal(at):
    fill_history(at)
    seconds = []
    with at.measure() as result:
        removal = start_removal(at)
        while not seconds or removal.poll() is None:
            seconds.append(run(at).seconds)
    removal.finish()
    await_removal(at)
    result.note = f"median run {statistics.median(seconds):.2f} s, longest {max(seconds):.2f} s, of {len(seconds)}"
    return result


OPERATIONS = {
    "run": run,
    "logs": logs,
    **{f"array-{size}": lambda at, size=size: after_array(at, size) for size in ARRAY_SIZES},
    "dependencies": dependencies,
    "retry": retry,
    "remove": remove,
    "retention": retention,
    "run-beside-removal": run_beside_removal,
}
