# SPDX-License-Identifier: MIT
"""
Converts values that JSON lacks. A value is encoded by its own type, and decoded by a type annotation. The JSON contains
no type names, so other languages can read it, and a job cannot make a worker create an object of any other class.
"""
from __future__ import annotations

import base64
import dataclasses
import json
import re
from collections import abc
from datetime import date, datetime, time, timedelta
from decimal import Decimal, InvalidOperation
from enum import Enum, Flag
from pathlib import PurePath
from typing import Any, Callable, Dict, List, Literal, NamedTuple, Optional, Tuple, Type, TypeVar
from uuid import UUID

from . import _equality, _foreign, _models, _numbers, _zones
from ._annotations import DICTS, LISTS, SETS, UNIONS, extra_of, fields_of, is_exact, is_model, split
from ._exceptions import Error
from ._json import Number, Reference, Unset, is_plain
from ._models import TOLERANT, UnknownField, UnknownMember

T = TypeVar("T")
SCALARS: Dict[Any, Tuple[type, ...]] = {str: (str,), int: (int, bool), float: (float, int), bool: (bool,),
                                        type(None): ()}
MICROSECOND = timedelta(microseconds=1)
AMBIGUOUS = "several members of the union match, and no return annotation identifies the right one"


class TypesMissing(ValueError):
    """A converted result has reached an annotation that would leave a part of it as JSON."""

    def __init__(self) -> None:
        super().__init__("it was converted to JSON, and no annotation names all of the types that it had")


class Origin(Enum):
    EXACT = "a value that has its original types"
    CONVERTED = "the JSON of a result whose annotation is not known"
    INEXACT = "the JSON of a result that its return annotation did not restore"
    RESULT = "the JSON that another program has returned"
    ARGUMENT = "the JSON that another program has submitted"


@dataclasses.dataclass(eq=False)
class Returned:
    """A value, or a part of it, that no submitter has checked against the annotation that receives it."""

    value: Any
    origin: Origin
    is_whole: bool = False  # It is a job's result, which decode() must not turn into another value.

    @property
    def exact(self) -> bool:
        return self.origin is Origin.EXACT

    @property
    def lacks_types(self) -> bool:
        """Whether the value had types that only the receiving annotation can supply."""
        return self.origin in (Origin.CONVERTED, Origin.INEXACT)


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


def _decimal(data: Any) -> Decimal:
    try:
        return Decimal(str(_expect(data, str, int, float)))
    except InvalidOperation:
        raise ValueError(f"{data!r} is not a decimal number") from None


def _datetime(data: Any) -> datetime:
    if found := _zones.WITH_ZONE.fullmatch(_expect(data, str)):
        return _zones.in_zone(_datetime(found[1]), found[2])
    return datetime.fromisoformat(_iso(data, "T"))


DATETIME = Codec(lambda value: _zones.marked(datetime.isoformat(value), value), _datetime)
PATH = Codec(str, lambda data: _expect(data, str))  # The annotation chooses the class.
_codecs: Dict[type, Codec] = {
    PurePath: PATH,
    UUID: Codec(str, lambda data: UUID(_expect(data, str))),
    Decimal: Codec(str, _decimal),
    datetime: DATETIME,
    date: Codec(date.isoformat, lambda data: date.fromisoformat(_iso(data, "-"))),
    time: Codec(time.isoformat, lambda data: time.fromisoformat(_iso(data, ":"))),
    timedelta: Codec(lambda value: value // MICROSECOND * 1000, lambda data: _expect(data, int) // 1000 * MICROSECOND),
    bytes: Codec(lambda value: base64.b64encode(value).decode(),
                 lambda data: base64.b64decode(_expect(data, str), validate=True))}


def register_type(kind: Type[T], encode: Callable[[T], Any], decode: Callable[[Any], T]) -> None:
    """
    Allow instances of a class as arguments and results. Call this in both the submitter and the worker.

        dtss.register_type(Fraction, str, Fraction)

    encode(instance) returns a JSON value, and decode(value) returns the instance.
    """
    if not (isinstance(kind, type) and callable(encode) and callable(decode)):
        raise TypeError(f"register_type({kind!r}, {encode!r}, {decode!r}): expected a class and two functions")
    if kind is object or issubclass(kind, (str, int, float, list, dict)):
        raise TypeError(f"register_type({kind.__name__}): its instances are passed as plain JSON values")
    _codecs[kind] = Codec(encode, decode)
    _numbers.registered.add(kind)


def codec_of(kind: type) -> Optional[Codec]:
    """Return the built-in or registered conversion of a class or of its nearest base."""
    return next((_codecs[base] for base in kind.__mro__ if base in _codecs), None)


def _fields(value: Any) -> Dict[str, Any]:
    return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}


