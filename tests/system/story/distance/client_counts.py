# SPDX-License-Identifier: MIT
"""No client pays a connection or a round trip for each independent item. The arguments select operations."""
import sys

from harness import cleanup, set_wait_limit

from client_operations import OPERATIONS, Installation
from lockstep import LockstepProxy

CONNECTIONS_MAX = 8

set_wait_limit(240)
with cleanup:
    at = Installation(cleanup, LockstepProxy)
    for name in sys.argv[1:] or OPERATIONS:
        operation = OPERATIONS[name]
        result = operation.run(at)
        assert result.connections <= CONNECTIONS_MAX, f"{name} opened {result.connections} connections"
        assert operation.least <= result.round_trips <= operation.limit, \
            f"{name} took {result.round_trips} round trips, and may take {operation.limit}"
