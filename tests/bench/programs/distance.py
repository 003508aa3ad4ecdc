#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""
Count and time the round trips between dtssd and PostgreSQL, and between clients and dtssd, behind proxies on loopback.

The counts omit lease renewals, member registrations and outbox polls. The column "background" is the part of the count
that applies the log while no read needs it. Under load, the counts include the commits of 100 other jobs a second.

The rows "client-..." use TLS. Each runs twice: once to count its round trips, and once to time it. The column "least"
has the round trips that it would take if all independent requests were sent at once, on one connection.

The rows "slots-..." give the rate of 50 ms jobs on a worker with four slots, of a possible 80 a second. The worker is
near, or 150 ms away, or each sync of its scheduler takes 100 ms. They ignore --ms and --load.

The soak runs only if it is named. It submits 500 jobs a second at 30 ms, with a retention limit of 1,000. It fails if
a job does not finish, or if the history exceeds 10,000 tasks or grows.
"""
import argparse
import collections
import contextlib
import socket
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import Iterator, List

import busy_slots
import client_operations
from harness import DelayingProxy, Postgres, Site, set_wait_limit, until
from lockstep import LockstepProxy
from operations import KEPT, OPERATIONS, Installation, start_postgres

LOAD_RATE, LOAD_SECONDS = 100, 86400
SOAK_MS, SOAK_RATE, HISTORY_MAX = 30, 500, 10000
SAMPLE_S = 0.5
DRAIN_S = 10  # A backlog that takes longer shows that the workers did not keep up.
GROWTH_MAX = SOAK_RATE  # Retention works in bursts, so the means of two periods differ by up to a second's jobs.
ROW = "{:20}{:>4}  {:6}{:>12}{:>12}{:>9}  {}"
CLIENT_ROW = "{:20}{:>4}{:>13}{:>13}{:>7}{:>9}{:>15}"
SLOTS_ROW = "{:20}{:>4}{:>9}{:>8}"


class DistantProxy(DelayingProxy):
    """Connecting takes a round trip too."""

    def serve(self, client: socket.socket, server: socket.socket) -> None:
        time.sleep(self.round_trip_ms / 1000)
        super().serve(client, server)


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


def print_client_rows(names: List[str], ms: float) -> None:
    with contextlib.ExitStack() as stack:
        counted, timed = (
            client_operations.Installation(
                stack.enter_context(Site(Path(stack.enter_context(tempfile.TemporaryDirectory())))), make_proxy)
            for make_proxy in (LockstepProxy, lambda target, site: DistantProxy(target, ms, site)))
        for name in names:
            operation = client_operations.OPERATIONS[name]
            count, seconds = operation.run(counted), operation.run(timed).seconds
            print(CLIENT_ROW.format(name, f"{ms:g}", count.connections, count.round_trips, operation.least,
                                    f"{seconds:.2f}", f"{operation.least * ms / 1000:.2f}"), flush=True)


def print_slots_rows(names: List[str]) -> None:
    print(SLOTS_ROW.format("worker", "ms", "sync ms", "jobs/s"))
    for name in names:
        setting = busy_slots.SETTINGS[name]
        print(SLOTS_ROW.format(name, setting.round_trip_ms, setting.sync_ms, f"{busy_slots.measure(setting):.0f}"),
              flush=True)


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
    known = [*OPERATIONS, *client_operations.OPERATIONS, *busy_slots.SETTINGS]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help=f"{', '.join(known)} or soak (default: all but soak)")
    parser.add_argument("--ms", type=float, action="append",
                        help="round-trip time; repeatable (default: 2 and 30, and 50 for clients)")
    parser.add_argument("--load", choices=("idle", "busy"), action="append", help="(default: both)")
    parser.add_argument("--seconds", type=int, default=300, help="length of the soak (default: 300)")
    parser.add_argument("--statements", action="store_true", help="count each SQL statement too")
    options = parser.parse_args()
    names = [name for name in options.names or known if name in OPERATIONS]
    client_names = [name for name in options.names or known if name in client_operations.OPERATIONS]
    if unknown := set(options.names) - {*known, "soak"}:
        parser.error(f"unknown name: {', '.join(sorted(unknown))}")
    set_wait_limit(600)
    if client_names:
        print(CLIENT_ROW.format("operation", "ms", "connections", "round trips", "least", "seconds", "least seconds"))
        for ms in options.ms or (50,):
            print_client_rows(client_names, ms)
    if slots_names := [name for name in options.names or known if name in busy_slots.SETTINGS]:
        print_slots_rows(slots_names)
    if not names and "soak" not in options.names:
        return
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
