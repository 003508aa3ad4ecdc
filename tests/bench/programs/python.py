# SPDX-License-Identifier: MIT
"""
The Python package, measured on a durable store in TMPDIR.

cycle: from submit to result, beside RQ and Celery on Redis, which syncs each write as dtssd does, or ("no sync") does
not. Each has one worker process that is running already: dtss and Celery with 16 threads, RQ with its SimpleWorker,
which does not fork. They take turns in each round, the first round does not count, and the medians are printed.

burn: River's measure. Empty jobs are inserted, and then one worker process works until none is left.
"""
import argparse
import importlib
import os
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Tuple

import dtss

PROGRAM = """
import os, dtss, celery, redis, rq
def add(a, b):
    return a + b
task = dtss.open("jobs.db").task(name="add")(add)
url = f"redis+socket://{os.getcwd()}/redis"
app = celery.Celery("jobs", broker=url, backend=url + "?virtual_host=1")
app.conf.worker_prefetch_multiplier = 0  # With a limit, its pool of threads stalls for a second at a time.
celery_task = app.task(name="add")(add)
server = redis.Redis(unix_socket_path="redis")
queue = rq.Queue(connection=server)
"""
WORKERS = [["-m", "dtss", "work", "jobs:task.queue", "--threads", "16"],
           ["-m", "celery", "-A", "jobs:app", "worker", "-P", "threads", "-c", "16"],
           ["-c", "import jobs, rq; rq.SimpleWorker([jobs.queue], connection=jobs.server).work(logging_level='ERROR')"]]
PATIENCE_S = 60


class Peer(NamedTuple):
    name: str
    sync: str
    submit: Callable[..., Any]
    submit_many: Optional[Callable[[Any], List[Any]]]
    result: Callable[[Any], Any]


def poll(ask: Callable[[], Any]) -> Any:
    until = time.monotonic() + PATIENCE_S
    while not (answer := ask()):
        if time.monotonic() > until:
            raise TimeoutError(Path("log").read_text())
        time.sleep(0.001)
    return answer


def peers(jobs: Any) -> Iterator[Peer]:
    yield Peer("dtss", "no", jobs.task.submit, jobs.task.submit_many, lambda job: job.result(PATIENCE_S))
    for sync, note in ("always", ""), ("no", ", no sync"):
        yield Peer("RQ" + note, sync, lambda *call: jobs.queue.enqueue(jobs.add, *call),
                   lambda calls: jobs.queue.enqueue_many([jobs.queue.prepare_data(jobs.add, call) for call in calls]),
                   lambda job: poll(lambda: job.result))
        yield Peer("Celery" + note, sync, jobs.celery_task.delay, None, lambda job: job.get(PATIENCE_S))


def rate(peer: Peer, way: str, count: int) -> float:
    """The way "in turn" waits for each result before the next submit; the others submit everything first."""
    calls, start = [(i, 1) for i in range(count)], time.monotonic()
    made: Any = (peer.submit(*call) for call in calls)
    if way == "by 100" and peer.submit_many:
        made = (job for at in range(0, count, 100) for job in peer.submit_many(calls[at:at + 100]))
    results = [peer.result(job) for job in (made if way == "in turn" else list(made))]
    assert results == [a + b for a, b in calls]
    return count / (time.monotonic() - start)


@contextmanager
def running(*command: str) -> Iterator[None]:
    with open("log", "a") as log, subprocess.Popen(command, stdout=log, stderr=log) as program:
        try:
            yield
        finally:
            program.terminate()


def cycle(count: int, rounds: int) -> None:
    Path("jobs.py").write_text(PROGRAM)
    sys.path.insert(0, os.getcwd())
    jobs = importlib.import_module("jobs")
    figures: Dict[Tuple[str, str], List[float]] = {}
    with ExitStack() as stack:
        stack.enter_context(running("redis-server", "--port", "0", "--unixsocket", "redis", "--save", "",
                                    "--appendonly", "yes"))
        poll(lambda: "ready to accept" in Path("log").read_text().lower())
        for worker in WORKERS:
            stack.enter_context(running(sys.executable, *worker))
        for way in ["in turn", "by 1", "by 100"] * (rounds + 1):
            for peer in peers(jobs):
                if way != "by 100" or peer.submit_many:
                    jobs.server.config_set("appendfsync", peer.sync)
                    figures.setdefault((way, peer.name), []).append(rate(peer, way, count))
    for (way, name), rates in figures.items():
        print(f"{name:16} {way:8} {statistics.median(rates[1:]):7.0f} jobs/s from submit to result")


def server_cpu_s() -> float:
    with socket.socket(socket.AF_UNIX) as server:
        server.connect("jobs.db.sock")
        pid = struct.unpack("3i", server.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


@contextmanager
def timed(what: str, count: int) -> Iterator[None]:
    clocks = (time.monotonic, time.process_time, server_cpu_s)
    starts = [clock() for clock in clocks]
    yield
    wall, own, server = (clock() - start for clock, start in zip(clocks, starts))
    print(f"{count} jobs {what:10} in {wall:6.1f} s: {count / wall:7.0f} jobs/s; CPU a job: "
          f"Python {own / count * 1e6:.0f} us, dtssd {server / count * 1e6:.0f} us", flush=True)


def burn(count: int, prefetch: int) -> None:
    q = dtss.open("jobs.db")
    empty = q.task(name="empty")(lambda: None)
    q.work(until_idle=True)  # The server starts outside of the measured time.
    with timed("inserted", count):
        jobs = empty.submit_many([()] * count)
    with timed("burnt down", count):
        q.work(prefetch=prefetch, until_idle=True)
    assert jobs.progress() == (count, 0, count)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("measure", choices=["cycle", "burn"], nargs="?", default="cycle")
    parser.add_argument("--jobs", type=int, help="300 in each turn of cycle, 1000000 for burn")
    parser.add_argument("--rounds", type=int, default=5, help="of cycle")
    parser.add_argument("--prefetch", type=int, default=200, help="of burn")
    given = parser.parse_args()
    os.environ["PYTHONPATH"] = str(Path(dtss.__file__).resolve().parents[1])
    with tempfile.TemporaryDirectory() as here:
        os.chdir(here)
        if given.measure == "cycle":
            cycle(given.jobs or 300, given.rounds)
        else:
            burn(given.jobs or 1000000, given.prefetch)


main()
sys.stdout.flush()
os._exit(0)  # Otherwise Celery looks for its results in a Redis that has gone.
