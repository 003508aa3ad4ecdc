# SPDX-License-Identifier: MIT
"""Go writes null for an empty slice or map, and Pydantic has its own JSON for durations and bytes."""
from __future__ import annotations

import base64
import dataclasses
from datetime import timedelta
from typing import Any, Tuple

from . import _models
from ._annotations import DICTS, LISTS, SETS, UNIONS, fields_of, is_model, split

AMBIGUOUS_NS = 10 ** 6  # A smaller duration may have been meant as seconds.


def adapt(data: Any, annotation: Any, for_model: bool = False, path: str = "value") -> Any:
    """Replace null with an empty collection. For a model, also convert nanoseconds and Base64."""
    kind, arguments = split(annotation)
    is_list = kind in LISTS or kind in SETS or arguments[-1:] == (...,)
    if data is None:
        return [] if is_list else {} if kind in DICTS else "" if kind is bytes else None
    if kind in UNIONS and type(data) not in arguments:
        return _adapt_union(data, arguments, for_model, path)
    if for_model and kind is timedelta and type(data) is int:
        return _iso_duration(data, path)
    if for_model and kind is bytes and isinstance(data, str):
        return _base64_text(data, path)
    if _models.has_root(kind):
        return adapt(data, next(iter(_models.hints(kind).values()), Any), for_model, path)
    if isinstance(data, list) and arguments and (is_list or (kind is tuple and len(data) == len(arguments))):
        return [adapt(item, arguments[0 if is_list else at], for_model, path) for at, item in enumerate(data)]
    if isinstance(data, dict):
        is_record = dataclasses.is_dataclass(kind) or hasattr(kind, "__total__")
        hints = _models.hints(kind) if is_model(kind) else fields_of(kind, arguments) if is_record else {}
        other = arguments[1] if kind in DICTS and arguments else Any
        return {key: adapt(item, hints.get(key, other), for_model, f"{path}.{key}") for key, item in data.items()}
    return data


def _adapt_union(data: Any, members: Tuple[Any, ...], for_model: bool, path: str) -> Any:
    """Adapt the data only if all members that could match it agree on the result."""
    forms = [adapt(data, each, for_model, path) for each in members if _could_match(data, each)]
    if forms and forms.count(forms[0]) == len(forms):
        return forms[0]
    if for_model and any(adapt(data, each, True, path) != adapt(data, each) for each in members):
        raise ValueError(f"{path}: the members of the union read durations or bytes differently")
    return data


def _could_match(data: Any, member: Any) -> bool:
    """Data that is not null matches neither None nor a model that lacks one of its fields."""
    if member in (type(None),):
        return False
    return not (is_model(member) and isinstance(data, dict) and data.keys() - _models.names_of(member))


def _iso_duration(ns: int, path: str) -> str:
    if 0 < abs(ns) < AMBIGUOUS_NS:  # The sender may mean seconds, as Pydantic does.
        raise ValueError(f'{path}: {ns} could be seconds or nanoseconds; send a duration such as "PT{ns}S"')
    return "%sP%dDT%d.%06dS" % ("-" * (ns < 0), *divmod(abs(ns) // 10 ** 9, 86400), abs(ns) // 1000 % 10 ** 6)


def _base64_text(data: str, path: str) -> str:
    try:
        return base64.b64decode(data, validate=True).decode()
    except ValueError:
        raise ValueError(f"{path}: expected Base64 of UTF-8; for binary data, use pydantic.Base64Bytes") from None
