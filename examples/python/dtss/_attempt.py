# SPDX-License-Identifier: MIT
"""One call of a job's function."""
from __future__ import annotations

import asyncio
import contextvars
import inspect
import logging
import os
import traceback
from typing import TYPE_CHECKING, Any, Callable, ContextManager, Dict, Optional, Tuple

from . import _declared as c
from ._call import from_json, to_json
from ._native import Error, Hub, Work

if TYPE_CHECKING:
    from . import Task

log = logging.getLogger("dtss")
_attempt: contextvars.ContextVar[Optional[Attempt]] = contextvars.ContextVar("dtss", default=None)
os.register_at_fork(after_in_child=lambda: _attempt.set(None))  # The job stays the parent's.


def current() -> Optional[Attempt]:
    """Return the Attempt that the calling thread is running, or None outside a job."""
    return _attempt.get()


class Attempt:
    """
    One execution of a job. Call dtss.current() inside a task's function to get it.

    `job` is the job's ID, `number` is the attempt number (starting at 1), and `fence` is the fencing token, which
    increases with every attempt.
    """

    def __init__(self, hub: Hub, work: Work, lend: Callable[[], ContextManager[Any]]) -> None:
        self.job, self.number, self.fence = work.task, work.attempt, work.fence
        self._hub, self._work, self._lend = hub, work, lend
        self._steps: Dict[str, int] = {}

    @property
    def stopping(self) -> bool:
        """True if the job was cancelled or has lost its lease. The function should then return."""
        return self._hub.stopping(self._work)

    def _run(self, task: Task[Any, Any]) -> None:
        token = _attempt.set(self)
        try:
            arguments, named = task.shape.unpack(self._work.payload)
            value = task.function(*arguments, **named)
            result = task.shape.pack_result(asyncio.run(value) if inspect.iscoroutine(value) else value)
            if result is not None and len(result) > c.DTSS_RESULT_LEN_MAX:
                raise Error(f"the result of {task.name} is {len(result)} bytes; "
                            f"the limit is {c.DTSS_RESULT_LEN_MAX}")
        except BaseException as error:
            log.exception("job %d (%s) failed in attempt %d", self.job, task.name, self.number)
            detail = "".join(traceback.format_exception_only(type(error), error)).strip()
            self._hub.fail(self._work, detail, traceback.format_exc())
        else:
            self._hub.finish(self._work, result)
        finally:
            _attempt.reset(token)

    def _step(self, function: Callable[..., Any], args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Any:
        """The second of a name in this attempt is name#2, as in dtss step."""
        count = self._steps[function.__name__] = self._steps.get(function.__name__, 0) + 1
        name = function.__name__ + (f"#{count}" if count > 1 else "")
        known = self._hub.recall(self._work, name)
        if known is None:
            known = to_json(function(*args, **kwargs), f"the result of step {name}")
            if len(known) > c.DTSS_STEP_VALUE_LEN_MAX:
                raise Error(f"the result of step {name} is {len(known)} bytes; "
                            f"the limit is {c.DTSS_STEP_VALUE_LEN_MAX}")
            self._hub.record(self._work, name, known)
        return from_json(known)
