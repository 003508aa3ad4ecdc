# SPDX-License-Identifier: MIT
"""Decides how a result that JSON lacks is stored. Its job has done its work, so only a reader can fail."""
from __future__ import annotations

from collections import abc
from contextlib import suppress
from datetime import datetime, time
from enum import Enum
from typing import Any

from . import _equality, _zones
from ._annotations import is_exact
from ._convert import Origin, Returned, decode, encode, is_json_of, is_record
from ._packed import Form, reloaded

FIX = "return a value that has exactly the annotated types, and no secret or excluded field"


def has_undone_work(value: Any) -> bool:
    """Whether a result is or contains a generator, a coroutine, a future or a function, whose body may never run."""
    with suppress(Exception):  # The value may contain itself.
        return any(isinstance(part, (abc.Iterator, abc.AsyncIterator, abc.Awaitable)) or callable(part)
                   or hasattr(type(part), "add_done_callback") for part in _equality.parts_in(value))
    return False


def _check(value: Any, copy: Any, annotation: Any) -> None:
    if change := _equality.change_of(value, copy, is_exact(annotation)):
        raise ValueError(f"{change}; {FIX}")


def _check_records(value: Any) -> None:
    """Raise ValueError if the value contains an object that even its own class would restore as another one."""
    kind = type(value)
    if not is_record(kind) or isinstance(value, Enum):
        for member in _equality.members_of(value):
            _check_records(member)
        return
    try:
        copy = decode(reloaded(_zones.attached(encode(value))), kind)
    except Exception:  # A reader with this class gets the same error, and the JSON may be meant for another reader.
        if any(hasattr(type(part), "get_secret_value") for part in _equality.parts_in(value)):
            raise ValueError(f"a secret in its {kind.__name__} would be masked; {FIX}") from None
        return
    _check(value, copy, kind)


def _check_zones(value: Any) -> None:
    times = [part for part in _equality.parts_in(value) if isinstance(part, (datetime, time))]
    if sum(map(_zones.has_rules, times)) > sum(count for zone, count in _zones.runs_of(encode(value)) if zone):
        raise ValueError("a time in it would lose its zone; use UTC, or a datetime with a zoneinfo.ZoneInfo")


def form_for(value: Any, data: Any, annotation: Any) -> Form:
    """
    Return the form of a result, given its parsed JSON and the return annotation. Raise ValueError if a reader could
    get another value without noticing it.
    """
    with suppress(Exception):
        _equality.check(value, copy := decode(data, annotation), is_exact(annotation))
        return Form.PLAIN if is_json_of(copy, data) else Form.CONVERTED
    _check_records(value)
    _check_zones(value)
    try:
        copy = decode(Returned(data, Origin.INEXACT, is_whole=True), annotation)
    except Exception:  # A reader with this annotation gets the same error, and another one may name the right types.
        return Form.INEXACT
    _check(value, copy, annotation)
    return Form.INEXACT
