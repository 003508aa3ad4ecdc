# SPDX-License-Identifier: MIT
"""
Converts values that JSON lacks. A value is encoded by its own type, and decoded by a type annotation. The JSON contains
no type names, so other languages can read it, and a job cannot make a worker create an object of any other class.
"""
from __future__ import annotations

import base64
import dataclasses
import functools
import json
import re
import sys
import types
import typing
from collections import abc
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, Flag
from typing import Any, Callable, Dict, Literal, NamedTuple, Optional, Tuple, Type, TypeVar, Union
from uuid import UUID

from ._native import Error

T = TypeVar("T")
UNIONS = (Union, getattr(types, "UnionType", Union))
SCALARS: Dict[Any, Tuple[type, ...]] = {str: (str,), int: (int, bool), float: (int, float), bool: (bool,),
                                        type(None): ()}
LISTS = (list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable)
SETS: Dict[Any, type] = {set: set, frozenset: frozenset, abc.Set: set, abc.MutableSet: set}
DICTS = (dict, abc.Mapping, abc.MutableMapping)
MICROSECOND = timedelta(microseconds=1)


class Reference(Dict[str, int]):
    """Stands for the result of a job. Like the exception of a failed job, it matches any annotation."""


@dataclasses.dataclass(eq=False)
class Returned:
    """A job's result, or a part of it. If `exact`, the value has its original types; otherwise it is JSON."""

    value: Any
    exact: bool


class UnknownField(Error):
    """The data comes from another version of a class."""


class Codec(NamedTuple):
    encode: Callable[[Any], Any]
    decode: Callable[[Any], Any]


def _expect(data: Any, *kinds: type) -> Any:
    if type(data) not in kinds:
        raise ValueError(f"expected JSON of type {kinds[0].__name__}, not {type(data).__name__}")
    return data


def _iso(data: Any, needs: str) -> str:
    """Before Python 3.11, fromisoformat() accepts neither Z nor the fractions that Go writes."""
    if needs not in _expect(data, str):
        raise ValueError(f"{data!r} is not in the format of RFC 3339")
    return re.sub(r"\.([0-9]+)", lambda found: "." + found[1][:6].ljust(6, "0"), data.replace("Z", "+00:00"))


_codecs: Dict[type, Codec] = {
    UUID: Codec(str, lambda data: UUID(_expect(data, str))),
    Decimal: Codec(str, lambda data: Decimal(str(_expect(data, str, int, float)))),
    datetime: Codec(datetime.isoformat, lambda data: datetime.fromisoformat(_iso(data, "T"))),
    date: Codec(date.isoformat, lambda data: date.fromisoformat(_iso(data, "-"))),
    time: Codec(time.isoformat, lambda data: time.fromisoformat(_iso(data, ":"))),
    timedelta: Codec(lambda value: value // MICROSECOND * 1000, lambda data: _expect(data, int) // 1000 * MICROSECOND),
    bytes: Codec(lambda value: base64.b64encode(value).decode(),
                 lambda data: base64.b64decode(_expect(data, str), validate=True))}


def register_type(kind: Type[T], encode: Callable[[T], Any], decode: Callable[[Any], T]) -> None:
    """
    Allow instances of a class as arguments and results. Call this in both the submitter and the worker.

        dtss.register_type(Path, str, Path)

    encode(instance) returns a JSON value, and decode(value) returns the instance.
    """
    if not (isinstance(kind, type) and callable(encode) and callable(decode)):
        raise TypeError(f"register_type({kind!r}, {encode!r}, {decode!r}): expected a class and two functions")
    if kind is object or issubclass(kind, (str, int, float, list, dict)):
        raise TypeError(f"register_type({kind.__name__}): its instances are passed as plain JSON values")
    _codecs[kind] = Codec(encode, decode)


def _codec_of(kind: type) -> Optional[Codec]:
    return next((_codecs[base] for base in kind.__mro__ if base in _codecs), None)


def _is_model(kind: type) -> bool:
    """Pydantic is never imported here. A program that has a model has imported it."""
    modules = sys.modules.get("pydantic.main"), sys.modules.get("pydantic.v1.main")
    return any(module and issubclass(kind, module.BaseModel) for module in modules)


def _fields(value: Any) -> Dict[str, Any]:
    return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}


def _text(data: Any) -> str:
    return data if isinstance(data, str) else json.dumps(data, separators=(",", ":"))


