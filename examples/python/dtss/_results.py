# SPDX-License-Identifier: MIT
"""Converts a result to the type that the caller of Job.result_as() names."""
from typing import Any

from . import _convert, _order, _packed
from ._annotations import parts_of
from ._attempt import log
from ._call import code_of, unchecked
from ._exceptions import Error
from ._findings import UNKNOWN_FIELD, VALUE_CHANGED, Finding, Findings


def convert(result: bytes, kind: Any, what: str, found: Findings) -> Any:
    """Return the value, and add any change to `found`. Raise Error if it does not match. `what` names the result."""
    def add(code: str, problem: Any) -> None:
        found.append(Finding(code, "result", f"{what} does not match {kind}: {problem}"))

    data, reading = unchecked(result), _convert.Reading()
    try:
        value = _convert.restore(data, kind, reading)
    except Exception as error:
        try:  # This takes a union's first match, and leaves durations and bytes to Pydantic.
            value = _convert.restore(data.value, kind)
        except Exception:
            raise Error(f"{what} does not match {kind}: {error}") from None
        log.warning("dtss: %s: %s; it is read as the first type that accepts it", what, error)
        add(VALUE_CHANGED, error)
    else:
        if reading.skipped:
            log.warning("dtss: %s: %s; the field is skipped", what, reading.skipped)
        if reading.skipped and reading.field:
            add(code_of(reading.skipped), reading.skipped)
        if reading.doubt:
            add(VALUE_CHANGED, reading.doubt)
    if written := _packed.stamps_in(result):
        if problem := _order.problem(_order.stamps_of(part for part, _ in parts_of(kind)), written):
            add(UNKNOWN_FIELD, problem)
    return value
