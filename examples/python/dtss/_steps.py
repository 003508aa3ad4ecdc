# SPDX-License-Identifier: MIT
"""
Steps: functions whose results are stored, so that a later attempt does not run them again.

A call has two names. Both start with the name of the enclosing step, and end with the key or, from the second call on,
with a number. The short name has function names: "pay_seller/pay#2", 'mail["a"]'. The full name has modules too:
"@shop.pay_seller/shop.pay#2". A call is stored under its short name unless another call has taken it.
_step_series.py chooses the numbers.

The stored value is the result as JSON, with digests of the arguments and of the full name; see _packed.py.
"""
from __future__ import annotations

import contextvars
import functools
import hashlib
import inspect
import json
import os
import re
import sys
import threading
from contextlib import contextmanager, suppress
from typing import Any, Callable, Counter, Dict, Iterator, List, NamedTuple, Optional, Set, Tuple, Union

from . import _declared as c
from . import _deferred, _numbers, _packed, _step_django, _step_tx, _zones
from ._attempt import Attempt, _Declined, current, log, running
from ._call import Shape, from_json, is_interactive, is_json, name_of, to_result
from ._control import Fatal
from ._exceptions import Error, Refused, Stopped, Unstorable, outages
from ._interrupt import aside
from ._models import UnknownField
from ._packed import unpack_step
from ._safe_points import interruptible
from ._step_arguments import Arguments, Objects, describe, digest, state_of
from ._step_series import Series

Key = Union[None, bool, str, Callable[..., Any]]
Group = Tuple[str, bytes]  # a full name without its last number or key, and a digest of arguments
FULL = "@"  # the first character of a full name
SHORTENED_MIN = c.DTSS_NAME_LEN_MAX - 3  # the least size of a name that _fit() has shortened
GAP_MAX = 100  # consecutive numbers without a record, after which the search for shortened names ends
USE_KEY = ("identify each call with @q.step(key=...); a retry of this job then repeats the completed calls "
           "that it cannot recognize")

_defined: Dict[str, Set[str]] = {}  # the identities of this process's steps, by short name


class TooLarge(Unstorable):
    """The result of a step exceeds its limit."""


class Path(NamedTuple):
    """The names of a call. The default is the job itself."""

    short: str = ""
    full: str = FULL
    unique: bool = True  # No other steps of this process have the same short names.
    pinned: bool = False  # One of the steps has a name= that does not mention a module.

    def inner(self, step: Step) -> Path:
        """Return the path of the first call of a step within this one."""
        short, full = (self.short + "/", self.full + "/") if self.short else ("", FULL)
        return Path(short + step.name, full + step.identity, self.unique and len(_defined[step.name]) == 1,
                    self.pinned or step.identity == step.name)

    def plus(self, suffix: str) -> Path:
        return self._replace(short=self.short + suffix, full=self.full + suffix)


_parent: contextvars.ContextVar[Tuple[Optional[Attempt], Path]] = contextvars.ContextVar("dtss.step",
                                                                                         default=(None, Path()))


class Call(NamedTuple):
    path: Path
    name: str
    digest: bytes
    stored: Optional[bytes]
    values: Optional[List[Any]]  # the arguments, unless the call has a key
    group: Group


