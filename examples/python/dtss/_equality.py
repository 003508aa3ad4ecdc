# SPDX-License-Identifier: MIT
"""
Defines when the copy of a value that has passed through JSON is equal to it; see "Arguments and results" in
dtss_python(7). The comparison is that of ==, part by part, with these differences:

    Also equal   a list for a tuple, NaN for NaN, a Decimal for the float with its digits, a path for its text, objects
                 that compare by identity if their fields are equal, and models with other private attributes
    Not equal    a datetime that has lost its zone, and a dataclass or model of another class

If the annotation is exact, it may also ask for the text of a path, or for a list in place of a NamedTuple.
"""
from __future__ import annotations

import dataclasses
from collections import deque
from datetime import datetime, time
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any, Dict, Iterator, List, NamedTuple, Optional, Tuple

from . import _convert, _models, _numbers, _zones
from ._annotations import is_model
from ._models import Opaque

SEQUENCES, SETS = (list, tuple, deque), (set, frozenset)
FAMILIES: Tuple[Any, ...] = dict, SEQUENCES, SETS  # A container can be equal only to one of its own family.


class Change(NamedTuple):
    """The first part of a value that differs in its copy."""

    path: str
    old: Any
    new: Any

    def __str__(self) -> str:
        subject = f"its field {self.path[1:]}" if self.path else "it"
        had_zone = isinstance(self.old, (datetime, time)) and _zones.has_rules(self.old)
        if had_zone and isinstance(self.new, (datetime, time)):
            return f"{subject} would lose its time zone; use UTC, or a datetime with a zoneinfo.ZoneInfo"
        old, new = type(self.old).__name__, type(self.new).__name__
        types = "" if old == new else f" ({old} becomes {new})"
        return f"{subject} would change when converted to JSON and back{types}"


def _fields(value: Any) -> Optional[Dict[str, Any]]:
    """Return the fields of a dataclass or a model, or else None."""
    if is_model(type(value)):
        return {**_models.fields(value), **_models.extra_fields(value)}
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    return None


def _is_leaf(value: Any) -> bool:
    kind = type(value)
    if _convert.codec_of(kind) or isinstance(value, Enum):
        return True
    return not (isinstance(value, (dict, *SEQUENCES, *SETS)) or dataclasses.is_dataclass(kind) or is_model(kind))


def members_of(value: Any) -> List[Any]:
    """Return the keys, items or fields directly inside a value."""
    if _is_leaf(value):
        return []
    if (fields := _fields(value)) is not None:
        return list(fields.values())
    return [*value, *value.values()] if isinstance(value, dict) else list(value)


def parts_in(value: Any) -> Iterator[Any]:
    """Yield a value and everything inside it."""
    yield value
    for member in members_of(value):
        yield from parts_in(member)


def _is_same_leaf(value: Any, copy: Any, is_exact: bool) -> bool:
    if _numbers.is_special(value):
        return _numbers.is_special(copy) and _numbers.spell(value) == _numbers.spell(copy)
    if isinstance(copy, PurePath) or (is_exact and isinstance(value, PurePath)):
        return isinstance(value, (str, PurePath)) and isinstance(copy, (str, PurePath)) and str(value) == str(copy)
    if isinstance(value, (datetime, time)) and isinstance(copy, (datetime, time)):
        return _zones.is_kept(value, copy) and bool(_zones.at_offset(value) == _zones.at_offset(copy))
    if isinstance(value, float) and isinstance(copy, Decimal):
        value = Decimal(str(value))
    codec = _convert.codec_of(type(value))
    if codec and codec is _convert.codec_of(type(copy)) and _convert.encode(value) == _convert.encode(copy):
        return True
    return Opaque(value) == Opaque(copy)


def _matched(old: List[Any], new: List[Any]) -> List[Tuple[Any, Any]]:
    """Pair the keys of two dicts or the items of two sets: equal ones, and then the others by their text."""
    left = {item: item for item in new}
    others = [item for item in old if item not in left]
    equal = [(item, left.pop(item)) for item in old if item in left]
    return equal + list(zip(sorted(others, key=str), sorted(left, key=str)))


def _paired(value: Any, copy: Any, is_exact: bool) -> Optional[List[Tuple[str, Any, Any]]]:
    """Return the path and both versions of each member, or None if the containers themselves differ."""
    if (old := _fields(value)) is not None:
        new = _fields(copy) if _models.origin_of(type(value)) is _models.origin_of(type(copy)) else None
        if new is None or old.keys() != new.keys():
            return None
        return [(f".{name}", old[name], new[name]) for name in old]
    family = next(kinds for kinds in FAMILIES if isinstance(value, kinds))
    loses_names = hasattr(value, "_fields") and not (is_exact or isinstance(copy, tuple))
    if loses_names or not isinstance(copy, family) or len(value) != len(copy):
        return None
    if family is SEQUENCES:
        return [("", *pair) for pair in zip(value, copy)]
    keys = _matched(list(value), list(copy))
    members = [("", *pair) for pair in keys]
    if family is dict:  # A subclass such as Django's QueryDict hides a part of its values from [].
        members += [(f".{a}" if isinstance(a, str) else "", dict.get(value, a), copy[b]) for a, b in keys]
    return members


def change_of(value: Any, copy: Any, is_exact: bool = False, path: str = "") -> Optional[Change]:
    """Return None if the copy is equal. `is_exact`: an annotation has chosen the type of each part of the copy."""
    if value is copy:
        return None
    if _is_leaf(value := _numbers.scalar(value)):
        return None if _is_same_leaf(value, copy, is_exact) else Change(path, value, copy)
    if (members := _paired(value, copy, is_exact)) is None:
        return Change(path, value, copy)
    for name, old, new in members:
        if change := change_of(old, new, is_exact, path + name):
            return change
    return None


def check(value: Any, copy: Any, is_exact: bool = False) -> None:
    """Like change_of(), but raise ValueError if the copy is not equal."""
    if change := change_of(value, copy, is_exact):
        raise ValueError(str(change))
