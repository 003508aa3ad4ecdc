# SPDX-License-Identifier: MIT
"""What a call is outside of Python: the name of its function, the names of its arguments, and their values as JSON."""
import functools
import hashlib
import inspect
import json
import logging
import os
import sys
from contextlib import suppress
from typing import Any, Callable, Dict, Iterable, List, Optional, Set, Tuple

from . import _convert, _equality, _json, _loss, _models, _numbers, _order, _packed, _zones
from ._annotations import annotation_of, is_exact, is_model, parts_of, signature_of
from ._convert import Origin, Returned
from ._declared import DTSS_RESULT_LEN_MAX, DTSS_SPEC_SMALL_MAX, DTSS_TAG_LEN_MAX
from ._escape import escaped
from ._exceptions import Error, Unstorable
from ._models import UnknownField, UnknownMember
from ._packed import Form, form_of
from ._records import tag_prefix

_encode = json.JSONEncoder(allow_nan=False, separators=(",", ":")).encode
_decoder = json.JSONDecoder()
INJECTED = ("if a decorator supplies an argument, make it the last parameter, give it a default such as session=None, "
            "and let the decorator pass it by keyword")
HOW_TO_IGNORE = 'to ignore unknown fields, set extra="ignore" on the type (see "Deploying new code" in dtss_python(7))'
STARS: Dict[Any, str] = {inspect.Parameter.VAR_POSITIONAL: "*", inspect.Parameter.VAR_KEYWORD: "**"}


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


def is_interactive(function: Any) -> bool:
    """Whether the function was defined at the top level of a REPL or a notebook, where it may be defined again."""
    return (hasattr(sys, "ps1") and getattr(function, "__module__", "") == "__main__" and inspect.isfunction(function)
            and "<" not in function.__qualname__)


def _module_of(path: str) -> str:
    folder, file = os.path.split(os.path.abspath(path))
    parts = [os.path.splitext(file)[0]]
    while os.path.exists(os.path.join(folder, "__init__.py")):
        folder, package = os.path.split(folder)
        parts.insert(0, package)
    return ".".join(parts[:-1] if parts[-1] == "__main__" else parts)


def _decode(text: str) -> Any:
    """decode() spends more time on looking for white space around a short value than on the value."""
    value, end = _decoder.raw_decode(text) if text[:1].strip() else (None, -1)
    return value if end == len(text) else _decoder.decode(text)


def _is_simple(value: Any) -> bool:
    """Whether JSON is known to restore the value, without a trial."""
    return value.isascii() if type(value) is str else type(value) is int and value.bit_length() < 64


def _compact(value: Any, text: str) -> bytes:
    """A long text is stored as UTF-8. A shorter one keeps its escapes, because keys compare stored payloads."""
    if len(text) > DTSS_SPEC_SMALL_MAX:
        with suppress(UnicodeEncodeError):  # A lone surrogate needs its escape.
            return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode()
    return text.encode()


def to_json(value: Any, what: str) -> bytes:
    """The same value comes back, or it is refused: a tuple would be a list, and the key 1 would be "1"."""
    try:
        if type(value) is int:
            return b"%d" % value
        text = _encode(value)
        if _decode(text) == value:
            return _compact(value, text)
        problem = _change(value) + "it would change when converted to JSON and back"
    except (TypeError, ValueError, RecursionError) as error:
        problem = str(error)
    raise Error(f"{what} is not a JSON value: {problem} ({type(value).__name__})")


def _change(value: Any) -> str:
    """Name the first part of the value that JSON would change, as the start of a sentence."""
    if isinstance(value, tuple):
        return "a tuple becomes a list, so "
    if isinstance(value, dict):
        for key in value:
            if not isinstance(key, str):
                return f"the key {key!r} becomes a string, so "
        value = list(value.values())
    return next(filter(None, map(_change, value)), "") if isinstance(value, list) else ""


def to_result(value: Any, what: str, limit: int, raw: bool = False) -> bytes:
    try:
        text = _raw(value, what) if raw else to_json(value, what)
    except Error as error:
        raise Unstorable(str(error)) from None
    if len(text) > limit:
        raise Unstorable(f"{what} is {len(text)} bytes; the limit is {limit}")
    return text


def _raw(value: Any, what: str) -> bytes:
    if not isinstance(value, bytes):
        raise Error(f"{what} is {type(value).__name__}, but a raw task requires bytes")
    return value