class Steps:
    """The step records of one attempt."""

    def __init__(self, attempt: Attempt) -> None:
        self.work, self.hub = attempt._work, attempt._host.connection()
        self.unsent = self.hub.steps(self.work)  # An attempt's record begins with the steps that it inherits.
        self.values = dict(self.unsent)
        self.adopted: Dict[str, bytes] = {}  # the records that keyed calls have taken over from calls without a key
        self.deferred: Dict[str, _step_django.Deferred] = {}
        self.uncommitted: Dict[Group, List[Tuple[Call, _step_django.Deferred]]] = {}
        self.offset = 0
        self.series: Dict[str, Series] = {}  # by the full name of the first call
        self.objects: Dict[Group, Dict[Any, Tuple[str, Objects]]] = {}  # the name and objects of a call, by its code
        self.refusal: Optional[Fatal] = None  # It fails the job, even if the job catches it.
        self.taken: Dict[str, str] = {}  # the full name of the call that uses each short name in this attempt
        self.callers: Dict[str, Tuple[Step, Any]] = {}  # the step and the object of each keyed call, by full name
        self.counts: Counter[str] = Counter()  # data 0.2: calls are counted by function name
        self.positions = {name: at for at, (name, _) in enumerate(self.unsent)}
        self.flat = {name: None for name, value in self.unsent if _is_flat(name, value)}  # not yet replayed, in order
        self.inherited: Dict[str, Set[str]] = {}  # the short names of stored steps, by enclosing step
        self.numbers: Dict[str, Set[int]] = {}  # the numbers in stored names, by the text before them
        for name, _ in self.unsent:
            stem, _, number = name.rpartition("#")
            if number.isdecimal():
                self.numbers.setdefault(stem, set()).add(int(number))
            scope, _, last = _unquoted(name).rpartition("/")
            if not name.startswith(FULL) and len(name.encode()) < SHORTENED_MIN:
                self.inherited.setdefault(scope, set()).add(_label(last))
        self.naming, self.writing = threading.Lock(), threading.Lock()

    def refuse(self, problem: str) -> Fatal:
        """Return the error for a call that can neither run nor be replayed safely."""
        self.refusal = self.refusal or Fatal(problem)
        return self.refusal

    def find_unkeyed(self, parent: Path, step: Step, arguments: Arguments) -> Tuple[Path, str]:
        """Return the path of the next call and the name of its record."""
        with self.naming:
            first, flat = parent.inner(step), _numbered(step.name, self.counts[step.name] + 1)
            series = self._series(first)
            number = series.take_next() if flat in self.flat else series.take(arguments)
            if number is None:
                raise self.refuse(f"step {first.short} was completed with other arguments in an earlier attempt, so "
                                  f"running this call could do its work twice; {USE_KEY}")
            path = first.plus(_numbered("", number))
            name = self._choose(path)
            if name not in self.values and flat in self.flat:
                name = flat
            if name == flat or not parent.short:
                self.counts[step.name] += 1
            self._pass(name)
            return path, name

    def find_keyed(self, parent: Path, step: Step, key: str, same_call: Optional[bytes]) -> Tuple[Path, str]:
        """If the step had no key in an earlier attempt, the call gets the record with the digest `same_call`."""
        with self.naming:
            first = parent.inner(step)
            path = first.plus(key)
            name = self._choose(path)
            is_new = name not in self.values and name not in self.adopted
            if same_call and is_new and (number := self._series(first).take_recorded(same_call)):
                self.adopted[name] = self.values[self._recorded(first.plus(_numbered("", number)))]
            self._pass(name)
            return path, name

    def _series(self, first: Path) -> Series:
        if first.full not in self.series:
            self.series[first.full] = Series(self._numbered_records(first) if self.positions else {})
        return self.series[first.full]

    def _numbered_records(self, first: Path) -> Dict[int, bytes]:
        """Return the digests of the stored calls of a step. A shortened name does not show its number."""
        records: Dict[int, bytes] = {}

        def add(number: int) -> None:
            if (name := self._recorded(first.plus(_numbered("", number)))) in self.positions:
                records[number] = unpack_step(self.values[name]).arguments

        for number in {1, *self.numbers.get(first.short, ()), *self.numbers.get(first.full, ())}:
            add(number)
        if len(f"{first.full}#{c.DTSS_STEPS_BYTES_MAX}".encode()) > c.DTSS_NAME_LEN_MAX:
            number, last = 1, max(records, default=0)
            while (number := number + 1) <= last + GAP_MAX:
                add(number)
                last = max(last, number) if number in records else last
        return records

    def _recorded(self, path: Path) -> str:
        """Return the name of the record of this path, or an empty string."""
        short, full = _fit(path.short), _fit(path.full)
        if full in self.values:
            return full
        owner = unpack_step(self.values.get(short, b"")).full_name
        return short if owner and (owner == digest(path.full) or (path.pinned and path.unique)) else ""

    def _choose(self, path: Path) -> str:
        short, full = _fit(path.short), _fit(path.full)
        if (full in self.values or short in self.values) and self._recorded(path) != short:
            return full
        return short if self.taken.setdefault(short, full) == full else full

    def check_objects(self, call: Call, code: Any, objects: List[Any]) -> None:
        """Refuse a call that a retry could not tell from an earlier one, because they differ only in objects."""
        with self.naming:
            calls = self.objects.setdefault(call.group, {})
            name, earlier = calls.get(code, ("", None))
            if earlier is None or (name in self.deferred and self.deferred[name].is_rolled_back()):
                calls[code] = call.name, Objects(objects)
                return
        if (other := earlier.first_other(objects)) is not None:
            raise self.refuse(f"two calls of step {_label(call.name)} differ only in an object of type "
                              f"{type(other).__name__}, so a retry could not tell them apart; {USE_KEY}")

    def note_failure(self, call: Call) -> None:
        """The job may repeat a call that has failed, also with other objects, such as a new connection."""
        if call.values is not None:
            with self.naming:
                self.series[call.group[0]].failed.add(call.digest)
                calls = self.objects.get(call.group, {})
                self.objects[call.group] = {code: each for code, each in calls.items() if each[0] != call.name}

    def orphans(self, parent: Path, path: Path) -> List[str]:
        """Return the stored steps that a call without a record may have replaced: their functions are gone."""
        with self.naming:
            names = sorted(self.inherited.pop(_unquoted(parent.short), set()).difference(_defined))
        moved = path.unique and unpack_step(self.values.get(_fit(path.short), b"")).arguments
        return names + [_label(path.short[len(parent.short):].lstrip("/"))] if moved else names

    def _pass(self, name: str) -> None:
        """
        data 0.2: all calls of a function are numbered together, nested or not, and a step follows the steps that it
        called. So earlier records that were not replayed belong to this step, and their numbers are used up.
        """
        while self.flat and name in self.positions:
            first = next(iter(self.flat))
            if self.positions[first] > self.positions[name]:
                break
            del self.flat[first]
            function, _, number = first.partition("#")
            self.counts[function] = max(self.counts[function], int(number) if number.isdecimal() else 1)

    def stored(self, name: str) -> Optional[bytes]:
        """Within its own transaction, a step that waits for the commit counts as completed."""
        deferred = self.deferred.get(name)
        if name in self.values or deferred is None or deferred.is_rolled_back():
            return self.values.get(name, self.adopted.get(name))
        return deferred.value

    def watch(self, call: Call, deferred: _step_django.Deferred) -> None:
        """If the transaction is rolled back, a repetition of the call gets its number."""
        if call.values is not None and deferred.hooks:
            with self.naming:
                self.uncommitted.setdefault(call.group, []).append((call, deferred))

    def repeated(self, group: Group, values: List[Any]) -> Optional[Tuple[Path, str]]:
        """Return the path and the name of an equal call that was rolled back. The next attempt may call only once."""
        with self.naming:
            calls = self.uncommitted.get(group, [])
            calls[:] = [entry for entry in calls if entry[1].hooks]
            for at, (call, deferred) in enumerate(calls):
                with suppress(Exception):  # Some objects, such as arrays, cannot be compared.
                    if deferred.is_rolled_back() and call.values == values:
                        del calls[at]
                        return call.path, call.name
        return None

    def watch_unrecorded(self, call: Call, before: _step_django.Marks) -> None:
        """Watch the transactions that a failed call has used, or all of them for a call that is replayed."""
        self.watch(call, _step_django.Deferred(before))

    def complete(self, call: Call, before: _step_django.Marks, name: str, value: bytes) -> bytes:
        """Record a step now, or when the transactions that it has used commit."""
        _step_django.reject_manual(name)
        marked = _packed.transactional_step(value) if len(value) < c.DTSS_STEP_VALUE_LEN_MAX else value
        deferred = _step_django.Deferred(before, value, lambda: self.record(name, marked))
        if not deferred.hooks:
            return self.record(name, value)
        self.deferred[name] = deferred
        self.watch(call, deferred)
        return value

    def record(self, name: str, value: bytes) -> bytes:
        with self.writing:
            if name not in self.values:  # Two concurrent calls may have the same key.
                self.unsent.append((name, value))
                try:
                    with outages(f"record step {name}"):
                        self.offset = self.hub.record(self.work, self.unsent, self.offset)
                except Refused as error:
                    if error.code != c.DTSS_E_TOO_BIG:
                        raise
                    self.unsent.pop()
                    raise _unrecorded(name, "return smaller values, or split the job", "the steps of one job are "
                                      f"limited to {c.DTSS_STEPS_BYTES_MAX} bytes in total") from None
                self.unsent, self.values[name] = [], value
            return self.values[name]