def _text(data: Any) -> str:
    return data if isinstance(data, str) else json.dumps(data, separators=(",", ":"))


def encode(value: Any) -> Any:
    """
    Return the value's JSON form. Tuples remain, so that decode() can reject those that have no annotation. The zones
    of datetimes reach decode() only through _zones.attached().
    """
    kind = type(value := _numbers.scalar(value))
    if _numbers.is_special(value):
        return _numbers.spell(value)
    if kind in SCALARS or kind in (Reference, Unset, _zones.Zoned):
        return value
    if kind is Returned:
        return encode(value.value)
    if codec := codec_of(kind):
        return codec.encode(value) if codec is DATETIME else json.loads(json.dumps(codec.encode(value)))
    if isinstance(value, Enum):
        return encode(value.value)
    if isinstance(value, (str, int, float)):
        return json.loads(json.dumps(value))
    if isinstance(value, (list, tuple)):
        return (list if isinstance(value, list) else tuple)(map(encode, value))
    if isinstance(value, (set, frozenset)):  # An idempotency key compares payloads, so the order must be stable.
        return sorted(map(encode, value), key=json.dumps)
    if isinstance(value, dict):
        return _with_all_keys({_text(encode(key)): encode(item) for key, item in value.items()}, value)
    if dataclasses.is_dataclass(kind):
        return encode(_fields(value))
    if is_model(kind):
        return _models.encode(value)
    raise _unsupported(value)


def _with_all_keys(data: Dict[str, Any], original: Dict[Any, Any]) -> Dict[str, Any]:
    if len(data) < len(original):
        raise ValueError("two keys of a dict have the same JSON form")
    return data


def _unsupported(value: Any) -> ValueError:
    kind = type(value)
    if value.__class__ is not kind:  # such as Django's request.user
        return ValueError(f"{kind.__name__} is not a supported type; it is a proxy, so pass the "
                          f"{value.__class__.__name__} itself or its ID")
    for method, call in ("to_dicts", "()"), ("tolist", "()"), ("to_list", "()"), ("to_dict", '("records")'):
        if hasattr(kind, method) and hasattr(kind, "shape"):  # an array or a table of numpy, pandas or Polars
            return ValueError(f"{kind.__name__} is not a supported type; use its .{method}{call}, or save it to a file "
                              "and pass the path")
    return ValueError(f"{kind.__name__} is not a supported type; see dtss.register_type()")


def _dumps(data: Any) -> str:
    return json.dumps(data, default=encode)


def is_json_of(value: Any, data: Any) -> bool:
    """Whether decoding has converted no part of the data."""
    return is_plain(value) and bool(value == untyped(data))


def decode(data: Any, annotation: Any) -> Any:
    """Raise an exception if the data does not match the annotation. None matches all annotations."""
    if data is None or isinstance(data, (Reference, Error)):
        return data
    if isinstance(data, Returned) and data.value is None:
        return None
    if isinstance(data, Returned) and data.is_whole:
        return _decode_result(data, annotation)
    kind, arguments = split(annotation)
    if kind is Any:
        return untyped(data)
    if kind in UNIONS:
        return _decode_union(data, arguments)
    if kind is Literal:
        return _member(data, arguments, annotation)
    if not isinstance(kind, type):
        raise ValueError(f"{annotation} is not a supported annotation")
    if kind is Decimal and type(number := getattr(data, "value", data)) is Number:
        return Decimal(number.text)
    if isinstance(data, Returned):
        return _decode_returned(data, annotation, kind, arguments)
    return _decode_class(data, kind, arguments, Origin.ARGUMENT)


def _decode_result(whole: Returned, annotation: Any) -> Any:
    value = decode(Returned(whole.value, whole.origin), annotation)
    if whole.exact:
        _equality.check(whole.value, value, is_exact(annotation))
    elif whole.origin is Origin.INEXACT and is_json_of(value, whole.value):
        raise TypesMissing()
    return value


