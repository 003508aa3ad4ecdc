# SPDX-License-Identifier: MIT
"""Queue.use_sentry(): a scope and a transaction for each run of a job. The SDK is imported only when that is called."""
from __future__ import annotations

import importlib
import logging
from typing import Any, Callable

from . import _attempt
from ._control import Fatal, Retry, Snooze, Suspended, original_of
from ._exceptions import Refused
from ._middleware import Call, common_trace

TRACE_HEADER = "sentry-trace"
BAGGAGE_HEADER = "sentry-baggage"  # OpenTelemetry's propagator replaces the header "baggage".


def _is_final(attempt: _attempt.Attempt, error: Exception) -> bool:
    """Whether the error surely fails the job for good. In the other cases, the worker's log record decides."""
    if attempt.stopping or (isinstance(error, Refused) and error._is_outage()):
        return False
    cause, listed = original_of(error), attempt._task._retry_on
    is_listed = isinstance(cause, (Retry, listed)) or isinstance(error, listed)
    if isinstance(cause, Fatal) or not is_listed:
        return True
    return _attempt.failure_level(attempt._host, attempt._work) == logging.ERROR


class Reporting:
    """The on_submit hook and the middleware. Creating it raises ImportError without sentry-sdk 2."""

    def __init__(self) -> None:
        self._sdk: Any = importlib.import_module("sentry_sdk")
        if not hasattr(self._sdk, "isolation_scope"):
            raise ImportError(f"use_sentry() needs sentry-sdk 2 or later, but {self._sdk.VERSION} is installed")

    def on_submit(self, call: Call) -> None:
        if TRACE_HEADER in call.headers:
            return
        for name, value in (TRACE_HEADER, self._sdk.get_traceparent()), (BAGGAGE_HEADER, self._sdk.get_baggage()):
            if value:
                call.headers[name] = value

    def around(self, call: Call, proceed: Callable[[], Any]) -> Any:
        attempt = _attempt.current()
        assert attempt is not None
        headers = {"sentry-trace": call.headers.get(TRACE_HEADER), "baggage": call.headers.get(BAGGAGE_HEADER)}
        if attempt._task._is_durable and not headers["sentry-trace"]:
            headers["sentry-trace"] = "-".join(common_trace(attempt._work))
        with self._sdk.isolation_scope() as scope:
            scope.clear_breadcrumbs()
            scope.set_tags({"task": call.name, "job": attempt.job})
            transaction = self._sdk.continue_trace(headers, op="queue.process", name=call.name, source="task")
            with self._sdk.start_transaction(transaction):
                try:
                    return proceed()
                except (Snooze, Suspended) as error:
                    pause = error  # It is raised after the transaction, which it would mark as failed.
                except Exception as error:
                    self._report(attempt, error)
                    raise
        raise pause

    def _report(self, attempt: _attempt.Attempt, error: Exception) -> None:
        """The worker logs the same exception afterwards, without the job's scope, and Sentry drops that duplicate."""
        if _is_final(attempt, error):
            self._sdk.capture_exception(error)
            if _attempt.child_pid:  # The timeout of a later job may kill this process.
                self._sdk.flush()