def is_json(value: Any) -> bool:
    try:
        to_json(value, "")
    except Error:
        return False
    return True


def unchecked(result: bytes) -> Returned:
    """Prepare a result for another annotation than the one that its worker has checked."""
    origin = {Form.PLAIN: Origin.RESULT, Form.CONVERTED: Origin.CONVERTED, Form.INEXACT: Origin.INEXACT}
    return Returned(_packed.loads(result), origin[form_of(result)], is_whole=True)


def _describe(name: str) -> str:
    return "the result" if name == "return" else f"argument {name}"


def from_json(text: Optional[bytes]) -> Any:
    return None if text is None else json.loads(_zones.plain_json(text))


def from_own_json(text: bytes) -> Any:
    """A faster from_json() for UTF-8 that starts with its JSON, and has only white space after it."""
    return _decoder.raw_decode(_zones.plain_json(text).decode())[0]


class Shape:
    """
    Converts between the calls of a function and jobs. A job's payload maps parameter names to values, up to the last
    parameter that was passed. Its tag lists these names, so that only a worker whose function accepts them gets it:

        def resize(path, width, sharp=True)   usually gets   resize(path,width) and resize(path,width,sharp)
    """

    def __init__(self, name: str, function: Callable[..., Any]) -> None:
        self.name, self._function = name, function
        self._annotations: Dict[str, Any] = {}
        self._kinds_by_name: Dict[str, List[Any]] = {}
        self._warned: Set[Tuple[str, str]] = set()
        self._seen: Set[Tuple[str, type]] = set()
        self.signature = signature_of(function)
        self.parameters = list(self.signature.parameters.values())
        self.names = list(self.signature.parameters)
        self._stars = {p.name: STARS.get(p.kind, "") for p in self.parameters}
        self._tags = [self._tag(self.names[:count]) for count in range(len(self.parameters) + 1)]
        self._required = max((i + 1 for i, p in enumerate(self.parameters)
                              if p.default is p.empty and p.kind not in STARS), default=0)
        # Most functions have ordinary parameters alone, and their calls need none of inspect's slow binding.
        self._ordinary = all(p.kind is p.POSITIONAL_OR_KEYWORD for p in self.parameters)

    def _tag(self, names: Iterable[str]) -> str:
        tag = f"{self.name}({','.join(self._stars[name] + name for name in names)})"
        if len(tag.encode()) <= DTSS_TAG_LEN_MAX:
            return tag
        digest = hashlib.sha256(tag.encode()).hexdigest()[:10]
        return tag_prefix(tag) + "~" + digest

    def tags(self) -> List[str]:
        """Return the tags of the calls that this version of the function submits, apart from unusual ones."""
        return self._tags[self._required:]

    def takes_positional(self, count: int) -> bool:
        """Whether a call with this many positional arguments is valid, and passes one to each first parameter."""
        return self._ordinary and self._required <= count <= len(self.names)

    def by_name(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Optional[Dict[str, Any]]:
        """Return the arguments of a valid call of the first parameters in their order, or None for any other call."""
        count = len(arguments) + len(named)
        if not self.takes_positional(count) or list(named) != self.names[len(arguments):count]:
            return None
        return dict(zip(self.names, arguments), **named)

    def _bound(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> inspect.BoundArguments:
        try:
            return self.signature.bind(*arguments, **named)
        except TypeError as error:
            if not hasattr(self._function, "__wrapped__"):
                raise
            raise TypeError(f"{self.name}: {error}; {INJECTED}") from None

    def _bind(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Dict[str, Any]:
        """Skipped parameters get their defaults, unless JSON cannot represent the default."""
        if self._ordinary and not named and self._required <= len(arguments) <= len(self.parameters):
            return dict(zip(self.names, arguments))
        bound = self._bound(arguments, named)
        given = set(bound.arguments)
        count = max((i + 1 for i, name in enumerate(self.names) if name in given), default=0)
        if len(given) < count:
            bound.apply_defaults()
        return {p.name: list(bound.arguments[p.name]) if p.kind is p.VAR_POSITIONAL else bound.arguments[p.name]
                for p in self.parameters[:count] if p.name in given or p.kind in STARS
                or (is_json(p.default) and (p.name in self.typed or _json.is_plain(p.default)))}

    def is_annotated(self, name: str) -> bool:
        return name in self._stars and self.signature.parameters[name].annotation is not self.signature.empty

    def _parts(self, name: str) -> List[Tuple[Any, Tuple[Any, ...]]]:
        try:
            return parts_of(self._annotation(name))
        except Exception:  # The annotation may use names that only a type checker imports.
            return [(None, ())]

    def is_usable(self, name: str) -> bool:
        """Whether decoding can apply the annotation. A protocol, or a name for type checkers alone, says nothing."""
        return self.names_a_class(name) or all(map(_convert.is_supported, self._kinds(name)))

    def says_nothing(self, name: str) -> bool:
        """Whether the parameter is missing, has no annotation, or accepts any type."""
        return name not in self.names or self._kinds(name) == [Any] or not self.is_annotated(name)

    def class_of(self, name: str) -> Optional[type]:
        """Return the outermost class of an annotation if it is a concrete one that decoding supports."""
        kind = self._kinds(name)[0]
        is_concrete = kind in (str, int, float, list, dict) or _convert.is_class(kind)
        return kind if is_concrete else None

    def has_tuples(self, name: str) -> bool:
        """Whether the annotation has a tuple or a NamedTuple in it."""
        return any(isinstance(kind, type) and issubclass(kind, tuple) for kind, _ in self.typed.get(name, ()))

    def _kinds(self, name: str) -> List[Any]:
        if name not in self._kinds_by_name:
            self._kinds_by_name[name] = [kind for kind, _ in self._parts(name)]
        return self._kinds_by_name[name]

    def may_spell_floats(self, name: str, text: bytes) -> bool:
        """Whether the JSON has a string such as "NaN", and this annotation has a float to restore it."""
        return bool(_numbers.SPECIAL_TEXT.search(text)) and float in self._kinds(name)

    def names_a_class(self, name: str, test: Callable[[Any], bool] = _convert.is_class) -> bool:
        return any(test(kind) for kind, _ in self.typed.get(name, ()))

    @functools.cached_property
    def typed(self) -> Dict[str, List[Tuple[Any, Tuple[Any, ...]]]]:
        """The parts of each annotation that asks for more than JSON, by parameter name or "return"."""
        every = {name: self._parts(name) for name in (*self.names, "return")}
        return {name: parts for name, parts in every.items() if not all(_convert.is_json_type(*part) for part in parts)}

    @functools.cached_property
    def with_typed_dicts(self) -> List[str]:
        """The parameters whose annotation has a TypedDict, which knows its fields even if it needs no conversion."""
        return [name for name in self.names if any(hasattr(kind, "__total__") for kind in self._kinds(name))]

    def _given(self, name: str) -> Any:
        return self.signature.return_annotation if name == "return" else self.signature.parameters[name].annotation

    def _annotation(self, name: str) -> Any:
        """Return the type of a parameter's value or, for "return", of the result."""
        if name not in self._annotations:
            given = self._given(name)
            kind = Any if given is self.signature.empty else annotation_of(self._function, given)
            of: Any = {"*": lambda item: List[item], "**": lambda item: Dict[str, item]}  # type: ignore[valid-type]
            self._annotations[name] = of[self._stars[name]](kind) if self._stars.get(name) else kind
        return self._annotations[name]

    def pack(self, arguments: Tuple[Any, ...], named: Dict[str, Any],
             converted: Optional[Dict[str, str]] = None,
             zones: Optional[Dict[str, _zones.Runs]] = None) -> Tuple[str, bytes]:
        """
        Return the tag and the payload of a call. Raise TypeError if Python would reject the call.

        `converted` gets "encoded" for each argument that JSON lacks, "restored" for one that equals its JSON, and ""
        for a JSON value that a worker must not convert. Without `converted`, raise Error if the call has any of these.
        `zones` gets the time zones of each argument that has any.
        """
        values = self._bind(arguments, named)
        complete = not values or self.names[len(values) - 1] == next(reversed(values))
        tag = self._tags[len(values)] if complete else self._tag(values)
        if converted is None:
            if not self.typed and all(map(_is_simple, values.values())):
                return tag, _compact(values, _encode(values))
            payload = to_json(values, self.name)
            if not _json.is_plain(values) or any(values.get(name) is not None for name in self.typed):
                raise Error(f"{self.name}: the call depends on type annotations")
            for name in self.with_typed_dicts:
                self.check_keys(name, values.get(name))
            return tag, payload
        for name in values:
            value = values[name] = _numbers.scalars(values[name])
            try:
                text = to_json(value, f"{self.name}: argument {name}")
            except Error as refusal:
                values[name] = self.convert(name, value, refusal)
                converted[name] = "encoded"
                if zones is not None and (runs := _zones.runs_of(values[name])):
                    zones[name] = runs
                continue
            if name in self.with_typed_dicts:
                self.check_keys(name, value)
            if (restores := self.restores(name, value)) or (name in self.typed and text != b"null"):
                converted[name] = "restored" if restores else ""
        return tag, _compact(values, _encode(values)) + _packed.suffix_for(values)

    def restores(self, name: str, value: Any) -> bool:
        """Whether a value that equals its JSON, such as a StrEnum, needs the annotation and is restored by it."""
        if _json.is_plain(value):
            return False
        with suppress(Exception):
            copy = self.decode(name, _convert.encode(value))
            return not _json.is_plain(copy) and not _equality.change_of(value, copy)
        return False

    def check_keys(self, name: str, value: Any) -> None:
        """Raise UnknownField if an argument that needs no conversion has a key that its TypedDict lacks."""
        try:
            _convert.decode(value, self._annotation(name))
        except UnknownField as error:
            raise UnknownField(f"{self.name}: argument {name}: {error}; {HOW_TO_IGNORE}") from None
        except Exception:  # A JSON value arrives as it is, even if it has another type.
            return

    def log_once(self, name: str, topic: str, text: str) -> None:
        """Log the first warning of each topic about a parameter or, for "return", the result."""
        if (name, topic) not in self._warned:
            self._warned.add((name, topic))
            logging.getLogger("dtss").warning("dtss: %s", escaped(text))

    def convert(self, name: str, value: Any, refusal: Error) -> Any:
        """Return the JSON form of an argument or of a step's result, or raise the refusal with the reason."""
        data = None
        try:
            _encode(data := _convert.encode(value))
            annotation = self._annotation(name)
            _equality.check(value, _convert.decode(_zones.attached(data), annotation), is_exact(annotation))
        except Exception as error:
            given, problem = self._given(name), str(error)
            if data is not None and given is self.signature.empty:
                problem = "the parameter has no type annotation; annotate it, or pass a JSON value"
            elif data is not None:
                problem = (f"it does not match the annotation {inspect.formatannotation(given)}: {error}; "
                           "annotate the exact type, or convert the value")
            raise type(refusal)(f"{refusal}; it cannot be converted: {problem}") from None
        return data

    def decode(self, name: str, data: Any) -> Any:
        """Convert an argument or, for "return", a result back. Raise Error if it does not match the annotation."""
        try:
            return _convert.decode(data, self._annotation(name))
        except Exception as error:
            raise self._mismatch(name, error) from None

    def untyped(self, name: str, data: Any) -> Any:
        """Like decode(), but without an annotation."""
        try:
            return _convert.untyped(data)
        except ValueError as error:
            raise self._mismatch(name, error) from None

    def _mismatch(self, name: str, error: Exception) -> Error:
        subject = f"{self.name}: {_describe(name)}"
        if isinstance(error, UnknownMember):
            return UnknownMember(f"{subject} does not match its type annotation: {error}")
        if isinstance(error, UnknownField):
            return UnknownField(f"{subject} does not match its type annotation: {error}; {HOW_TO_IGNORE}")
        if isinstance(error, _convert.TypesMissing):
            fix = "annotate the return type, or use result_as()" if name == "return" else "annotate the parameter"
            return Error(f"{subject} cannot be restored: {error}; {fix}")
        return Error(f"{subject} does not match its type annotation: {error}")

    def is_wider(self, result: bytes) -> bool:
        """Whether a result has fields that a model in the return annotation lacks, as a subclass has."""
        try:
            self.decode("return", from_json(result))
        except Error as error:
            return type(error) is UnknownField and self.names_a_class("return", is_model)
        return False

    def adopt(self, name: str, data: Any) -> Any:
        """Like decode(), for data that no sender has checked. If the annotation converts nothing, it stays as it is."""
        try:
            return self.decode(name, data)
        except Error:
            if name in self.typed and self.is_usable(name):
                raise
            return self.untyped(name, data)

    def stamps(self, name: str) -> Dict[int, str]:
        return _order.stamps_of(kind for kind, _ in self.typed.get(name, ()))

    def check_order(self, name: str, text: bytes) -> None:
        """Raise UnknownField if a stored result has a NamedTuple whose fields are others in this annotation."""
        if (written := _packed.stamps_in(text)) and (problem := _order.problem(self.stamps(name), written)):
            raise UnknownField(f"{self.name}: {_describe(name)}: {problem}")

    def restore(self, text: bytes) -> Any:
        """Return the result or the step's value that the return annotation has converted to this text."""
        self.check_order("return", text)
        return self.decode("return", _packed.loads(text))

    def unpack_result(self, result: bytes, remote: bool) -> Any:
        """Restore a result by the return annotation, or raise Error. The result must not be a lost one."""
        form, has_types = form_of(result), "return" in self.typed or self.may_spell_floats("return", result)
        if form is Form.PLAIN:
            return self.adopt("return", unchecked(result)) if remote and has_types else from_json(result)
        if form is Form.CONVERTED and (has_types or not remote):
            return self.restore(result)
        self.check_order("return", result)
        return self.decode("return", unchecked(result))

    def canonical(self, payload: bytes) -> bytes:
        """Return a form of the payload that depends neither on the order of keys nor on explicit defaults."""
        values, text = json.loads(payload), json.JSONEncoder(sort_keys=True).encode
        for p in self.parameters:
            with suppress(Exception):  # A default need not have a JSON form.
                if p.name in values and p.default is not p.empty \
                        and text(values[p.name]) == text(_convert.encode(p.default)):
                    del values[p.name]
        for name in values.keys() & self.typed.keys():
            if _models.may_have_numeric_decimals(self._kinds(name)):
                with suppress(Error):  # The payload may belong to another version of the code.
                    values[name] = _models.with_numeric_decimals(self.decode(name, values[name]), values[name])
        return text(values).encode()

    def omitted(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> str:
        """Return the defaults other than None that the payload of a call lacks, as a JSON object, or else ""."""
        passed, members = self._bind(arguments, named), []
        for p in self.parameters:
            if p.name not in passed and p.default is not p.empty and p.default is not None \
                    and not _numbers.is_special(p.default):  # Go cannot read the string for a float.
                with suppress(Exception):  # A default such as ... has no JSON form.
                    members.append(_encode({p.name: _convert.encode(p.default)})[1:-1])
        return "{%s}" % ",".join(members) if members else ""

    def arguments(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Dict[str, Any]:
        """Return the value of each parameter in this call, including defaults."""
        bound = self._bound(arguments, named)
        bound.apply_defaults()
        return dict(bound.arguments)

    def unpack(self, payload: bytes, tag: str) -> Tuple[Tuple[Any, ...], Dict[str, Any]]:
        """Rebuild a call, which another version of the function may have submitted."""
        values = _decode(payload.decode())
        for name in list(values) if b'NaN"' in payload or b'Infinity"' in payload else ():
            if name in self.names and name not in self.typed and self.may_spell_floats(name, payload):
                values[name] = self.adopt(name, values[name])
        return self.call_of(values, tag)

    def _warn_of_mismatch(self, name: str, values: Dict[str, Any], tag: str) -> None:
        """Report an argument that a deploy may have retyped or renamed. Working programs pass such arguments."""
        if self.is_annotated(name) and name not in self.typed and _json.is_plain(values[name]) \
                and '"$job"' not in json.dumps(values[name]):
            try:
                self.decode(name, values[name])
            except Error as error:
                self.log_once(name, "mismatch", f"{error}; it is passed as plain JSON")
        elif name not in self.names and "**" in self._stars.values() and not self._stars_of(name, list(values), tag):
            for missing in (each for each in self.names if each not in values and not self._stars[each]):
                self.log_once(name, "unknown", f"{self.name}: a job has the unknown argument {name} and lacks "
                                               f"{missing}; check for a renamed parameter")

    def call_of(self, values: Dict[str, Any], tag: str) -> Tuple[Tuple[Any, ...], Any]:
        for name, value in values.items():
            if (name, type(value)) not in self._seen:  # Checking every value would slow down short jobs.
                self._seen.add((name, type(value)))
                self._warn_of_mismatch(name, values, tag)
        if self._ordinary and list(values) == self.names and "*" not in tag:
            return tuple(values.values()), {}
        positional: List[Any] = []
        named, extra = {}, {}
        for name, value in values.items():
            stars = self._stars_of(name, list(values), tag)
            if stars == "**":
                extra = value
            elif not stars:
                named[name] = value
            elif value:
                positional, named = [*named.values(), *value], {}
        for p in self.parameters[len(positional):]:
            if p.kind is p.POSITIONAL_ONLY and (p.name in named or p.default is not p.empty):
                positional.append(named.pop(p.name, p.default))
        bound = self.signature.bind(*positional, **named, **extra)
        return bound.args, bound.kwargs

    def _stars_of(self, name: str, names: List[str], tag: str) -> str:
        """Return "*" or "**" if the submitter's parameter was variadic. A shortened tag may not tell."""
        listed = tag[len(self.name) + 1:].replace(")", ",").split(",")[:-1]
        at = names.index(name)
        return listed[at][:listed[at].count("*")] if at < len(listed) else self._stars.get(name, "")

    def problem(self, payload: bytes, tag: str) -> Optional[str]:
        """Return the reason why the function does not accept this job, or None."""
        if not tag:
            return (f"it has no tag that lists the arguments, but the function needs one such as {self._tags[-1]!r} "
                    '(see "Submitting Python jobs" in dtss_sql(7))')
        try:
            self.unpack(payload, tag)
        except (TypeError, ValueError, AttributeError, RecursionError) as error:
            return f"{self._tags[-1]} does not accept the call: {error}"
        return None

    def pack_result(self, value: Any, subject: str = "") -> bytes:
        """Return the bytes to store. Raise Unstorable if the value is too large, or shows that work is left undone."""
        what, raw = subject or f"the result of {self.name}", isinstance(self, RawShape)
        value = _numbers.scalars(value)
        try:
            text = to_result(value, what, DTSS_RESULT_LEN_MAX, raw)
            if raw or not self.restores("return", value):
                return text
        except Unstorable:
            if raw or is_json(value):
                raise
        try:
            data = _zones.attached(_convert.encode(value))
            text = _encode(data).encode()
            parsed = _packed.reloaded(data)
        except Exception as error:
            problem = f"{what} is not a JSON value and cannot be converted: {error}"
            if _loss.has_undone_work(value):
                raise Unstorable(problem) from None
            return _packed.lost_result(problem, DTSS_RESULT_LEN_MAX)
        try:
            form = _loss.form_for(value, parsed, self._return_annotation())
        except Exception as error:
            return _packed.lost_result(f"{what} cannot be restored: {error}\n{text.decode()}", DTSS_RESULT_LEN_MAX)
        stamps = {**self.stamps("return"), **_order.stamps_of(set(map(type, _equality.parts_in(value))))}
        mark = b"" if form is Form.PLAIN else _packed.suffix_for(data, form, sorted(stamps))
        text = _packed.mark_text(to_result(json.loads(text), what, DTSS_RESULT_LEN_MAX - len(mark)), value, data)
        return to_result(text + mark, what, DTSS_RESULT_LEN_MAX, raw=True)

    def _return_annotation(self) -> Any:
        try:
            return self._annotation("return")
        except Exception:  # Reading reports an annotation that cannot be evaluated.
            return Any


class RawShape(Shape):
    """A function from bytes to bytes, as C, C++ and Go know tasks. Its calls require no tag, so these can run them."""

    def __init__(self, name: str, function: Callable[..., Any]) -> None:
        super().__init__(name, function)
        if len(self.parameters) != 1 or not self._ordinary:
            raise Error(f"{name}: a raw task must have exactly one parameter, the payload")

    def tags(self) -> List[str]:
        return []

    def canonical(self, payload: bytes) -> bytes:
        return payload

    def pack(self, arguments: Tuple[Any, ...], named: Dict[str, Any],
             converted: Optional[Dict[str, str]] = None,
             zones: Optional[Dict[str, _zones.Runs]] = None) -> Tuple[str, bytes]:
        payload = next(iter(self._bind(arguments, named).values()), self.parameters[0].default)
        return "", _raw(payload, f"the payload of {self.name}")

    def unpack(self, payload: bytes, tag: str) -> Tuple[Tuple[Any, ...], Dict[str, Any]]:
        return (payload,), {}

    def problem(self, payload: bytes, tag: str) -> Optional[str]:
        return "it has JSON arguments, but the task is raw" if tag else None