def _decode_returned(data: Returned, annotation: Any, kind: type, arguments: Tuple[Any, ...]) -> Any:
    if data.exact and is_record(type(data.value)) and is_record(kind):
        return _expect_instance(data.value, kind)
    if data.exact and isinstance(data.value, (set, frozenset)) and kind in (abc.Collection, abc.Iterable):
        return data.value
    # The worker that stored the result has checked that each record in it is restored by its own class.
    parts = data.value if data.lacks_types and is_record(kind) else _parts(_adapted(data, annotation, kind))
    try:
        return _decode_class(parts, kind, arguments, data.origin)
    except UnknownField as error:  # With these two origins, the cause is not a deploy.
        raise (ValueError(error) if data.origin in (Origin.EXACT, Origin.INEXACT) else error) from None


def _expect_instance(value: Any, kind: type) -> Any:
    if not isinstance(value, kind):
        raise ValueError(f"expected {kind.__name__}, not {type(value).__name__}")
    return value


def _adapted(data: Returned, annotation: Any, kind: type) -> Returned:
    """If another program has written a record, convert its JSON to the form that Python writes."""
    if data.origin in (Origin.ARGUMENT, Origin.RESULT) and is_record(kind):
        return Returned(_foreign.adapt(data.value, annotation, is_model(kind), kind.__name__), data.origin)
    return data


def _decode_class(data: Any, kind: type, arguments: Tuple[Any, ...], origin: Origin) -> Any:
    data = untyped(data) if type(data) in (Number, Unset) or kind is type(data) is str else data
    if kind in SCALARS:
        return float(data) if kind is float and data in _numbers.SPECIAL else _expect(data, *SCALARS[kind] or (kind,))
    if codec_of(kind) is PATH:
        return kind(PATH.decode(data))
    if codec := codec_of(kind):
        if not isinstance(value := codec.decode(json.loads(_dumps(data))), kind):
            raise ValueError(f"{kind.__name__} needs its own dtss.register_type()")
        return value
    if issubclass(kind, Enum):
        return kind(data) if issubclass(kind, Flag) else _member(data, kind, kind)
    if is_model(kind):
        return _models.decode(_zones.attached(encode(data)), kind, needs_unset=origin is Origin.INEXACT)
    if kind in LISTS or kind in SETS or (kind is tuple and (not arguments or arguments[-1] is ...)):
        items = [decode(item, arguments[0] if arguments else Any) for item in _expect(data, list, tuple)]
        return items if kind in LISTS else SETS.get(kind, tuple)(items)
    if kind in DICTS:
        keys, values = arguments or (Any, Any)
        return {_decode_key(key, keys): decode(item, values) for key, item in _expect(data, dict).items()}
    # Python 3.8 has the arguments ((),) for Tuple[()].
    return _decode_record(data, kind, () if arguments == ((),) else arguments)


def is_record(kind: type) -> bool:
    """Whether this is a dataclass, a model, an enum or a NamedTuple."""
    return dataclasses.is_dataclass(kind) or is_model(kind) or issubclass(kind, Enum) or hasattr(kind, "_fields")


def is_class(kind: Any) -> bool:
    """Whether this is a supported class that no JSON value can stand in for."""
    return isinstance(kind, type) and bool(is_record(kind) or codec_of(kind))


def needs_conversion(kind: Any) -> bool:
    """Like is_class(), but a string can stand in for a path."""
    return is_class(kind) and codec_of(kind) is not PATH


def is_json_type(kind: Any, arguments: Tuple[Any, ...]) -> bool:
    """Whether the outermost level of an annotation needs no conversion."""
    if kind in DICTS:
        return not arguments or split(arguments[0])[0] in (str, Any)
    return kind in (Any, Literal, *UNIONS, *SCALARS, *LISTS) or hasattr(kind, "__total__")


def is_supported(kind: Any) -> bool:
    """Whether decode() knows the outermost level of an annotation. Tuple[int, ...] and Tuple[()] have odd parts."""
    return kind in (tuple, ..., (), *SETS, *DICTS) or is_class(kind) or is_json_type(kind, ())


