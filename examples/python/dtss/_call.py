# SPDX-License-Identifier: MIT
"""What a call is outside of Python: the name of its function, the names of its arguments, and their values as JSON."""
import hashlib
import inspect
import json
import os
import sys
from typing import Any, Callable, Dict, List, Optional, Tuple

from ._declared import DTSS_TAG_LEN_MAX
from ._native import Error

_encode = json.JSONEncoder(allow_nan=False, separators=(",", ":")).encode
_decode = json.JSONDecoder().decode


def name_of(function: Callable[..., Any]) -> str:
    """As workers import it: what runs as a program is __main__ to itself alone."""
    module = function.__module__
    if module in ("__main__", "__mp_main__"):  # The second is its name in a child that multiprocessing spawned.
        main = sys.modules[module]
        spec, path = getattr(main, "__spec__", None), getattr(main, "__file__", None)
        if spec is None and path is None:
            raise Error(f"{function.__qualname__}: the function is not in an importable module; "
                        "name the task with @q.task(name=...)")
        module = spec.name if spec is not None else _module_of(path or "")
    return f"{module}.{function.__qualname__}".replace(".<locals>", "")


def _module_of(path: str) -> str:
    folder, file = os.path.split(os.path.abspath(path))
    parts = [os.path.splitext(file)[0]]
    while os.path.exists(os.path.join(folder, "__init__.py")):
        folder, package = os.path.split(folder)
        parts.insert(0, package)
    return ".".join(parts[:-1] if parts[-1] == "__main__" else parts)


def to_json(value: Any, what: str) -> bytes:
    """The same value comes back, or it is refused: a tuple would be a list, and the key 1 would be "1"."""
    try:
        text = _encode(value)
        if _decode(text) == value:
            return text.encode()
        problem = "it would change when converted to JSON and back"
    except (TypeError, ValueError, RecursionError) as error:
        problem = str(error)
    raise Error(f"{what} is not a JSON value: {problem} ({type(value).__name__})")


def from_json(text: Optional[bytes]) -> Any:
    return None if text is None else json.loads(text)


class Shape:
    """
    The arguments that a function takes. A call has the first of them, up to the last that was given; so a worker whose
    function has learned a further one with a default still takes the older calls, and others wait for one that fits:

        def resize(path, width, sharp=True)   takes   resize(path,width) and resize(path,width,sharp)
    """

    def __init__(self, name: str, function: Callable[..., Any]) -> None:
        self.name = name
        self.signature = inspect.signature(function)
        self.parameters = list(self.signature.parameters.values())
        self._tags = [self._tag(count) for count in range(len(self.parameters) + 1)]
        self._required = max((i + 1 for i, p in enumerate(self.parameters)
                              if p.default is p.empty and "VAR" not in p.kind.name), default=0)
        # Most functions have ordinary parameters alone, and their calls need none of inspect's slow binding.
        self._ordinary = all(p.kind is p.POSITIONAL_OR_KEYWORD for p in self.parameters)

    def _tag(self, count: int) -> str:
        tag = f"{self.name}({','.join(str(p).split(':')[0].split('=')[0].strip() for p in self.parameters[:count])})"
        if len(tag.encode()) <= DTSS_TAG_LEN_MAX:
            return tag
        digest = hashlib.sha256(tag.encode()).hexdigest()[:10]
        return tag.encode()[:DTSS_TAG_LEN_MAX - 11].decode(errors="ignore") + "~" + digest

    def tags(self) -> List[str]:
        """Of all calls that it takes."""
        return self._tags[self._required:]

    def _bind(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Dict[str, Any]:
        if self._ordinary and not named and self._required <= len(arguments) <= len(self.parameters):
            return dict(zip(self.signature.parameters, arguments))
        bound = self.signature.bind(*arguments, **named)
        count = max((i + 1 for i, p in enumerate(self.parameters) if p.name in bound.arguments), default=0)
        if len(bound.arguments) < count:
            bound.apply_defaults()
        given = bound.arguments
        return {p.name: list(given[p.name]) if p.kind is p.VAR_POSITIONAL else given[p.name]
                for p in self.parameters[:count]}

    def pack(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Tuple[str, bytes]:
        """The tag and the payload of a call. TypeError: as Python would say if it was made here."""
        values = self._bind(arguments, named)
        try:
            return self._tags[len(values)], to_json(values, self.name)
        except Error:
            for argument, value in values.items():
                to_json(value, f"{self.name}: argument {argument}")
            raise

    def unpack(self, payload: bytes) -> Tuple[Tuple[Any, ...], Dict[str, Any]]:
        values = _decode(payload.decode())
        if self._ordinary and list(values) == list(self.signature.parameters):
            return tuple(values.values()), {}
        bound = inspect.BoundArguments(self.signature, values)
        return bound.args, bound.kwargs

    def pack_result(self, value: Any) -> Optional[bytes]:
        return None if value is None else to_json(value, f"the result of {self.name}")


class RawShape(Shape):
    """A function from bytes to bytes, as C, C++ and Go know tasks. Its calls require no tag, so these can run them."""

    def __init__(self, name: str, function: Callable[..., Any]) -> None:
        super().__init__(name, function)
        if len(self.parameters) != 1 or not self._ordinary:
            raise Error(f"{name}: a raw task must have exactly one parameter, the payload")

    def tags(self) -> List[str]:
        return []

    def pack(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Tuple[str, bytes]:
        return "", self._bytes(next(iter(self._bind(arguments, named).values()), self.parameters[0].default), "payload")

    def unpack(self, payload: bytes) -> Tuple[Tuple[Any, ...], Dict[str, Any]]:
        return (payload,), {}

    def pack_result(self, value: Any) -> Optional[bytes]:
        return None if value is None else self._bytes(value, "result")

    def _bytes(self, value: Any, what: str) -> bytes:
        if not isinstance(value, bytes):
            raise Error(f"the {what} of {self.name} is {type(value).__name__}, but a raw task requires bytes")
        return value