def _unrecorded(name: str, fix: str, problem: object) -> Unstorable:
    """Return the error for a step that has done its work. A job's error is cut off, so the problem comes last."""
    return Unstorable(f"step {name:.40} has run, and a retry runs it again; {fix}: {problem}")


def _is_flat(name: str, value: bytes) -> bool:
    """data 0.2: whether the record has neither digests nor a full name."""
    return not (unpack_step(value).arguments or name.startswith(FULL))


def _unquoted(name: str) -> str:
    """Remove the strings from keys, because they may contain slashes."""
    return re.sub(r'"(\\.|[^"\\])*"', "", name)


def _label(name: str) -> str:
    """Remove the number or the key."""
    return re.split(r"[#\[]", name)[0]


def _numbered(name: str, count: int) -> str:
    return f"{name}#{count}" if count > 1 else name


def _fit(name: str) -> str:
    text = name.encode()
    if len(text) <= c.DTSS_NAME_LEN_MAX:
        return name
    return text[:c.DTSS_NAME_LEN_MAX - 33].decode(errors="ignore") + "~" + hashlib.sha256(text).hexdigest()[:32]


def _warn(attempt: Attempt, text: str) -> bool:
    """Add the warning to the job's log, once per attempt. Return whether it is new."""
    if text in attempt._warnings:
        return False
    attempt._warnings.add(text)
    if attempt._pid == os.getpid():
        attempt._host.note(attempt.fence, "warning: " + text)
    return True


