# SPDX-License-Identifier: MIT
"""Compares the arguments of steps: by a digest between attempts, and by the identity of objects within an attempt."""
from __future__ import annotations

import dataclasses
import datetime
import decimal
import enum
import hashlib
import json
import pathlib
import sys
import uuid
import weakref
from contextlib import suppress
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Sequence, Tuple

from ._packed import step_digest

VALUE_TYPES = (enum.Enum, datetime.date, datetime.time, datetime.timedelta, decimal.Decimal, uuid.UUID,
               pathlib.PurePath, complex, range)
_quoted: Callable[[str], str] = getattr(json.encoder, "encode_basestring_ascii")  # json.dumps() of a string


def _is_instance(value: Any, module: str, name: str) -> bool:
    """Test for a class of a library, without importing that library."""
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def _model_identity(value: Any) -> Optional[Any]:
    """Return the fields of a Pydantic model, the table and primary key of a database row, or None."""
    if _is_instance(value, "pydantic.main", "BaseModel") or _is_instance(value, "pydantic.v1.main", "BaseModel"):
        return {**vars(value), **(getattr(value, "__pydantic_extra__", None) or {})}
    if _is_instance(value, "django.db.models", "Model"):
        is_generated = value._state.adding and value._meta.pk.has_default()  # It differs in every attempt.
        return None if value.pk is None or is_generated else [value._meta.db_table, value.pk]
    state = getattr(value, "__dict__", {}).get("_sa_instance_state")
    if state is not None and state.identity is not None:
        return [str(state.mapper.base_mapper.local_table.description), state.identity]
    return None


def describe(value: Any, opaque: List[Any], with_models: bool = True) -> str:
    """Return a text that is the same in every process. The objects that it cannot describe are added to opaque."""
    kind = type(value)  # Each replay describes the arguments again, so the most common types come first.
    if kind is int:
        return repr(value)
    if kind is str:
        return _quoted(value)
    return _describe_other(value, opaque, with_models)


def _describe_other(value: Any, opaque: List[Any], with_models: bool) -> str:
    def inner(part: Any) -> str:
        return describe(part, opaque, with_models)

    if type(value) in (dict, list):
        return _describe_collection(value, inner)
    if isinstance(value, VALUE_TYPES):
        return f"{type(value).__name__}({json.dumps(str(value))})"
    if value is None or isinstance(value, (str, int, float)):
        return json.dumps(value)
    if isinstance(value, (bytes, bytearray)):
        return f"bytes({hashlib.sha256(value).hexdigest()[:32]})"
    if isinstance(value, (list, tuple, set, frozenset, dict)):
        return _describe_collection(value, inner)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return inner({field.name: getattr(value, field.name, None) for field in dataclasses.fields(value)})
    if with_models and (identity := _model_identity(value)) is not None:
        return inner(identity)
    opaque.append(value)
    return "?"


def _describe_collection(value: Any, inner: Callable[[Any], str]) -> str:
    if isinstance(value, dict):
        return "{" + ",".join(sorted([f"{inner(key)}:{inner(item)}" for key, item in value.items()])) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(inner, value)) + "]"
    return "{" + ",".join(sorted(map(inner, value))) + "}"


def positional_digest(twin: int, values: Sequence[Any]) -> Optional[bytes]:
    """Return the digest that Arguments.of() gives these first arguments, or None if it does not cover them all."""
    opaque: List[Any] = []
    text = f"[{twin}"
    try:
        for value in values:
            text += "," + describe(value, opaque)
    except (RecursionError, RuntimeError, ValueError):
        return None
    return None if opaque else step_digest(text + "]")


def digest(value: Any, opaque: Optional[List[Any]] = None, with_models: bool = True) -> bytes:
    """Return the digest of describe(). A value that contains itself, is changing or is a huge integer is opaque."""
    opaque = [] if opaque is None else opaque
    try:
        return step_digest(describe(value, opaque, with_models))
    except (RecursionError, RuntimeError, ValueError):
        opaque[:] = value if isinstance(value, list) else [value]
        return step_digest("?")


class Arguments(NamedTuple):
    digest: bytes
    older_digest: bytes  # data 0.9: it covers neither models nor the names of parameters.
    opaque: List[Any]  # the objects that the digest does not cover

    @classmethod
    def of(cls, twin: int, given: Dict[str, Any], parameters: Sequence[str]) -> Arguments:
        """Names matter only if the call omits a parameter before one that it passes, as f(b=1) does."""
        values, opaque = [twin, *given.values()], []  # type: List[Any], List[Any]
        names = [] if list(given) == list(parameters[:len(given)]) else [list(given)]
        older = digest(values, opaque, with_models=False)
        if not opaque and not names:
            return cls(older, older, opaque)
        opaque = []
        return cls(digest(values + names, opaque), older, opaque)


def _reference(value: Any) -> Callable[[], Any]:
    try:
        return weakref.ref(value)
    except TypeError:
        return lambda: value


def _is_equal(first: Any, second: Any) -> bool:
    with suppress(Exception):  # Some objects, such as arrays, cannot be compared.
        return first is second or bool(first == second)
    return False


class Objects:
    """Remembers the opaque objects of a call. If possible it does not keep them alive, because they may be large."""

    def __init__(self, objects: List[Any]) -> None:
        self._references = list(map(_reference, objects))

    def first_other(self, objects: List[Any]) -> Optional[Any]:
        """Return the first of these objects that differs from the remembered one in its place, or None."""
        for reference, value in zip(self._references, objects):
            if not _is_equal(reference(), value):
                return value
        return None


def state_of(receiver: Any) -> Tuple[type, bytes]:
    """Return a value that is equal for two objects on which a method does the same, as far as that can be seen."""
    kind, opaque = type(receiver), []  # type: type, List[Any]
    if isinstance(receiver, type):
        return receiver, b""
    own = digest(receiver, opaque)
    if not (opaque and opaque[0] is receiver):
        return kind, own
    slots = {name: getattr(receiver, name, None) for base in kind.__mro__ for name in getattr(base, "__slots__", ())
             if not name.startswith("__")}
    return kind, digest({**slots, **getattr(receiver, "__dict__", {})})
