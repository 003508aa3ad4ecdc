# SPDX-License-Identifier: MIT
"""Reads type annotations in the same way on every version of Python."""
from __future__ import annotations

import dataclasses
import functools
import inspect
import sys
import types
import typing
from collections import abc
from contextlib import suppress
from typing import Any, Callable, Dict, List, Literal, Tuple, TypeVar, Union

from ._numbers import builtin_for

UNIONS = (Union, getattr(types, "UnionType", Union))
LISTS = (list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable)
SETS: Dict[Any, type] = {set: set, frozenset: frozenset, abc.Set: set, abc.MutableSet: set}
DICTS = (dict, abc.Mapping, abc.MutableMapping)
QUALIFIERS = ("Final", "Required", "NotRequired", "ReadOnly")
PARTS_MAX = 1000  # A recursive generic alias can have infinitely many.


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """Like inspect.signature(), but the annotations may use names that are not defined yet."""
    if sys.version_info >= (3, 14):
        from annotationlib import Format
        return inspect.signature(function, annotation_format=Format.FORWARDREF)
    return inspect.signature(function)


def annotation_of(function: Callable[..., Any], annotation: Any) -> Any:
    """Evaluate one annotation of a function. Its other annotations may use names that only a type checker imports."""
    while isinstance(function, functools.partial) or hasattr(function, "__wrapped__"):
        function = getattr(function, "__wrapped__", None) or getattr(function, "func")
    holder: Any = types.SimpleNamespace(__annotations__={"value": annotation})
    return typing.get_type_hints(holder, getattr(function, "__globals__", {}))["value"]


def is_model(kind: Any) -> bool:
    modules = sys.modules.get("pydantic.main"), sys.modules.get("pydantic.v1.main")
    return any(module and module.BaseModel in getattr(kind, "__mro__", ()) for module in modules)


def _form(annotation: Any) -> Any:
    """Return the name of a special form such as Self, which may come from typing or from typing_extensions."""
    return None if isinstance(annotation, type) else getattr(annotation, "_name", None)


def _substitute(annotation: Any, values: Dict[Any, Any]) -> Any:
    if isinstance(annotation, TypeVar) or _form(annotation) == "Self":
        return values.get(_form(annotation) or annotation, annotation)
    old = getattr(annotation, "__args__", ())
    new = tuple(_substitute(argument, values) for argument in old)
    if new == old:
        return annotation
    origin: Any = Union if typing.get_origin(annotation) in UNIONS else typing.get_origin(annotation)
    return annotation.copy_with(new) if hasattr(annotation, "copy_with") else origin[new]


def split(annotation: Any) -> Tuple[Any, Tuple[Any, ...]]:
    """Return the class or special form behind any aliases and qualifiers, and its arguments."""
    if hasattr(annotation, "__metadata__"):  # Annotated
        return split(annotation.__origin__)
    kind, arguments = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
    if _form(kind) in QUALIFIERS:
        return split(arguments[0] if arguments else Any)
    if hasattr(kind, "__supertype__"):  # NewType
        return split(kind.__supertype__)
    if type(kind).__name__ == "TypeAliasType":
        return split(_substitute(kind.__value__, dict(zip(kind.__type_params__, arguments))))
    if kind is object or isinstance(kind, TypeVar):
        return Any, ()
    return type(None) if kind is None else str if _form(kind) == "LiteralString" else builtin_for(kind), arguments


@functools.lru_cache(maxsize=1000)
def _hints(kind: type) -> Dict[str, Any]:
    return {name: _substitute(hint, {"Self": kind}) for name, hint in typing.get_type_hints(kind).items()}


def fields_of(kind: Any, arguments: Tuple[Any, ...]) -> Dict[str, Any]:
    """Return the annotations of a class, with the arguments in place of its type variables."""
    values = dict(zip(getattr(kind, "__parameters__", ()), arguments))
    return {name: _substitute(hint, values) for name, hint in _hints(kind).items()} if values else _hints(kind)


def parts_of(annotation: Any) -> List[Tuple[Any, Tuple[Any, ...]]]:
    """Return split() of the annotation and of all annotations in it, including those of fields."""
    parts = [split(annotation)]
    for kind, arguments in parts:
        inner = list(map(type, arguments) if kind is Literal else arguments)
        if is_model(kind):
            fields = kind.model_fields if hasattr(kind, "model_fields") else kind.__fields__
            inner += [getattr(field, "outer_type_", None) or field.annotation for field in fields.values()]
        elif dataclasses.is_dataclass(kind) or hasattr(kind, "__total__") or hasattr(kind, "_fields"):
            with suppress(NameError, TypeError):  # Decoding reports this.
                inner += fields_of(kind, arguments).values()
        parts += [part for part in map(split, inner) if part not in parts and len(parts) < PARTS_MAX]
    return parts


def is_exact(annotation: Any) -> bool:
    """Whether the annotation leaves no type open, as Any, a bare dict and a NamedTuple without annotations do."""
    try:
        return _is_exact(annotation)
    except TypeError:  # The metadata of Annotated need not be hashable.
        return _is_exact.__wrapped__(annotation)


@functools.lru_cache(maxsize=1000)
def _is_exact(annotation: Any) -> bool:
    for kind, arguments in parts_of(annotation):
        is_container = kind in (*LISTS, *SETS, *DICTS, tuple)
        has_bare_fields = hasattr(kind, "_fields") and not getattr(kind, "__annotations__", None)
        if kind is Any or (is_container and not arguments) or has_bare_fields or extra_of(kind) == "allow":
            return False
    return True


def extra_of(kind: Any) -> str:
    """Return the `extra` that a model, dataclass or TypedDict sets explicitly, in Pydantic's way, or else ""."""
    if not is_model(kind):
        config = getattr(kind, "__pydantic_config__", None)
    elif hasattr(kind, "model_config"):
        config = kind.model_config
    elif kind.__config__.extra != "ignore":
        return str(kind.__config__.extra.value)
    else:  # In Pydantic 1, only a class Config tells an explicit "ignore" from the default.
        config = {"extra": getattr(kind.Config, "extra", "")} if kind.Config.__name__ != "BaseConfig" else {}
    return (config.get("extra") or "") if isinstance(config, dict) else ""
