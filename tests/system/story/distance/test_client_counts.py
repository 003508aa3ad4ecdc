# SPDX-License-Identifier: MIT
"""No client pays a connection or a round trip for each independent item."""

import pytest

from harness import cleanup, scenario, set_wait_limit

from client_operations import OPERATIONS, Installation
from lockstep import LockstepProxy

pytestmark = pytest.mark.time_limit(1800)

CONNECTIONS_MAX = 8


@scenario
@pytest.mark.needs("tls")
def clients_take_few_connections_and_round_trips() -> None:
    set_wait_limit(240)
    at = Installation(cleanup, LockstepProxy)
    for name, operation in OPERATIONS.items():
        result = operation.run(at)
        assert result.connections <= CONNECTIONS_MAX, f"{name} opened {result.connections} connections"
        assert operation.least <= result.round_trips <= operation.limit, \
            f"{name} took {result.round_trips} round trips, and may take {operation.limit}"
