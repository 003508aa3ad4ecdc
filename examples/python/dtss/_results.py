# SPDX-License-Identifier: MIT
"""Restores a stored result for Job.result() and Job.result_as(), or raises Error if it would not be equal."""
from __future__ import annotations

from contextlib import suppress
from typing import Any, Optional

from . import _convert, _order, _packed
from ._annotations import parts_of
from ._call import Shape, unchecked
from ._convert import Origin, Returned
from ._exceptions import Error
from ._info import JobInfo
from ._models import UnknownField
from ._packed import Form, form_of

REDO = "correct that task, and submit it again"


def has_changed_value(job: JobInfo) -> bool:
    """data 0.9: a result that has lost a part is stored as JSON, and its job has this warning."""
    return any(warning.code == "value_changed" for warning in job.warnings)


def is_damaged(result: bytes, producer: Optional[Shape], to_model: bool) -> bool:
    """data 0.9: whether the result of a job with that warning lacks a value, such as a secret, and not just a type."""
    if form_of(result) is not Form.INEXACT:
        return False
    if producer is not None and producer.names_a_class("return"):
        return not producer.is_wider(result) and (to_model or producer.names_a_class("return", _convert.is_record))
    return to_model


def convert(result: bytes, kind: Any, what: str, producer: Optional[Shape]) -> Any:
    """Convert a result to the type that its reader names. `what` describes the result in an error message."""
    if written := _packed.stamps_in(result):
        if problem := _order.problem(_order.stamps_of(part for part, _ in parts_of(kind)), written):
            raise Error(f"{what} does not match {kind}: {problem}")
    data = unchecked(result)
    try:
        return _convert.decode(Returned(data.value, data.origin), kind)
    except Exception as error:
        if producer is not None and form_of(result) is Form.CONVERTED:
            with suppress(Exception):  # The return annotation knows the member of a union, and the types behind Any.
                return _convert.decode(Returned(producer.restore(result), Origin.EXACT), kind)
        raise (UnknownField if isinstance(error, UnknownField) else Error)(
            f"{what} does not match {kind}: {error}") from None
