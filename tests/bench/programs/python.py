# SPDX-License-Identifier: MIT
"""
The Python package, measured on a durable store in TMPDIR.

cycle: from submit to result, beside RQ, Celery and Dramatiq on Redis, and huey on SQLite. All of them sync each write as
dtssd does, except for those marked "no sync". huey and Dramatiq are measured only if they can be imported. Each system
has one worker process that is running already. They take turns in each round, the first round does not count, and the
medians are printed. The run ends with the measure "async" and a comparison with the targets.

async: the peak memory of one worker process in which 1,000 async jobs are running at the same time.

burn: River's measure. Empty jobs are inserted, and then one worker process works until none is left.
"""
import argparse
import gc
import importlib
import importlib.util
import os
import signal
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
# The workers of these two poll. Their pauses are shortened, so they are suspended while the others are measured.
OPTIONAL = {"huey": ("""
import huey
app = huey.SqliteHuey(filename="huey.db", fsync=True)
submit = app.task(name="add")(lambda a, b: a + b)
result = lambda job: job.get(blocking=True, timeout=60, backoff=1, max_delay=0.001)
work = lambda: app.create_consumer(workers=2, periodic=False, initial_delay=0.001, max_delay=0.001).run()
"""), "dramatiq": ("""
import dramatiq, dramatiq.brokers.redis, dramatiq.results.backends, redis, signal
client = redis.Redis(unix_socket_path="redis", db=2)
broker = dramatiq.brokers.redis.RedisBroker(client=client)
backend = dramatiq.results.backends.RedisBackend(client=client)
broker.add_middleware(dramatiq.results.Results(backend=backend))
submit = dramatiq.actor(lambda a, b: a + b, actor_name="add", broker=broker, store_results=True).send
result = lambda job: job.get_result(backend=backend, block=True, timeout=60000)
work = lambda: (dramatiq.Worker(broker, worker_threads=16, worker_timeout=5).start(), signal.pause())
""")}
ASYNC_PROGRAM = """
import asyncio, dtss
q, waiting = dtss.open("async.db"), []
@q.task
async def meet(count):
    waiting.append(asyncio.get_running_loop().create_future())
    if len(waiting) == count:
        for each in waiting:
            each.set_result(None)
    await waiting[-1]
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
    suspended: Any = None  # a worker process that runs only in its own turns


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


def latency_ms(peer: Peer, count: int) -> float:
    """Return the median time from submit to result. The pause lets the worker become idle."""
    times = []
    for number in range(count):
        time.sleep(0.005)
        start = time.monotonic()
        assert peer.result(peer.submit(number, 1)) == number + 1
        times.append(time.monotonic() - start)
    return statistics.median(times) * 1000


@contextmanager
def running(*command: str) -> Iterator[Any]:
    with open("log", "a") as log, subprocess.Popen(command, stdout=log, stderr=log) as program:
        try:
            yield program
        finally:
            program.terminate()
            program.send_signal(signal.SIGCONT)
            try:
                program.wait(10)
            except subprocess.TimeoutExpired:
                program.kill()


def load(name: str, source: str) -> Any:
    Path(f"{name}.py").write_text(source)
    importlib.invalidate_caches()
    return importlib.import_module(name)


def optional_peers(stack: ExitStack) -> Iterator[Peer]:
    for name, source in OPTIONAL.items():
        if importlib.util.find_spec(name) is None:
            print(f"skipped: {name} is not installed")
            continue
        jobs = load(f"{name}_jobs", source)
        worker = stack.enter_context(running(sys.executable, "-c", f"import {name}_jobs as jobs; jobs.work()"))
        yield Peer(name, "always", jobs.submit, None, jobs.result, worker)


def measure(peer: Peer, way: str, count: int) -> float:
    if peer.suspended:
        peer.suspended.send_signal(signal.SIGCONT)
    figure = latency_ms(peer, count // 5 + 1) if way == "idle" else rate(peer, way, count)
    if peer.suspended:
        peer.suspended.send_signal(signal.SIGSTOP)
    return figure


def cycle(count: int, rounds: int) -> Dict[Tuple[str, str], float]:
    jobs = load("jobs", PROGRAM)
    figures: Dict[Tuple[str, str], List[float]] = {}
    with ExitStack() as stack:
        stack.enter_context(running("redis-server", "--port", "0", "--unixsocket", "redis", "--save", "",
                                    "--appendonly", "yes"))
        poll(lambda: "ready to accept" in Path("log").read_text().lower())
        for worker in WORKERS:
            stack.enter_context(running(sys.executable, *worker))
        measured = [*peers(jobs), *optional_peers(stack)]
        for way in ["in turn", "by 1", "by 100", "idle"] * (rounds + 1):
            for peer in measured:
                if way != "by 100" or peer.submit_many:
                    jobs.server.config_set("appendfsync", peer.sync)
                    figures.setdefault((way, peer.name), []).append(measure(peer, way, count))
        gc.collect()  # Celery's results unsubscribe from Redis when they are freed.
    medians = {key: statistics.median(values[1:]) for key, values in figures.items()}
    for (way, name), value in medians.items():
        print(f"{name:16} {way:8}", f"{value:7.2f} ms" if way == "idle" else f"{value:7.0f} jobs/s",
              "from submit to result")
    return medians


def async_megabytes(count: int) -> float:
    """No job can finish before all have started."""
    jobs = load("async_jobs", ASYNC_PROGRAM).meet.submit_many([(count,)] * count)
    with running(sys.executable, "-m", "dtss", "work", "async_jobs:q", "--threads", str(count)) as worker:
        jobs.results(PATIENCE_S)
        peak = int(Path(f"/proc/{worker.pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024 / 1e6
    print(f"{count} concurrent async jobs: one process, {peak:.0f} MB at its peak")
    return peak


def compare(medians: Dict[Tuple[str, str], float], megabytes: float) -> None:
    def target(text: str, met: bool) -> None:
        print(f"target {'met' if met else 'MISSED'}: {text}")

    for name, least in ("Celery", 3), ("huey", 2), ("dramatiq", 1):
        if ("by 1", name) in medians:
            ratio = medians["by 1", "dtss"] / medians["by 1", name]
            target(f"{ratio:.2f} times the jobs/s of {name}, submitted one by one (at least {least})", ratio >= least)
    for name, most in ("Celery", 0.5), ("huey", 0.8):
        if ("idle", name) in medians:
            ratio = medians["idle", "dtss"] / medians["idle", name]
            target(f"{ratio:.2f} times the median latency of {name} (under {most})", ratio < most)
    target(f"{megabytes:.0f} MB for 1,000 concurrent async jobs (under 150)", megabytes < 150)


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
    parser.add_argument("measure", choices=["cycle", "async", "burn"], nargs="?", default="cycle")
    parser.add_argument("--jobs", type=int, help="300 in each turn of cycle, 1000000 for burn")
    parser.add_argument("--rounds", type=int, default=5, help="of cycle")
    parser.add_argument("--prefetch", type=int, default=200, help="of burn")
    given = parser.parse_args()
    os.environ["PYTHONPATH"] = os.pathsep.join(map(os.path.abspath, sys.path[1:]))
    with tempfile.TemporaryDirectory() as here:
        os.chdir(here)
        sys.path.insert(0, here)
        if given.measure == "cycle":
            compare(cycle(given.jobs or 300, given.rounds), async_megabytes(1000))
        elif given.measure == "async":
            async_megabytes(given.jobs or 1000)
        else:
            burn(given.jobs or 1000000, given.prefetch)


main()
sys.stdout.flush()
os._exit(0)  # Otherwise Celery looks for its results in a Redis that has gone.
