# SPDX-License-Identifier: MIT
"""
No operation costs a round trip to PostgreSQL for each of its tasks. The proxy adds no delay, and nothing is timed.

Every statement during an operation counts, except those that a timer causes, whose number grows with the load:
  - lease renewals, member registrations and outbox polls;
  - applying the log to the tables, unless a read follows it; see count_background();
  - the polls of retention, which has no limit here.
make bench-distance prints the counts both with and without the applying.
"""
import collections

import pytest

from harness import cleanup, same, scenario, set_wait_limit, until

from operations import GROUP, OPERATIONS, Installation, start_postgres

pytestmark = pytest.mark.time_limit(1800)

LIMITS = {"run": 12, "logs": 10, "array-200": 15, "array-1000": 40, "dependencies": 20, "retry": 300, "remove": 800}


@scenario
@pytest.mark.needs("postgres")
def operations_take_few_round_trips_to_postgres() -> None:
    set_wait_limit(240)
    # A late renewal would make the scheduler connect and load again, which would count too.
    at = Installation(cleanup, start_postgres(cleanup), config="lead_ms = 600000\n")
    for name, limit in LIMITS.items():
        result = OPERATIONS[name](at)
        count = len(result.trips) - result.background
        statements = collections.Counter(trip.sql[:40] for trip in result.trips)
        assert 0 < count <= limit, f"{name} took {count} round trips, and may take {limit}: {statements}"

    # A leader skips the reads of output that it knows to be empty, which must not hide an earlier leader's output.
    at.scheduler.stop()
    until(at.scheduler.start().leads, "the scheduler leads again")
    same(at.dtss("logs", "--group", "logs").count("line-"), GROUP)
