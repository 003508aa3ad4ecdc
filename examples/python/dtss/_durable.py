# SPDX-License-Identifier: MIT
"""Starts a run of a durable task."""
from __future__ import annotations

from types import CoroutineType
from typing import Any, Callable

from ._attempt import Attempt
from ._branches import Branches
from ._exceptions import Error
from ._options import Options
from ._replay import replay_of
from ._safe_points import interruptible
from ._wait_tx import Transactions


def check_options(name: str, options: Options) -> None:
    if options.debounce or "debounce" in options.computed:
        raise Error(f"{name}: a durable task cannot have debounce=, because a later call would cancel a job that is "
                    "waiting; debounce an ordinary task that submits this one")


def function_of(attempt: Attempt) -> Callable[..., Any]:
    """Read the job's records, and return the function that the middleware encloses."""
    replay = replay_of(attempt)
    replay.transactions = Transactions(replay)

    def run(*args: Any, **kwargs: Any) -> Any:
        value = interruptible(attempt._task.function, *args, **kwargs)
        if isinstance(value, CoroutineType):
            replay.branches = Branches(replay)
            return replay.branches.run(value)
        return value

    return run