def encode(value: Any) -> Any:
    """Return the value's JSON form. Tuples remain, so that decode() can reject those that have no annotation."""
    kind = type(value)
    if kind in SCALARS or kind is Reference:
        return value
    if kind is Returned:
        return encode(value.value)
    if codec := _codec_of(kind):
        return json.loads(json.dumps(codec.encode(value)))
    if isinstance(value, Enum):
        return encode(value.value)
    if isinstance(value, (str, int, float)):
        return json.loads(json.dumps(value))
    if isinstance(value, (list, tuple)):
        return (list if isinstance(value, list) else tuple)(map(encode, value))
    if isinstance(value, (set, frozenset)):  # An idempotency key compares payloads, so the order must be stable.
        return sorted(map(encode, value), key=json.dumps)
    if isinstance(value, dict):
        data = {_text(encode(key)): encode(item) for key, item in value.items()}
        if len(data) < len(value):
            raise ValueError("two keys of a dict have the same JSON form")
        return data
    if dataclasses.is_dataclass(kind):
        return encode(_fields(value))
    if _is_model(kind):
        return json.loads(value.model_dump_json(by_alias=True, round_trip=True) if hasattr(kind, "model_dump_json")
                          else value.json(by_alias=True))
    raise ValueError(f"{kind.__name__} is not a supported type; see dtss.register_type()")


def _dumps(data: Any) -> str:
    return json.dumps(data, default=encode)


def decode(data: Any, annotation: Any) -> Any:
    """Raise an exception if the data does not match the annotation. None matches all annotations."""
    if data is None or isinstance(data, (Reference, Error)):
        return data
    if isinstance(data, Returned) and data.value is None:
        return None
    kind, arguments = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
    if kind in (Any, object) or isinstance(kind, TypeVar):
        return _untyped(data)
    if kind in UNIONS:
        return _decode_union(data, arguments)
    if kind is Literal:
        return _member(data, arguments, annotation)
    if not isinstance(kind, type):  # NewType, or a type statement
        return decode(data, getattr(kind, "__supertype__", None) or kind.__value__)
    if isinstance(data, Returned):
        if data.exact and _is_record(type(data.value)) and _is_record(kind):
            if not isinstance(data.value, kind):
                raise ValueError(f"expected {kind.__name__}, not {type(data.value).__name__}")
            return data.value
        data = _parts(data)
    if kind in SCALARS:
        return _expect(data, *SCALARS[kind] or (kind,))
    if codec := _codec_of(kind):
        if not isinstance(value := codec.decode(encode(data)), kind):
            raise ValueError(f"{kind.__name__} needs its own dtss.register_type()")
        return value
    if issubclass(kind, Enum):
        return kind(data) if issubclass(kind, Flag) else _member(data, kind, annotation)
    if _is_model(kind):
        return (getattr(kind, "model_validate_json", None) or getattr(kind, "parse_raw"))(_dumps(data))
    if kind in LISTS or kind in SETS or (kind is tuple and (not arguments or arguments[-1] is ...)):
        items = [decode(item, arguments[0] if arguments else Any) for item in _expect(data, list, tuple)]
        return items if kind in LISTS else SETS.get(kind, tuple)(items)
    if kind in DICTS:
        keys, values = arguments or (Any, Any)
        return {_decode_key(key, keys): decode(item, values) for key, item in _expect(data, dict).items()}
    return _decode_record(data, kind, () if arguments == ((),) else arguments)  # Python 3.8 has that for Tuple[()].


def _is_record(kind: type) -> bool:
    return dataclasses.is_dataclass(kind) or _is_model(kind) or issubclass(kind, Enum) or hasattr(kind, "_fields")


def names_a_class(annotation: Any) -> bool:
    """Whether the annotation contains a class that no JSON value can stand in for."""
    kind = typing.get_origin(annotation) or getattr(annotation, "__supertype__", annotation)
    if isinstance(kind, type) and (_is_record(kind) or _codec_of(kind)):
        return True
    return any(map(names_a_class, typing.get_args(annotation)))


