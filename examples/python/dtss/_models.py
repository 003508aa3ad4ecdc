# SPDX-License-Identifier: MIT
"""Converts models of Pydantic 1 and 2. Pydantic is never imported here: a program that has a model has imported it."""
from __future__ import annotations

import dataclasses
import json
import re
import sys
from collections import deque
from contextlib import suppress
from datetime import datetime
from decimal import Decimal
from typing import Any, Dict, Iterator, List, Optional, Set, Tuple

from . import _zones
from ._annotations import extra_of, is_model, parts_of
from ._exceptions import Error
from ._json import Unset
from ._numbers import is_special, spell

TOLERANT = ("ignore", "allow")  # the values of `extra` with which a class accepts unknown fields


class UnknownField(Error):
    """The data comes from another version of a class."""


class UnknownMember(UnknownField):
    """The data comes from another version of an enum."""


def _is_v2(kind: type) -> bool:
    return hasattr(kind, "model_dump_json")


def _set_fields(model: Any) -> Set[str]:
    names: Set[str] = model.model_fields_set if _is_v2(type(model)) else model.__fields_set__
    return names


def names_of(kind: Any) -> Dict[str, str]:
    """Map each JSON key that may stand for a field to the field's name."""
    if is_model(kind):
        fields = kind.model_fields if _is_v2(kind) else kind.__fields__
    else:
        fields = getattr(kind, "__pydantic_fields__", kind.__dataclass_fields__)
    names = {name: name for name in fields}
    for name, field in fields.items():
        read = getattr(field, "validation_alias", None)
        written = getattr(field, "serialization_alias", None)
        for alias in (getattr(field, "alias", None), written, *getattr(read, "choices", [read])):
            if alias:
                names[getattr(alias, "path", [alias])[0]] = name
    return names


def has_root(kind: type) -> bool:
    return bool(getattr(kind, "__pydantic_root_model__", False) or getattr(kind, "__custom_root_type__", False))


class Opaque:
    """Wraps a value that may be unhashable, contain itself or reject comparisons."""

    def __init__(self, value: Any) -> None:
        self.value = value

    def __eq__(self, other: Any) -> bool:
        with suppress(Exception):
            return type(other) is Opaque and bool(self.value is other.value or self.value == other.value)
        return False

    def __hash__(self) -> int:
        return 0


def fields(model: Any) -> Dict[str, Any]:
    """Return the values of the declared fields. The model's JSON would not show that a secret was masked."""
    return {name: vars(model).get(name) for name in names_of(type(model)).values()}


def extra_fields(model: Any) -> Dict[str, Any]:
    """Return the values of the fields that extra="allow" has kept."""
    if _is_v2(type(model)):
        return model.model_extra or {}
    return {name: vars(model).get(name) for name in _set_fields(model).difference(model.__fields__)}


def origin_of(kind: type) -> type:
    """Return the generic model behind a class such as Page[Order]. Return any other class as it is."""
    return getattr(kind, "__pydantic_generic_metadata__", {}).get("origin") or kind


def _root_name(kind: type) -> str:
    return "root" if _is_v2(kind) else "__root__"


def _validate(kind: Any, data: Any) -> Any:
    return (kind.model_validate_json if _is_v2(kind) else kind.parse_raw)(json.dumps(data))


def pairs(value: Any, data: Any, parsed: bool = False) -> Iterator[Tuple[Any, Any]]:
    """Yield each part of a value with its JSON, innermost first. `parsed` means that the value was made from that."""
    kind = type(value)
    inner: List[Tuple[Any, Any]] = []
    if has_root(kind):
        inner = [(getattr(value, _root_name(kind)), data)]
    elif isinstance(data, dict) and isinstance(value, dict):
        inner = [(item, data.get(key, part)) for (key, item), part in zip(value.items(), data.values())]
    elif _has_fields(value, data):
        inner = [(getattr(value, name, None), data[key]) for key, name in names_of(kind).items() if key in data]
    elif isinstance(data, list) and isinstance(value, (set, frozenset)) and parsed:  # The order is lost.
        items = {item: item for item in value}
        for member in filter(is_model, set(map(type, value))):
            for part in data:
                with suppress(ValueError, KeyError):
                    inner.append((items[_validate(member, part)], part))
    elif isinstance(data, (list, tuple)) and isinstance(value, (list, tuple, deque, set, frozenset)):
        inner = list(zip(value, data))
    for item, part in inner:
        yield from pairs(item, part, parsed)
    yield value, data


def _has_fields(value: Any, data: Any) -> bool:
    kind = type(value)
    return isinstance(data, dict) and (is_model(kind) or dataclasses.is_dataclass(kind)) and not has_root(kind)


def _writes_decimals_as_floats(kind: Any) -> bool:
    """Whether this is a model of Pydantic 1 that has no encoder of its own for a Decimal."""
    return is_model(kind) and not _is_v2(kind) and Decimal not in kind.__config__.json_encoders


