# SPDX-License-Identifier: MIT
"""Queue.use_opentelemetry(): a span for each run of a job. The library is imported only when that is called."""
from __future__ import annotations

import importlib
from typing import Any, Callable

from . import _declared as c
from ._attempt import Attempt, current
from ._control import Snooze, Suspended
from ._middleware import Call, common_trace, trace_context


class Tracing:
    """The on_submit hook and the middleware. Creating it raises ImportError without the package opentelemetry-api."""

    def __init__(self, provider: Any) -> None:
        self._trace: Any = importlib.import_module("opentelemetry.trace")
        self._propagate: Any = importlib.import_module("opentelemetry.propagate")
        self._context: Any = importlib.import_module("opentelemetry.context")
        self._provider = provider
        self._tracer = self._trace.get_tracer("dtss", c.DTSS_VERSION, provider)

    def on_submit(self, call: Call) -> None:
        attempt = current()
        inherited = trace_context(attempt.headers if attempt else None).get("traceparent")
        if call.headers.get("traceparent") != inherited:
            return  # The option headers= has chosen the parent.
        if self._has_span(None):
            call.headers.pop("tracestate", None)
            self._propagate.inject(call.headers)
        elif inherited is None:
            with self._tracer.start_as_current_span(f"submit {call.name}", kind=self._trace.SpanKind.PRODUCER):
                self._propagate.inject(call.headers)

    def around(self, call: Call, proceed: Callable[[], Any]) -> Any:
        attempt = current()
        assert attempt is not None
        parent = self._propagate.extract(call.headers)
        if attempt._task._is_durable and not self._has_span(parent):
            parent = self._trace.set_span_in_context(self._common_parent(attempt), parent)
        attributes = {"messaging.system": "dtss", "messaging.message.id": str(attempt.job),
                      "messaging.destination.name": call.queue, "dtss.attempt": attempt.number}
        token = self._context.attach(parent)  # This gives the job its submitter's baggage.
        try:
            with self._tracer.start_as_current_span(call.name, kind=self._trace.SpanKind.CONSUMER,
                                                    attributes=attributes) as span:
                try:
                    return proceed()
                except (Snooze, Suspended) as error:
                    span.set_attribute("dtss.paused", True)
                    pause = error  # It is raised after the span, which it would mark as failed.
            raise pause
        finally:
            self._context.detach(token)

    def _has_span(self, context: Any) -> bool:
        return bool(self._trace.get_current_span(context).get_span_context().is_valid)

    def _common_parent(self, attempt: Attempt) -> Any:
        """Return a span that is the same in every run of a job without a trace, such as one from a schedule."""
        trace_id, span_id = (int(text, 16) for text in common_trace(attempt._work))
        name = attempt._task.name
        sampler = getattr(self._provider or self._trace.get_tracer_provider(), "sampler", None)
        is_sampled = sampler is None or sampler.should_sample(None, trace_id, name).decision.is_sampled()
        flags = self._trace.TraceFlags(self._trace.TraceFlags.SAMPLED if is_sampled else self._trace.TraceFlags.DEFAULT)
        return self._trace.NonRecordingSpan(self._trace.SpanContext(trace_id, span_id, True, flags))
