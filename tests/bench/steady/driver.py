# SPDX-License-Identifier: MIT
"""The Python driver of make bench-steady: driver.py QUEUE ROLE ADDRESS. ledger.py describes its roles and its input."""
import itertools
import logging
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Iterable

import ledger

plan, entries = ledger.attach(0)
numbers = itertools.count(1)
log = logging.getLogger("job")


def run_job(payload: str) -> None:
    job = entries[int(payload)]
    job.started = time.monotonic_ns()
    if plan.logs:
        log.info("processing %s", payload)
    if plan.job_us:
        time.sleep(plan.job_us / 1e6)
    job.runs += 1
    job.ended = time.monotonic_ns()


def new_job(job: int) -> str:
    entries[job].submitted = time.monotonic_ns()
    return f"{job:0100}"


class Queue:
    submit: Callable[[str], Any]

    def submit_many(self, payloads: Iterable[str]) -> None:
        for payload in payloads:
            self.submit(payload)

    def call(self, payload: str) -> None:
        self.submit(payload)

    def fill(self) -> None:
        self.submit_many(map(new_job, range(plan.jobs)))

    def produce(self) -> None:
        self.submit(new_job(0))
        while not entries[0].ended:
            time.sleep(0.001)
        with ThreadPoolExecutor(plan.producers) as pool:
            list(pool.map(self.produce_until, [time.monotonic_ns() + plan.length_us * 1000] * plan.producers))

    def produce_until(self, until_ns: int) -> None:
        while (job := next(numbers)) < plan.jobs:
            (self.call if plan.pause_us else self.submit)(new_job(job))
            entries[job].returned = now = time.monotonic_ns()
            if now > until_ns:
                return
            if plan.pause_us:
                time.sleep(plan.pause_us / 1e6)


class Dtss(Queue):
    def __init__(self, address: str) -> None:
        import dtss
        self.queue = dtss.open(address)
        self.task = self.queue.task(name="job")(run_job)
        self.submit = self.task.submit

    def submit_many(self, payloads: Iterable[str]) -> None:
        self.task.submit_many(zip(payloads))

    def call(self, payload: str) -> None:
        self.submit(payload).result()

    def work(self) -> None:
        if plan.logs:
            logging.basicConfig()
            log.setLevel(logging.INFO)
        self.queue.work(plan.threads)

    def wait(self) -> None:
        """Fork all waiting clients, because starting that many interpreters takes seconds. Return if one exits."""
        for _ in range(ledger.WAITERS):
            if os.fork() == 0:
                job = self.task.options(delay=3600).submit("")
                os.write(2, b"waiting\n")
                job.result()
                return
        os.wait()


class Huey(Queue):
    def __init__(self, address: str) -> None:
        import huey
        self.app = huey.SqliteHuey(filename=address, fsync=True, timeout=60)
        self.submit = self.app.task(name="job")(run_job)

    def work(self) -> None:
        """By default, an idle thread polls only every 0.1 to 10 seconds."""
        self.app.create_consumer(workers=plan.threads, periodic=False, initial_delay=0.005, max_delay=0.005).run()


class Celery(Queue):
    def __init__(self, address: str) -> None:
        import celery
        self.app = celery.Celery(broker=f"redis://127.0.0.1:{address}")
        self.app.conf.update(task_acks_late=True, task_ignore_result=True, worker_prefetch_multiplier=64,
                             broker_pool_limit=max(10, plan.producers))
        self.submit = self.app.task(name="job")(run_job).delay

    def work(self) -> None:
        """This is the default pool of processes. The pool of threads stalls for a second at its prefetch limit."""
        self.app.worker_main(["worker", f"--concurrency={plan.threads}", "--without-mingle", "--without-gossip",
                              "--without-heartbeat"])


if __name__ == "__main__":
    name, role, address = sys.argv[1:]
    getattr({"dtss": Dtss, "huey": Huey, "celery": Celery}[name](address), role)()
    os._exit(0)  # An orderly exit would take CPU time from the worker.