def _dump(model: Any) -> str:
    def keep_digits(value: Any) -> Any:
        return str(value) if isinstance(value, Decimal) else model.__json_encoder__(value)

    if _is_v2(type(model)):
        return str(model.model_dump_json(by_alias=True, round_trip=True))
    if _writes_decimals_as_floats(type(model)):
        return str(model.json(by_alias=True, encoder=keep_digits))
    return str(model.json(by_alias=True))


def _places(value: Any, data: Any) -> List[Tuple[Any, Any]]:
    """Return each member of a value, after the key or index of its JSON."""
    if _has_fields(value, data):
        return [(key, getattr(value, name, None)) for key, name in names_of(type(value)).items() if key in data]
    if isinstance(data, dict) and isinstance(value, dict):
        return list(zip(data, value.values()))
    if isinstance(data, list) and isinstance(value, (list, tuple)):
        return list(zip(range(len(data)), value))
    return []


def may_have_numeric_decimals(kinds: List[Any]) -> bool:
    """Whether with_numeric_decimals() can change a value whose annotation consists of these types."""
    has_decimal = any(isinstance(kind, type) and issubclass(kind, Decimal) for kind in kinds)
    return has_decimal and any(map(_writes_decimals_as_floats, kinds))


def with_numeric_decimals(value: Any, data: Any, is_in_model: bool = False) -> Any:
    """data 0.9: unique keys have each Decimal of a Pydantic 1 model as a number, if that number is equal to it."""
    if is_model(type(value)) and not is_in_model and not _writes_decimals_as_floats(type(value)):
        return data
    is_in_model = is_in_model or is_model(type(value))
    if has_root(type(value)):
        return with_numeric_decimals(getattr(value, _root_name(type(value))), data, is_in_model)
    if is_in_model and isinstance(value, Decimal) and value.is_finite():
        number = int(value) if 0 <= int(value.as_tuple().exponent) <= sys.float_info.max_10_exp else float(value)
        return number if Decimal(repr(number)) == value else data
    if is_in_model and isinstance(value, (set, frozenset)) and all(isinstance(item, Decimal) for item in value):
        return sorted((with_numeric_decimals(item, str(item), True) for item in value), key=json.dumps)
    for place, item in _places(value, data):
        data[place] = with_numeric_decimals(item, data[place], is_in_model)
    return data


def _with_marked_zones(value: Any, data: Any) -> Any:
    """Pydantic writes only the offset of a datetime, so add the name of its zone to the JSON."""
    if has_root(type(value)):
        return _with_marked_zones(getattr(value, _root_name(type(value))), data)
    if isinstance(value, datetime):
        return _zones.marked(data, value)
    for place, item in _places(value, data):
        data[place] = _with_marked_zones(item, data[place])
    if isinstance(value, dict) and isinstance(data, dict) and len(value) == len(data):
        return {_with_marked_zones(key, text): data[text] for key, text in zip(value, data)}
    return data


def _with_zones(value: Any, data: Any) -> Any:
    """Put the zones of the JSON back into a value that Pydantic has parsed without them."""
    kind = type(value)
    if has_root(kind):
        object.__setattr__(value, _root_name(kind), _with_zones(getattr(value, _root_name(kind)), data))
    elif isinstance(data, str) and (found := _zones.WITH_ZONE.fullmatch(data)):
        if isinstance(value, datetime) and value.tzinfo:
            return _zones.in_zone(value, found[2])
        return _zones.plain_text(data) if value in (data, found[1]) else value
    elif _has_fields(value, data):
        for key, item in _places(value, data):
            object.__setattr__(value, names_of(kind)[key], _with_zones(item, data[key]))
    elif isinstance(value, dict) and isinstance(data, dict) and len(value) <= len(data):
        items = [(_with_zones(key, text), _with_zones(item, data.get(key, data[text])))
                 for (key, item), text in zip(value.items(), data)]
        value.clear()  # The dict would keep an equal key that lacks the zone.
        value.update(items)
    elif isinstance(value, (list, tuple)) and isinstance(data, list) and len(value) == len(data):
        return getattr(kind, "_make", kind)(map(_with_zones, value, data))
    return value


def _spelled(model: Any, text: str) -> Any:
    """Parse a model's JSON. Pydantic writes null or invalid JSON for NaN, so use a string if the model reads that."""
    whole = json.loads(text)
    if not any(is_special(value) for value, _ in pairs(model, whole)):
        return whole
    for value, data in pairs(model, whole):
        for place, item in _places(value, data):
            data[place] = spell(item) if is_special(item) else data[place]
    with suppress(ValueError):
        if _dump(_validate(type(model), whole)) == text:
            return whole
    return json.loads(text)


def encode(model: Any) -> Any:
    """Unset fields are included, because other languages lack the defaults and a factory would make other values."""
    whole = _with_marked_zones(model, _spelled(model, _dump(model)))
    for value, data in pairs(model, whole):
        if isinstance(value, (set, frozenset)) and isinstance(data, list):
            data.sort(key=json.dumps)
        elif _has_fields(value, data) and is_model(type(value)):
            names = names_of(type(value))
            for key in list(data):
                data[Unset(key) if key in names and names[key] not in _set_fields(value) else key] = data.pop(key)
    return whole


