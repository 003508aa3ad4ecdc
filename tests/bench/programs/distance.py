#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""
Count and time the round trips between dtssd and a PostgreSQL behind a delaying proxy on loopback.

The counts omit lease renewals, member registrations and outbox polls. The column "background" is the part of the count
that applies the log while no read needs it. Under load, the counts include the commits of 100 other jobs a second.

The soak runs only if it is named. It submits 500 jobs a second at 30 ms, with a retention limit of 1,000. It fails if
a job does not finish, or if the history exceeds 10,000 tasks or grows.
"""
import argparse
import collections
import contextlib
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import Iterator, List

from harness import Postgres, Site, set_wait_limit, until
from operations import KEPT, OPERATIONS, Installation, start_postgres

LOAD_RATE, LOAD_SECONDS = 100, 86400
SOAK_MS, SOAK_RATE, HISTORY_MAX = 30, 500, 10000
SAMPLE_S = 0.5
DRAIN_S = 10  # A backlog that takes longer shows that the workers did not keep up.
GROWTH_MAX = SOAK_RATE  # Retention works in bursts, so the means of two periods differ by up to a second's jobs.
ROW = "{:20}{:>4}  {:6}{:>12}{:>12}{:>9}  {}"


@contextlib.contextmanager
def install(postgres: Postgres, ms: float, keep: str = "forever") -> Iterator[Installation]:
    with tempfile.TemporaryDirectory() as directory, Site(Path(directory)) as site:
        yield Installation(site, postgres, ms, keep)


def print_rows(postgres: Postgres, names: List[str], ms: float, load: str, shows_statements: bool) -> None:
    with install(postgres, ms) as at:
        producer = at.start_load(LOAD_RATE, LOAD_SECONDS) if load == "busy" else None
        for name in names:
            result = OPERATIONS[name](at)
            assert producer is None or producer.poll() is None, "the producer of the load has exited"
            print(ROW.format(name, f"{ms:g}", load, len(result.trips), result.background, f"{result.seconds:.2f}",
                             result.note).rstrip(), flush=True)
            statements = collections.Counter(" ".join(trip.sql.split())[:70] for trip in result.trips)
            for sql, count in statements.most_common() if shows_statements else ():
                print(f"{count:10}  {sql}")


def soak(postgres: Postgres, seconds: int) -> None:
    """The growth is that from the second fifth of the run to the last, which are minutes by default."""
    fifths: List[List[int]] = [[] for _ in range(5)]
    with install(postgres, SOAK_MS, str(KEPT)) as at:
        producer, start = at.start_load(SOAK_RATE, seconds), time.monotonic()
        for number, samples in enumerate(fifths, 1):
            while not samples or time.monotonic() - start < seconds * number / len(fifths):
                samples.append(at.count("finished"))
                time.sleep(SAMPLE_S)
            print(f"soak: until {time.monotonic() - start:.0f} s, the history has {statistics.mean(samples):,.0f} "
                  f"tasks on average and {max(samples):,} at most; {at.count('NOT finished'):,} are unfinished",
                  flush=True)
        assert producer.wait(DRAIN_S) == 0, "the producer has failed"
        numbers = set(map(str, range(SOAK_RATE * seconds)))
        until(lambda: set(at.site.read("recorded").split()) == numbers and at.count("NOT finished") == 0,
              "every job runs and finishes", DRAIN_S)
    peak, growth = max(map(max, fifths)), statistics.mean(fifths[-1]) - statistics.mean(fifths[1])
    print(f"soak: all {len(numbers):,} jobs have finished; the mean history has changed by {growth:+,.0f} tasks")
    if peak > HISTORY_MAX:
        sys.exit(f"soak: the history reached {peak:,} tasks; the limit is {HISTORY_MAX:,}")
    if growth > GROWTH_MAX:
        sys.exit(f"soak: the history grew by more than {GROWTH_MAX} tasks")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help=f"{', '.join(OPERATIONS)} or soak (default: all but soak)")
    parser.add_argument("--ms", type=float, action="append", help="round-trip time; repeatable (default: 2 and 30)")
    parser.add_argument("--load", choices=("idle", "busy"), action="append", help="(default: both)")
    parser.add_argument("--seconds", type=int, default=300, help="length of the soak (default: 300)")
    parser.add_argument("--statements", action="store_true", help="count each SQL statement too")
    options = parser.parse_args()
    names = [name for name in options.names or OPERATIONS if name != "soak"]
    if unknown := set(names) - set(OPERATIONS):
        parser.error(f"unknown name: {', '.join(sorted(unknown))}")
    set_wait_limit(600)
    with Site() as site:
        postgres = start_postgres(site)
        if names:
            print(ROW.format("operation", "ms", "load", "round trips", "background", "seconds", "").rstrip())
            for ms in options.ms or (2, 30):
                for load in options.load or ("idle", "busy"):
                    print_rows(postgres, names, ms, load, options.statements)
        if "soak" in options.names:
            soak(postgres, options.seconds)


if __name__ == "__main__":
    main()