def _parts(whole: Returned) -> Any:
    """Return the outermost level of a result as JSON, so that each part is decoded by its own annotation."""
    value, exact = whole.value, whole.exact
    if _codec_of(type(value)):
        return encode(value)
    if dataclasses.is_dataclass(value):
        value = _fields(value)
    if isinstance(value, dict):
        return {key if type(key) is str else Returned(key, exact): Returned(item, exact) for key, item in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return [Returned(item, exact) for item in value]
    return encode(value)


def _untyped(data: Any) -> Any:
    if isinstance(data, Returned):
        return data.value
    if isinstance(data, tuple):
        raise ValueError("a tuple becomes a list")
    if type(data) is dict:
        return {key: _untyped(item) for key, item in data.items()}
    return list(map(_untyped, data)) if isinstance(data, list) else data


def _decode_union(data: Any, members: Tuple[Any, ...]) -> Any:
    """Types of JSON come last, because a value of such a type usually needs no conversion."""
    problems = []
    matches: typing.List[Any] = []
    for member in sorted(members, key=lambda member: member in SCALARS):
        try:
            value = decode(data, member)
        except Exception as error:
            problems.append(error)
            continue
        if not isinstance(data, Returned) or (data.exact and _essence(value) == _essence(data.value)):
            return value
        if not matches or member not in SCALARS:
            matches.append(value)
    if len(set(map(_essence, matches))) > 1:
        raise ValueError("several members of the union match, and no return annotation identifies the right one")
    if matches:
        return matches[0]
    kind = UnknownField if any(isinstance(problem, UnknownField) for problem in problems) else ValueError
    raise kind("no member of the union matches: " + "; ".join(map(str, problems)))


def _member(data: Any, members: Any, annotation: Any) -> Any:
    for member in members:
        if json.dumps(encode(member)) == _dumps(data):
            return member
    raise ValueError(f"{data!r} is not a value of {annotation}")


def _decode_key(key: Any, annotation: Any) -> Any:
    try:
        return decode(key, annotation)
    except Exception:
        return decode(json.loads(key) if isinstance(key, str) else _text(encode(key)), annotation)


@functools.lru_cache(maxsize=1000)
def _hints(kind: type) -> Dict[str, Any]:
    return typing.get_type_hints(kind)


def _decode_record(data: Any, kind: Any, arguments: Tuple[Any, ...]) -> Any:
    """Decode a tuple of fixed length, a NamedTuple, a TypedDict or a dataclass."""
    if issubclass(kind, tuple):
        arguments = tuple(_hints(kind).get(name, Any) for name in getattr(kind, "_fields", ())) or arguments
        if len(_expect(data, list, tuple)) != len(arguments):
            raise ValueError(f"expected {len(arguments)} items, not {len(data)}")
        return getattr(kind, "_make", tuple)(list(map(decode, data, arguments)))
    if not (dataclasses.is_dataclass(kind) or hasattr(kind, "__total__")):
        raise ValueError(f"{kind.__name__} is not a supported type; see dtss.register_type()")
    for name in _expect(data, dict).keys() - _hints(kind).keys():
        # No submitter has checked a result against this annotation, so a newer worker is unlikely to accept it.
        error = ValueError if isinstance(data[name], Returned) else UnknownField
        raise error(f"{kind.__name__} has no field {name}")
    values = {name: decode(item, _hints(kind)[name]) for name, item in data.items()}
    if issubclass(kind, dict):
        return values
    later = {field.name: values.pop(field.name) for field in dataclasses.fields(kind)
             if not field.init and field.name in values}
    record = kind(**values)
    for name, value in later.items():
        object.__setattr__(record, name, value)  # The class may be frozen.
    return record


def _essence(value: Any) -> Any:
    """Return what a round trip must preserve. Unlike ==, this also works for classes that compare by identity."""
    kind = type(value)
    if value is None or isinstance(value, (str, int, float)):
        return value
    if _codec_of(kind) or isinstance(value, Enum):
        return _codec_of(kind) or kind, json.dumps(encode(value))
    if isinstance(value, (list, tuple)):
        return tuple(map(_essence, value))
    if isinstance(value, (set, frozenset)):
        return frozenset(map(_essence, value))
    if isinstance(value, dict):
        return dict, frozenset((_essence(key), _essence(item)) for key, item in value.items())
    return kind, _essence(_fields(value)) if dataclasses.is_dataclass(kind) else _Model(value)


class _Model:
    """Compares the fields of a Pydantic model. Its JSON would not show that a secret was masked."""

    def __init__(self, model: Any) -> None:
        self.fields = vars(model)

    def __eq__(self, other: Any) -> bool:
        return isinstance(other, _Model) and self.fields == other.fields

    def __hash__(self) -> int:
        return 0


def check(value: Any, data: Any, annotation: Any) -> None:
    """Raise an exception unless the annotation turns the data back into the value."""
    if _essence(decode(data, annotation)) != _essence(value):
        raise ValueError("it would change when converted to JSON and back")


def annotation_of(function: Callable[..., Any], annotation: Any) -> Any:
    """Evaluate one annotation of a function. Its other annotations may use names that only a type checker imports."""
    while isinstance(function, functools.partial) or hasattr(function, "__wrapped__"):
        function = getattr(function, "__wrapped__", None) or getattr(function, "func")
    holder: Any = types.SimpleNamespace(__annotations__={"value": annotation})
    return typing.get_type_hints(holder, getattr(function, "__globals__", {}))["value"]