def sets_a_default(whole: Any, data: Any) -> bool:
    """Whether a model in this value has a field that was set to its default, which the JSON alone does not show."""
    for model in (value for value, _ in pairs(whole, data) if is_model(type(value))):
        for name, field in (type(model).model_fields if _is_v2(type(model)) else model.__fields__).items():
            if name in _set_fields(model) and not getattr(field, "required", False):
                defaults: Any = ([], {}, set()) if field.default_factory else (field.default,)
                if Opaque(getattr(model, name)) in map(Opaque, defaults):
                    return True
    return False


def _rewrites_input(kind: Any) -> bool:
    validators = kind.__pydantic_decorators__.model_validators.values() if _is_v2(kind) else ()
    return any(each.info.mode != "after" for each in validators) or bool(getattr(kind, "__pre_root_validators__", ()))


def hints(kind: Any) -> Dict[str, Any]:
    """Return the annotation for each JSON key, unless the model has its own way to parse that field."""
    if _rewrites_input(kind):
        return {}
    if _is_v2(kind):
        parsed = {name for each in kind.__pydantic_decorators__.field_validators.values() if each.info.mode != "after"
                  for name in each.info.fields}
        own = "EncodedBytes|(Before|Plain|Wrap)Validator"
        own += "" if kind.model_config.get("val_json_bytes", "utf8") == "utf8" else r"|\bbytes\b"
        found = {name: field.annotation for name, field in kind.model_fields.items()
                 if not (parsed & {name, "*"} or re.search(own, repr((field.annotation, field.metadata))))}
    else:
        found = {name: Optional[field.outer_type_] if field.allow_none else field.outer_type_
                 for name, field in kind.__fields__.items() if not field.pre_validators}
    return {key: found[name] for key, name in names_of(kind).items() if name in found}


def _is_other_version(problem: Dict[str, Any], kind: Any, data: Any) -> bool:
    """Whether a validation error is about an unknown key, or about a missing field beside one."""
    if problem["type"] not in ("missing", "value_error.missing"):
        return problem["type"] in ("extra_forbidden", "value_error.extra")
    for step in problem["loc"][:-1]:
        with suppress(LookupError, TypeError):  # A step may name a member of a union.
            data = data[step]
    known = [names_of(part).keys() for part, _ in parts_of(kind) if is_model(part)]
    return isinstance(data, dict) and any(problem["loc"][-1] in keys and data.keys() - keys for keys in known)


def _parse(kind: Any, whole: Any) -> Any:
    """Pydantic rejects the name of a zone in a datetime, but a field of another type may need it."""
    stripped = _zones.stripped(whole)
    if stripped == whole:
        return _validate(kind, whole)
    try:
        model = _validate(kind, whole)
    except ValueError:
        model = _validate(kind, stripped)
    return _with_zones(model, whole)


def _check_fields(value: Any, data: Dict[str, Any], needs_unset: bool) -> None:
    """Raise UnknownField if Pydantic has dropped a key that matters. Then mark the unset fields as such."""
    kind, names = type(value), names_of(type(value))
    used = _set_fields(value) if is_model(kind) else {names[key] for key in data if key in names}
    is_complete = used >= set(names.values())
    is_migrated = _rewrites_input(kind) and (is_complete or len(used) >= len(data))
    for key in () if is_migrated or extra_of(kind) in TOLERANT else data:
        # An unset field may have been renamed, with another default. If it is known, only its alias is not read.
        is_harmless = type(key) is Unset and (key in names or (is_complete and not needs_unset))
        if names.get(key, key) not in used and not is_harmless:
            raise UnknownField(f"{kind.__name__} has no field {key}")
    used -= {names.get(key) for key in data if type(key) is Unset}


def _check_keys(value: Dict[Any, Any], data: Dict[str, Any], model: Any) -> None:
    """Raise UnknownField if a TypedDict inside the model has dropped a key."""
    for part, _ in parts_of(model) if extra_of(model) not in TOLERANT else ():
        is_closed = hasattr(part, "__total__") and extra_of(part) not in TOLERANT
        if is_closed and value.keys() <= part.__annotations__.keys():
            for key in data.keys() - part.__annotations__.keys():
                raise UnknownField(f"{part.__name__} has no field {key}")


def decode(whole: Any, kind: Any, needs_unset: bool = False) -> Any:
    """
    Return the model. Raise UnknownField if the data sets a field that it lacks, unless its class says to ignore such
    fields. `needs_unset`: the data may be that of a subclass, so an unset field counts too.
    """
    try:
        model = _parse(kind, whole)
    except ValueError as error:
        problems: List[Dict[str, Any]] = getattr(error, "errors", list)()
        if any(_is_other_version(each, kind, whole) for each in problems):
            raise UnknownField(str(error)) from None
        if any(each["type"] in ("enum", "type_error.enum") for each in problems):
            raise UnknownMember(str(error)) from None
        raise
    for value, data in pairs(model, whole, parsed=True):
        if _has_fields(value, data):
            _check_fields(value, data, needs_unset)
        elif isinstance(value, dict) and isinstance(data, dict) and len(value) < len(data):
            _check_keys(value, data, kind)
    return model
