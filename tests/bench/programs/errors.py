# SPDX-License-Identifier: MIT
"""
The time that `dtss errors` and the list filters take with a long history on SQLite, and their effect on submissions.

The history consists of function jobs with arguments, which a worker of the HTTP API has run. One in a hundred has
failed, from one of three bugs. Each filter selects a single job, so it has to read the whole history.
"""
import argparse
import contextlib
import resource
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import Scheduler, Site, same, set_wait_limit

BATCH, FAILURE_EVERY, SUBMISSIONS_PER_S = 1000, 100, 50
BUGS = ["ValueError: could not convert 'n/a {}' to float", "KeyError: 'title'", "OSError: /data/{}.csv is truncated"]
RARE_ERROR, RARE_NAME, RARE_ARGUMENT = 100, 2, 3003  # the numbers of the jobs that the filters select
QUERIES = {"errors": len(BUGS) + 1, "ls --search reindex": 1, "ls --error MemoryError": 1,
           f"ls --arg customer=c-{RARE_ARGUMENT}": 1, f"ls --arg c-{RARE_ARGUMENT}": 1}  # with their numbers of lines


def job(number):
    return {"handler": "ingest.reindex" if number == RARE_NAME else "ingest.parse",
            "args": {"customer": f"c-{number}", "doc": f"docs/{number}.pdf", "pages": [1, 2, 3], "ocr": True}}


def write_history(scheduler, count):
    worker = {"worker": "w", "handlers": ["ingest.parse", "ingest.reindex"]}
    for first in range(1, count + 1, BATCH):
        jobs = [job(number) for number in range(first, min(first + BATCH, count + 1))]
        same(scheduler.request("/tasks", jobs).status, 201)
        left = len(jobs)
        while left:
            leases, done = scheduler.call("/leases", {**worker, "max": BATCH, "wait_ms": 10000})["leases"], []
            for lease in leases:
                if lease["id"] % FAILURE_EVERY:
                    done.append({"lease": lease["lease"], "result": lease["id"]})
                else:
                    error = "MemoryError" if lease["id"] == RARE_ERROR else BUGS[lease["id"] % len(BUGS)]
                    scheduler.call(f"/leases/{lease['lease']}/fail", {"error": error.format(lease["id"])})
            scheduler.call("/leases", {**worker, "max": 0, "complete": done})
            left -= len(leases)


def clocks(scheduler):
    """Return the seconds that have elapsed, the CPU seconds of the finished commands, and those of the scheduler."""
    threads = Path(f"/proc/{scheduler.process.pid}/task").glob("*/schedstat")
    return (time.monotonic(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]),
            sum(int(path.read_text().split()[0]) for path in threads) / 1e9)


def time_query(scheduler, query, rounds):
    """Return the median milliseconds of each clock, after a warm-up."""
    samples = []
    for _ in range(rounds + 1):
        before = clocks(scheduler)
        command = scheduler.spawn(*query.split())
        same(command.finish()[0].count("\n"), QUERIES[query])
        samples.append([(end - start) * 1000 for start, end in zip(before, clocks(scheduler))])
    return [statistics.median(column) for column in zip(*samples[1:])]


def time_submissions(scheduler, seconds, query=None):
    """Return the median and the p99 in ms. Independent clients submit at a fixed rate while the query repeats."""
    def submit():
        start = time.monotonic()
        scheduler.call("/tasks", {"handler": "probe", "queue": "probe"})
        return (time.monotonic() - start) * 1000

    def repeat():
        while query and time.monotonic() < end:
            scheduler.dtss(*query.split())

    count, end, submissions = seconds * SUBMISSIONS_PER_S, time.monotonic() + seconds, []
    with ThreadPoolExecutor(count + 1) as pool:
        reader = pool.submit(repeat)
        for left in range(count, 0, -1):
            time.sleep(max(0, end - left / SUBMISSIONS_PER_S - time.monotonic()))
            submissions.append(pool.submit(submit))
    reader.result()
    for verb in "cancel", "rm":
        scheduler.dtss(verb, "--queue", "probe", "--yes")
    percentiles = statistics.quantiles([each.result() for each in submissions], n=100)
    return percentiles[49], percentiles[98]


def print_row(name, *cells):
    print(f"{name:26}", *(f"{cell:>11}" for cell in cells), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--finished", type=int, default=1000000, help="finished jobs (default: 1000000)")
    parser.add_argument("--rounds", type=int, default=5, help="runs of each command after a warm-up (default: 5)")
    parser.add_argument("--seconds", type=int, default=10, help="duration of each series of submissions (default: 10)")
    parser.add_argument("--keep", metavar="DIR", help="keep the store in DIR, and reuse it if it exists")
    args = parser.parse_args()
    if args.finished < RARE_ARGUMENT:
        parser.error(f"--finished must be at least {RARE_ARGUMENT}")
    set_wait_limit(600)
    with contextlib.ExitStack() as stack:
        path = Path(args.keep or stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        path.mkdir(exist_ok=True)
        is_new = not (path / "s.db").exists()
        scheduler = Scheduler("sqlite:s.db", "keep = forever\n", site=stack.enter_context(Site(path)))
        if is_new:
            write_history(scheduler, args.finished)
        errors = scheduler.call("/errors")
        same((errors["count"], errors["complete"]), (args.finished // FAILURE_EVERY, True))
        print_row("milliseconds", "elapsed", "dtss CPU", "dtssd CPU", "submit p50", "submit p99")
        print_row("no query", "", "", "", *map(round, time_submissions(scheduler, args.seconds)))
        for query in QUERIES:
            times = *time_query(scheduler, query, args.rounds), *time_submissions(scheduler, args.seconds, query)
            print_row(query, *map(round, times))
        scheduler.stop()


if __name__ == "__main__":
    main()