def _identity(function: Callable[..., Any], name: Optional[str]) -> str:
    if name is not None:
        if not isinstance(name, str) or not re.fullmatch(r'[^\0/#\[@"]*[^\0/#\[@".]', name):
            raise ValueError(f'name={name!r}: expected a step name that has none of / # [ @ " and no dot at the end')
        return name
    if not hasattr(function, "__qualname__"):
        raise ValueError(f"{function!r} has no name; use @q.step(name=...)")
    try:
        return name_of(function)
    except (Error, AttributeError):  # The function has no importable module.
        return f"__main__.{function.__qualname__}"


class Step:
    def __init__(self, function: Callable[..., Any], name: Optional[str], key: Key, strict: bool,
                 known: Counter[str]) -> None:
        """`known` counts the queue's steps by identity, except those that a job defines anew in every attempt."""
        self.function, self.key, self.strict = function, key, strict
        self.identity, self.named = _identity(function, name), name is not None
        self.name = function.__name__ if name is None else name.rpartition(".")[2]
        try:
            self.shape = Shape(f"step {self.name}", function)
        except ValueError:  # Some built-in functions have none.
            self.shape = Shape(f"step {self.name}", lambda *args, **kwargs: None)
        self.signature = self.shape.signature
        if not (key is None or isinstance(key, bool) or callable(key)
                or (isinstance(key, str) and key in self.signature.parameters)):
            raise ValueError(f"step {self.name}: key={key!r}: expected a function of the step's arguments, "
                             "the name of a parameter, or True for all arguments")
        self.is_made_by_job = current() is not None
        self.twin = 0  # tells apart the functions that one factory has made
        # A module that is loaded again may redefine its functions. Lambdas, closures and methods exist side by side.
        has_twins = self.named or inspect.ismethod(function) or "<" in function.__qualname__
        if is_interactive(function):  # Only the first run of a notebook's cell counts.
            cell = f"{self.identity}/{function.__qualname__}"
            known[cell] += 1
            has_twins = has_twins and known[cell] == 1
        if not running and has_twins:
            self.twin = known[self.identity]
            if self.twin and (key or self.named):
                raise Error(self._duplicate())
            known[self.identity] += 1
        _defined.setdefault(self.name, set()).add(self.identity)
        _step_tx.listen()

    def _duplicate(self) -> str:
        return (f"{self.identity}: two steps have this name, so one would get the results of the other; "
                "give each its own with @q.step(name=...)")

    def attempt(self) -> Optional[Attempt]:
        """Return the attempt that records this call, or None outside a job. Raise if its job cannot record it."""
        attempt = current()
        if attempt in running:
            return attempt
        if attempt is not None:
            raise Error(f"step {self.name} cannot be recorded: job {attempt.job} has already ended; "
                        "let the job wait for the call")
        suspects = list(running)
        if suspects and suspects[0]._pid != os.getpid():
            if any(each._thread == threading.get_ident() for each in suspects):  # That thread has forked.
                raise Error(f"step {self.name} cannot be recorded in a child process of the job; "
                            "make the function that starts the process a step instead")
        elif suspects and threading.current_thread() is not threading.main_thread():
            # The thread may just as well serve a web request, which must not fail because a job is running.
            text = (f"step {self.name} is not recorded: it was called in a thread that belongs to no job; if a job "
                    "started the call, use pool.submit(contextvars.copy_context().run, step, ...)")
            if self.strict:
                raise Error(text)
            if len(suspects) != 1 or _warn(suspects[0], text):
                log.warning("dtss: %s", text)
        return None

    def _key(self, values: Dict[str, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Optional[str]:
        if callable(self.key):
            parts = [self.key(*args, **kwargs)]
        elif isinstance(self.key, str):
            parts = [values[self.key]]
        elif self.key:
            parts = list(values.values())
        else:
            return None
        opaque: List[Any] = []
        text = describe(parts, opaque)
        if opaque:
            raise Error(f"step {self.name}: a value of type {type(opaque[0]).__name__} cannot be part of a key; "
                        "pass key= a function that returns a string or a number")
        return text

    def begin(self, attempt: Attempt, steps: Steps, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Call:
        try:
            bound = self.signature.bind(*args, **kwargs)
            given = dict(bound.arguments)
            bound.apply_defaults()
            values = dict(bound.arguments)
        except TypeError:  # A decorator may accept other arguments than the function that it wraps.
            values = given = {**{str(at): value for at, value in enumerate(args)}, **kwargs}
        owner, parent = _parent.get()
        parent = parent if owner is attempt else Path()
        key, arguments = self._key(values, args, kwargs), Arguments.of(self.twin, given, [*self.signature.parameters])
        group = parent.inner(self).full, arguments.digest
        if key is None:
            listed = list(values.values())
            path, name = steps.repeated(group, listed) or steps.find_unkeyed(parent, self, arguments)
            call = Call(path, name, arguments.digest, steps.stored(name), listed, group)
            if objects := arguments.opaque + self._own_objects():
                steps.check_objects(call, getattr(self.function, "__code__", None), objects)
        else:
            key_may_use_object = callable(self.key) and bool(arguments.opaque)
            path, name = steps.find_keyed(parent, self, key, None if key_may_use_object else arguments.digest)
            call = Call(path, name, arguments.digest, steps.stored(name), None, group)
            self._check_caller(steps, path, values.get("self", values.get("cls")))
        if call.stored is None:
            for orphan in steps.orphans(parent, path):
                _report(attempt, f"an earlier attempt completed a step named {orphan} that this worker has not "
                                 f"defined; if it was renamed or moved, it runs again unless it has name={orphan!r}")
        return call

    def _own_objects(self) -> List[Any]:
        """The steps that a job makes in a loop have one name, and differ in their closure or their object."""
        return [getattr(self.function, "__self__", self.function)] if self.is_made_by_job else []

    def _check_caller(self, steps: Steps, path: Path, receiver: Any) -> None:
        """A key that comes again must come from the same function and, for a method, from an equal object."""
        step, first = steps.callers.setdefault(path.full, (self, receiver))
        same_code = getattr(step.function, "__code__", step) is getattr(self.function, "__code__", self)
        if step is not self and not (self.named and same_code):
            raise steps.refuse(self._duplicate())
        if first is not receiver and state_of(first) != state_of(receiver):
            raise steps.refuse(f"step {path.short} was called on two different objects, but runs only once for this "
                               "key; pass key= a function that also identifies the object")

    def unpack(self, attempt: Attempt, value: bytes) -> Any:
        stored = unpack_step(value)
        if not stored.is_typed:
            return from_json(stored.text)
        try:
            return self.shape.restore(stored.text)
        except UnknownField as error:
            raise _Declined(error) from None

    def pack(self, call: Call, result: Any) -> Tuple[str, bytes]:
        """Return the name and the value of the call's record, or raise Unstorable."""
        try:
            return self._pack(call, result)
        except Unstorable as problem:
            if isinstance(problem, TooLarge):
                fix = "return less, such as an ID"
            elif self.signature.return_annotation is self.signature.empty:
                fix = "annotate its return type, or return JSON"
            else:
                fix = "return its annotated type, or JSON"
            raise _unrecorded(call.name, fix, problem) from None

    def _pack(self, call: Call, result: Any) -> Tuple[str, bytes]:
        """A value that leaves no room for the digests needs the full name."""
        what, result = f"the result of step {call.name}", _numbers.scalars(result)
        try:
            value = _to_value(result, what, c.DTSS_STEP_VALUE_LEN_MAX)
            mark = _packed.typed_step_prefix() if self.shape.restores("return", result) else b""
        except Unstorable as refusal:
            if self.signature.return_annotation is self.signature.empty or is_json(result):
                raise
            data = _zones.attached(self.shape.convert("return", result, refusal))
            mark = _packed.typed_step_prefix(data, self.shape.stamps("return"))
            result = json.loads(json.dumps(data))
        if mark:
            value = mark + _to_value(result, what, c.DTSS_STEP_VALUE_LEN_MAX - len(mark))
        value += call.digest + digest(call.path.full)
        name = call.name if len(value) <= c.DTSS_STEP_VALUE_LEN_MAX else _fit(call.path.full)
        return name, value[:c.DTSS_STEP_VALUE_LEN_MAX]


def _to_value(result: Any, what: str, limit: int) -> bytes:
    value = to_result(result, what, sys.maxsize)
    if len(value) > limit:
        raise TooLarge(f"{what} is {len(value)} bytes; the limit is {limit}")
    return value


def _report(attempt: Attempt, text: str) -> None:
    if _warn(attempt, text):
        log.warning("dtss: job %d (%s): %s", attempt.job, attempt._task.name, text)


def is_inside(attempt: Attempt) -> bool:
    """Whether the caller is running in a step of this attempt."""
    return _parent.get()[0] is attempt


def _steps_of(attempt: Attempt) -> Steps:
    with attempt._lock:
        if attempt._steps is None:
            with outages("read the job's steps"):
                attempt._steps = Steps(attempt)
        return attempt._steps


def _must_not_start(attempt: Attempt) -> bool:
    """
    Whether the attempt was cancelled, has timed out or has lost its lease. A job may still finish during a shutdown.
    A caller that is handling the stop's exception is cleaning up, so its steps run.
    """
    if not attempt._must_stop() or attempt._host.stop_reason(attempt._work) == "shutdown":
        return False
    is_cleanup = isinstance(sys.exc_info()[1], (Stopped, _deferred.load("asyncio").CancelledError))
    return not is_cleanup and attempt.stopping  # After this read, the attempt cannot succeed.


@contextmanager
def _inside(attempt: Attempt, steps: Steps, call: Call) -> Iterator[None]:
    token = _parent.set((attempt, call.path))
    try:
        with _step_tx.rejecting_uncommitted(call.name):
            yield
    except BaseException:
        steps.note_failure(call)
        raise
    finally:
        _parent.reset(token)


async def _in_django(function: Callable[..., Any], *args: Any) -> Any:
    """A transaction belongs to the thread in which Django runs synchronous code. Without Django, do nothing."""
    return await sys.modules["asgiref.sync"].sync_to_async(function)(*args) if _step_django.has_django() else None


def decorate(step: Step) -> Callable[..., Any]:
    wrapper = _async_wrapper(step) if inspect.iscoroutinefunction(step.function) else _sync_wrapper(step)
    return functools.wraps(step.function)(wrapper)


def _sync_wrapper(step: Step) -> Callable[..., Any]:
    function = step.function

    def call_step(*args: Any, **kwargs: Any) -> Any:
        attempt = step.attempt()
        if attempt is None:
            return interruptible(function, *args, **kwargs)
        steps = _steps_of(attempt)
        call = step.begin(attempt, steps, args, kwargs)
        if call.stored is not None:
            if unpack_step(call.stored).is_transactional:
                steps.watch_unrecorded(call, {})
            return step.unpack(attempt, call.stored)
        if _must_not_start(attempt):
            raise Stopped(f"step {call.name} was not started, because the job has to stop",
                          reason=attempt._host.stop_reason(attempt._work))
        before = _step_django.marks()
        try:
            with _inside(attempt, steps, call):
                result = interruptible(function, *args, **kwargs)
        except Exception:
            steps.watch_unrecorded(call, before)
            raise
        return step.unpack(attempt, steps.complete(call, before, *step.pack(call, result)))

    return call_step


def _async_wrapper(step: Step) -> Callable[..., Any]:
    function = step.function

    async def await_step(*args: Any, **kwargs: Any) -> Any:
        attempt = step.attempt()
        if attempt is None:
            return await function(*args, **kwargs)
        steps = _steps_of(attempt)  # Nothing is awaited before begin(), so concurrent calls are numbered in order.
        call = step.begin(attempt, steps, args, kwargs)
        if call.stored is not None:
            if unpack_step(call.stored).is_transactional:
                await _in_django(steps.watch_unrecorded, call, {})
            return step.unpack(attempt, call.stored)
        before = await _in_django(_step_django.marks) or {}
        if _must_not_start(attempt):
            raise _deferred.load("asyncio").CancelledError()
        try:
            with _inside(attempt, steps, call):
                result = await function(*args, **kwargs)
        except Exception:
            await _in_django(steps.watch_unrecorded, call, before)
            raise
        packed = step.pack(call, result)
        if _step_django.has_django():
            return step.unpack(attempt, await _in_django(steps.complete, call, before, *packed))
        return step.unpack(attempt, await aside(steps.record, *packed))

    return await_step