def _parts(whole: Returned) -> Any:
    """Return the outermost level of a result as JSON, so that each part is decoded by its own annotation."""
    value, origin = whole.value, whole.origin
    if codec_of(type(value)):
        return _zones.attached(encode(value))
    if dataclasses.is_dataclass(value):
        value = _fields(value)
    if isinstance(value, dict):
        return {Returned(key, origin): Returned(item, origin) for key, item in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return [Returned(item, origin) for item in value]
    return _zones.attached(encode(value))


def untyped(data: Any) -> Any:
    """Decode data that has no annotation."""
    if isinstance(data, Returned):
        if data.lacks_types and data.value is not None and type(data.value) is not bool:
            raise TypesMissing()
        return data.value if data.exact else untyped(data.value)
    if isinstance(data, tuple):
        raise ValueError("a tuple becomes a list")
    if type(data) is dict:
        return {_zones.plain_text(str(key)): untyped(item) for key, item in data.items()}
    if isinstance(data, list):
        return list(map(untyped, data))
    if type(data) is str:
        return _zones.plain_text(data)
    return float(data) if type(data) is Number else str(data) if type(data) is Unset else data


def _rank(member: Any) -> int:
    """Types of JSON come late, because they need no conversion. Floats and paths must not take the place of a str."""
    kind = split(member)[0]
    return 2 if kind is float or (isinstance(kind, type) and codec_of(kind) is PATH) else int(member in SCALARS)


def _decode_union(data: Any, members: Tuple[Any, ...]) -> Any:
    problems = []
    matches = []
    for member in sorted(members, key=_rank):
        try:
            matches.append(decode(data, member))
        except Exception as error:
            problems.append(error)
        if matches and not isinstance(data, Returned):  # The sender has checked that the first match is right.
            return matches[0]
    if matches:
        return _choose(data, matches)
    kind = next((type(problem) for problem in problems if isinstance(problem, UnknownField)), ValueError)
    raise kind("no member of the union matches: " + "; ".join(map(str, problems)))


def _choose(data: Returned, matches: List[Any]) -> Any:
    """Return the value that the data stands for, among those of a union's members. Never guess."""
    if len(matches) == 1:
        return matches[0]
    if data.lacks_types:  # No Decimal has the JSON form "007".
        text = _dumps(data)
        matches = [value for value in matches if _dumps(_zones.attached(encode(value))) == text] or matches
    else:
        original = untyped(data)
        if equal := [value for value in matches if not _equality.change_of(original, value)]:
            return next((value for value in equal if type(value) is type(original)), equal[0])
    if any(_equality.change_of(matches[0], value) for value in matches[1:]):
        raise ValueError(AMBIGUOUS)
    return matches[0]


def _member(data: Any, members: Any, annotation: Any) -> Any:
    for member in members:
        if json.dumps(encode(member)) == _dumps(data):
            return member
    may_be_new = any(isinstance(member, Enum) and type(encode(member)) is type(data) for member in members)
    raise (UnknownMember if may_be_new else ValueError)(f"{data!r} is not a value of {annotation}")


def _decode_key(key: Any, annotation: Any) -> Any:
    try:
        return decode(key, annotation)
    except UnknownMember:
        raise
    except Exception:
        text = key.value if isinstance(key, Returned) else key
        if split(annotation)[0] is Any:
            raise
        return decode(json.loads(text) if isinstance(text, str) else _text(encode(key)), annotation)


def _decode_record(data: Any, kind: Any, arguments: Tuple[Any, ...]) -> Any:
    """Decode a tuple of fixed length, a NamedTuple, a TypedDict or a dataclass."""
    hints = fields_of(kind, arguments)
    if issubclass(kind, tuple):
        arguments = tuple(hints.get(name, Any) for name in getattr(kind, "_fields", ())) or arguments
        if len(_expect(data, list, tuple)) != len(arguments):
            raise ValueError(f"expected {len(arguments)} items, not {len(data)}")
        return getattr(kind, "_make", tuple)([decode(item, hint) for item, hint in zip(data, arguments)])
    if not (dataclasses.is_dataclass(kind) or hasattr(kind, "__total__")):
        raise ValueError(f"{kind.__name__} is not a supported type; see dtss.register_type()")
    data = {str(encode(name)): item for name, item in _expect(data, dict).items()}
    for name in data.keys() - hints.keys() if extra_of(kind) not in TOLERANT else ():
        raise UnknownField(f"{kind.__name__} has no field {name}")
    if issubclass(kind, dict):
        return {name: decode(item, hints.get(name, Any)) for name, item in data.items()}
    values = {name: decode(item, hints[name]) for name, item in data.items() if name in hints}
    later = {field.name: values.pop(field.name) for field in dataclasses.fields(kind)
             if not field.init and field.name in values}
    record = kind(**values)
    for name, value in later.items():
        object.__setattr__(record, name, value)  # The class may be frozen.
    return record
