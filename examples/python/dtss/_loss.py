# SPDX-License-Identifier: MIT
"""
Tells the loss of a value from a harmless change of its type. Only values that _convert.check() has objected to come
here. Each check raises ValueError for a loss. A model's private attributes are never stored, so they do not count.
"""
from __future__ import annotations

import json
from contextlib import suppress
from typing import Any, List

from . import _numbers
from ._annotations import UNIONS, is_model, parts_of
from ._convert import (PATH, Origin, Returned, _changes, _codec_of, _dumps, _essence, _is_record, _members, decode,
                       encode, untyped)
from ._json import is_plain
from ._models import Opaque, pairs


def _is_equivalent(value: Any, copy: Any) -> bool:
    """Unlike a comparison of _essence(), this covers a model's extra fields, and does not trust its __eq__()."""
    return type(value) is Opaque or (_essence(value) == _essence(copy) and all(
        type(old) is Opaque or _essence(old) == _essence(new) for _, old, new in _changes(value, copy)))


def _have_same_json(value: Any, copy: Any) -> bool:
    with suppress(ValueError):
        return bool(json.loads(_dumps(encode(value))) == json.loads(_dumps(encode(copy))))
    return False


def _check(value: Any, copy: Any, loses_types: bool, gains_types: bool, path: str = "") -> None:
    """With `loses_types`, a part may become its JSON form. With `gains_types`, a string or dict may become a class."""
    if _is_equivalent(value := _numbers.scalar(value), copy):
        return
    may_change_type = (loses_types and is_plain(copy)) or (gains_types and type(value) in (str, int, dict))
    if may_change_type and _have_same_json(value, copy):
        return _check_models(value)
    old, new = _members(value), _members(copy)
    if gains_types and type(value) is dict and _is_record(type(copy)):  # The other fields get their defaults.
        new = {name: getattr(copy, name) for name in old if name in new}
    if not old or old.keys() != new.keys() or (_is_record(type(value)) and type(copy) is not type(value)):
        types = "" if type(copy) is type(value) else f" ({type(value).__name__} becomes {type(copy).__name__})"
        raise ValueError(f"{'its field ' + path[1:] if path else 'it'} would change when converted to JSON and back"
                         + types)
    for name in old:
        _check(old[name], new[name], loses_types, gains_types, f"{path}.{name}" if isinstance(name, str) else path)


def _check_models(value: Any) -> None:
    """Check that the value contains no model that even its own class cannot restore, such as one with a secret."""
    for part, _ in pairs(value, encode(value)):
        if is_model(type(part)):
            _check(part, decode(encode(part), type(part)), True, True)


def _count_spelled(value: Any, with_paths: bool) -> int:
    """Count the special floats and the paths outside models. Without an annotation, they arrive as strings."""
    if is_model(type(value)):
        return 0
    if _numbers.is_special(_numbers.scalar(value)) or (with_paths and _codec_of(type(value)) is PATH):
        return 1
    parts = value if isinstance(value, (set, frozenset)) else _members(value).values()
    return sum(_count_spelled(part, with_paths) for part in parts)


def _check_spelled(value: Any, copy: Any, kinds: List[Any]) -> None:
    with_paths = str not in kinds or Any in kinds  # The annotation str asks for a path's text.
    if _count_spelled(value, with_paths) > _count_spelled(copy, with_paths):
        raise ValueError("a path, NaN or infinity in it would change to a string; annotate its type, or convert it")


def check_argument(value: Any, copy: Any, kinds: List[Any]) -> None:
    """Check an argument or a step's result against its copy. `kinds` are the classes that the annotation names."""
    _check(value, copy, False, False)
    _check_spelled(value, copy, kinds)


def check_result(value: Any, data: Any, annotation: Any) -> None:
    """Check a job's result against its JSON. It may lose types, because its reader can supply them."""
    with suppress(Exception):  # A reader is better at choosing the member of a union.
        if _essence(decode(Returned(data, Origin.INEXACT), annotation), True) == _essence(value, True):
            return
    try:
        decode(untyped(data), annotation)  # This also rejects the unset fields of a subclass.
        copy = decode(data, annotation)
    except Exception:  # The JSON is still complete, so the reader's annotation decides.
        return _check_models(value)
    parts = parts_of(annotation)
    if is_plain(copy):
        _check_models(value)
    else:
        is_ambiguous = any(kind in UNIONS and len(members) - (type(None) in members) > 1 for kind, members in parts)
        _check(value, copy, True, not is_ambiguous)
    _check_spelled(value, copy, [kind for kind, _ in parts])
