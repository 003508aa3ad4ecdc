# SPDX-License-Identifier: MIT
"""
Steps: functions whose results are stored, so that a later attempt does not run them again.

A call has two names. Both start with the name of the enclosing step, and end with the key or, from the second call on,
with a number. The short name has function names: "pay_seller/pay#2", 'mail["a"]'. The full name has modules too:
"@shop.pay_seller/shop.pay#2". A call is stored under its short name unless another call has taken it.
_step_series.py chooses the numbers.

The stored value is the result as JSON or the final error's message, with digests of the arguments and of the full
name; see _packed.py. _step_calls.py runs the calls.
"""
from __future__ import annotations

import functools
import inspect
import json
import os
import re
import sys
import threading
from contextlib import suppress
from typing import Any, Callable, Counter, Dict, List, NamedTuple, Optional, Set, Tuple, Union

from . import _declared as c
from . import _numbers, _packed, _step_django, _step_tx, _zones
from ._attempt import Attempt, _Declined, current, log, running
from ._call import Shape, from_json, from_own_json, is_interactive, is_json, name_of, to_result
from ._capture import UNCAPTURED
from ._exceptions import Error, Unstorable
from ._journal import Record
from ._models import UnknownField
from ._packed import unpack_step
from ._replay import OWN, SHORTENED_MIN, Replay, enclosing_step, fit, is_in_step, replay_of, unquoted, unrecorded
from ._step_arguments import Arguments, Objects, describe, digest, positional_digest, state_of
from ._step_series import Series
from ._step_tries import Policy

Key = Union[None, bool, str, Callable[..., Any]]
Group = Tuple[str, bytes]  # a full name without its last number or key, and a digest of arguments
FULL = "@"  # the first character of a full name
NAME_DIGESTS_MAX = 16384  # are cached, because each replay needs them again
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


JOB = Path()
_name_digest = functools.lru_cache(maxsize=NAME_DIGESTS_MAX)(digest)


class Call(NamedTuple):
    path: Path
    name: str
    digest: bytes
    stored: Optional[bytes]
    values: Optional[List[Any]]  # the arguments, unless the call has a key
    group: Group


class Steps:
    """The step records of one attempt."""

    def __init__(self, replay: Replay) -> None:
        self.replay, self.values, self.positions, self.refuse = replay, replay.values, replay.positions, replay.refuse
        self.adopted: Dict[str, bytes] = {}  # the records that keyed calls have taken over from calls without a key
        self.deferred: Dict[str, _step_django.Deferred] = {}
        self.uncommitted: Dict[Group, List[Tuple[Call, _step_django.Deferred]]] = {}
        self.series: Dict[str, Series] = {}  # by the full name of the first call
        self.objects: Dict[Group, Dict[Any, Tuple[str, Objects]]] = {}  # the name and objects of a call, by its code
        self.taken: Dict[str, str] = {}  # the full name of the call that uses each short name in this attempt
        self.callers: Dict[str, Tuple[Step, Any]] = {}  # the step and the object of each keyed call, by full name
        self.counts: Counter[str] = Counter()  # data 0.2: calls are counted by function name
        self.replayed: Dict[Step, Optional[Series]] = {}  # for take_recorded(); a step with a key has no series
        self.flat: Dict[str, None] = {}  # not yet replayed, in order
        self.inherited: Dict[str, Set[str]] = {}  # the short names of stored steps, by enclosing step
        self.numbers: Dict[str, List[int]] = {}  # the numbers in stored names, by the text before them
        self._index(replay.inherited)
        self.naming = threading.Lock()

    def _index(self, names: List[str]) -> None:
        """Most names differ only in their numbers, so each stem is examined once."""
        values, numbers, unnumbered = self.values, self.numbers, []
        for name in names:
            stem, _, number = name.rpartition("#")
            if stem in numbers and number.isdecimal():
                numbers[stem].append(int(number))
            elif name[0] == OWN:
                continue
            else:
                unnumbered.append(name)
                if number.isdecimal():
                    numbers[stem] = [int(number)]
            if not _packed.has_digests(values[name]) and name[0] != FULL:  # data 0.2
                self.flat[name] = None
        for name in unnumbered:
            if name[0] != FULL and len(name.encode()) < SHORTENED_MIN:
                scope, _, last = (unquoted(name) if "/" in name else name).rpartition("/")
                self.inherited.setdefault(scope, set()).add(_label(last))

    def take_recorded(self, step: Step, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Optional[str]:
        """
        Return the name of a call's record, or None if Step.begin() has to decide.

        This is a shortcut for the most common calls of a replay: outside other steps, and with plain arguments.
        """
        replay = self.replay
        if step not in self.replayed or replay.halt or self.uncommitted or enclosing_step.get()[0] is replay.attempt:
            return None
        if kwargs:
            given = step.shape.by_name(args, kwargs)
            values = None if given is None else tuple(given.values())
        else:
            values = args if step.shape.takes_positional(len(args)) else None
        if values is None:
            return None
        if (series := self.replayed[step]) is None:
            name = self._keyed_record(step, values, args, kwargs)
        elif arguments := positional_digest(step.twin, values):
            with self.naming:
                name = series.take_matching(arguments)
        else:
            return None
        if name is not None:
            replay.used.add(name)
        return name

    def _keyed_record(self, step: Step, values: Tuple[Any, ...], args: Tuple[Any, ...],
                      kwargs: Dict[str, Any]) -> Optional[str]:
        if len(values) < len(step.shape.names):  # The key may need a default.
            return None
        key = step.key_of(dict(zip(step.shape.names, values)), args, kwargs)
        name, full = f"{step.name}{key}", f"{FULL}{step.identity}{key}"
        value = self.values.get(name, b"")
        is_special = name in self.replay.records or full in self.values or _packed.is_transactional_step(value)
        if is_special or not value.endswith(_name_digest(full)):
            return None
        return name if self.callers.setdefault(full, (step, None))[0] is step else None

    def allow_shortcut(self, step: Step) -> None:
        """Let take_recorded() handle the further calls of a step, which has just replayed one outside other steps."""
        is_method = "self" in step.shape.names or "cls" in step.shape.names
        if not (self.flat or step.is_made_by_job or (step.key and is_method)):
            self.replayed[step] = None if step.key else self.series[JOB.inner(step).full]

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
            name, count = self._choose(path), 1
            while name in self.replay.records and name in self.replay.used:  # The job repeats a call that has failed.
                path = first.plus(_numbered(key, count := count + 1))
                name = self._choose(path)
            is_new = name not in self.values and name not in self.adopted
            if same_call and is_new and (number := self._series(first).take_recorded(same_call)):
                self.replay.used.add(earlier := self._recorded(first.plus(_numbered("", number))))
                self.adopted[name] = self.values[earlier]
                if earlier in self.replay.records:
                    self.replay.records[name] = self.replay.records[earlier]
            self._pass(name)
            return path, name

    def _series(self, first: Path) -> Series:
        if first.full not in self.series:
            self.series[first.full] = Series(*self._numbered_records(first)) if self.values else Series({}, {})
        return self.series[first.full]

    def _numbered_records(self, first: Path) -> Tuple[Dict[int, bytes], Dict[int, str]]:
        """Return the arguments of Series() for a step. A shortened name does not show its number."""
        records: Dict[int, bytes] = {}
        names: Dict[int, str] = {}

        def add(number: int) -> None:
            if name := self._recorded(first.plus(_numbered("", number))):
                records[number] = unpack_step(self.values[name]).arguments

        may_be_shortened = len(f"{first.full}#{c.DTSS_JOB_STEPS_BYTES_MAX}".encode()) > c.DTSS_NAME_LEN_MAX
        others = [1, *self.numbers.get(first.full, ())]
        if len(others) > 1 or may_be_shortened:
            others += self.numbers.get(first.short, ())
        else:  # All calls have their short names, so most of them need none of the cases of _recorded().
            values, short, full = self.values, first.short, first.full
            for number in self.numbers.get(short, ()):
                value = values.get(name := f"{short}#{number}", b"")
                arguments = _packed.arguments_digest(value, _name_digest(f"{full}#{number}"))
                if arguments is None or _packed.is_transactional_step(value):
                    others.append(number)
                else:
                    records[number], names[number] = arguments, name
        for number in others:
            add(number)
        if may_be_shortened:
            number, last = 1, max(records, default=0)
            while (number := number + 1) <= last + GAP_MAX:
                add(number)
                last = max(last, number) if number in records else last
        return records, names

    def _recorded(self, path: Path) -> str:
        """Return the name of the record of this path, or an empty string."""
        short, full = fit(path.short), fit(path.full)
        if full in self.values:
            return full
        owner = unpack_step(self.values.get(short, b"")).full_name
        return short if owner and (owner == _name_digest(path.full) or (path.pinned and path.unique)) else ""

    def _choose(self, path: Path) -> str:
        short, full = fit(path.short), fit(path.full)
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

    def restart(self, call: Call) -> None:
        """Prepare another try of a call. Like a retry of the job, it replays the completed steps inside the call."""
        prefixes = call.path.short + "/", call.path.full + "/"
        self.replay.forget_pending(prefixes)
        with self.naming:
            nested = [name for name in list(self.values) if name.startswith(prefixes)]
            self.replay.used.difference_update(nested)
            self.series = {name: each for name, each in self.series.items() if not name.startswith(prefixes)}
            self.objects = {group: each for group, each in self.objects.items() if not group[0].startswith(prefixes)}
            self._index(nested)

    @staticmethod
    def with_digests(call: Call, record: Record) -> Record:
        """An error is matched to its call as a result is."""
        return record._replace(value=record.value + call.digest + _name_digest(call.path.full))

    def orphans(self, parent: Path, path: Path) -> List[str]:
        """Return the stored steps that a call without a record may have replaced: their functions are gone."""
        with self.naming:
            names = sorted(self.inherited.pop(unquoted(parent.short), set()).difference(_defined))
        moved = path.unique and unpack_step(self.values.get(fit(path.short), b"")).arguments
        return names + [_label(path.short[len(parent.short):].lstrip("/"))] if moved else names

    def _pass(self, name: str) -> None:
        """
        Note that the job has come to this name.

        data 0.2: all calls of a function are numbered together, nested or not, and a step follows the steps that it
        called. So earlier records that were not replayed belong to this step, and their numbers are used up.
        """
        self.replay.used.add(name)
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
        has_room = len(value) < _limit_for(value, self.replay.is_durable)
        marked = _packed.transactional_step(value) if has_room else value
        deferred = _step_django.Deferred(before, value, lambda: self.record(name, marked))
        if not deferred.hooks:
            return self.record(name, value)
        self.deferred[name] = deferred
        self.watch(call, deferred)
        return value

    def record(self, name: str, value: bytes) -> bytes:
        """Return the stored value, which differs if a concurrent call with the same key was faster."""
        self.replay.used.add(name)
        self.replay.add([Record(name, value=value)])
        return self.values[name]

    def record_deferred(self) -> None:
        """Before an inline job waits, record the steps that wait for the commit of its submitter's transaction."""
        while self.deferred:
            deferred = self.deferred.popitem()[1]
            if deferred.hooks and not deferred.is_rolled_back():
                deferred.record()


def _label(name: str) -> str:
    """Remove the number or the key."""
    return name.partition("[")[0].partition("#")[0]


def _numbered(name: str, count: int) -> str:
    return f"{name}#{count}" if count > 1 else name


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
    def __init__(self, function: Callable[..., Any], name: Optional[str], key: Key, strict: bool, policy: Policy,
                 known: Counter[str]) -> None:
        """`known` counts the queue's steps by identity, except those that a job defines anew in every attempt."""
        self.function, self.key, self.strict, self.policy = function, key, strict, policy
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

    def key_of(self, values: Dict[str, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Optional[str]:
        if callable(self.key):
            parts = [self.key(*args, **kwargs)]
        elif isinstance(self.key, str):
            parts = [values[self.key]]
        elif self.key:
            parts = list(values.values())
        else:
            return None
        opaque: List[Any] = []
        text = "[" + ",".join([describe(part, opaque) for part in parts]) + "]"
        if opaque:
            raise Error(f"step {self.name}: a value of type {type(opaque[0]).__name__} cannot be part of a key; "
                        "pass key= a function that returns a string or a number")
        return text

    def _bind(self, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Tuple[Dict[str, Any], Dict[str, Any]]:
        """Return the given arguments by name, and the same with the defaults."""
        if (given := self.shape.by_name(args, kwargs)) is not None:
            return given, given if len(given) == len(self.shape.names) else {
                each.name: given.get(each.name, each.default) for each in self.shape.parameters}
        try:
            bound = self.signature.bind(*args, **kwargs)
            given = dict(bound.arguments)
            bound.apply_defaults()
            values = dict(bound.arguments)
        except TypeError:  # A decorator may accept other arguments than the function that it wraps.
            values = given = {**{str(at): value for at, value in enumerate(args)}, **kwargs}
        return given, values

    def begin(self, attempt: Attempt, steps: Steps, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Call:
        if steps.replay.halt and not is_in_step(attempt):
            steps.replay.raise_halt()
        given, values = self._bind(args, kwargs)
        owner, parent = enclosing_step.get()
        parent = parent if owner is attempt else JOB
        key, arguments = self.key_of(values, args, kwargs), Arguments.of(self.twin, given, self.shape.names)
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
        if call.stored is not None and parent is JOB and self not in steps.replayed:
            steps.allow_shortcut(self)
        if call.stored is None and steps.replay.inherited:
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

    def unpack(self, replay: Replay, value: bytes) -> Any:
        if _packed.is_plain_step(value):
            return from_own_json(value)
        stored = unpack_step(value)
        if not stored.is_typed:
            return from_json(stored.text)
        try:
            return self.shape.restore(stored.text)
        except UnknownField as error:
            replay.stop_with(declined := _Declined(error))
            raise declined from None

    def pack(self, call: Call, result: Any, is_durable: bool) -> Tuple[str, bytes]:
        """Return the name and the value of the call's record, or raise Unstorable."""
        try:
            return self._pack(call, result, is_durable)
        except Unstorable as problem:
            if isinstance(problem, TooLarge):
                fix = "return less, such as an ID"
            elif self.signature.return_annotation is self.signature.empty:
                fix = "annotate its return type, or return JSON"
            else:
                fix = "return its annotated type, or JSON"
            raise unrecorded(call.name, fix, problem) from None

    def _pack(self, call: Call, result: Any, is_durable: bool) -> Tuple[str, bytes]:
        """A value that leaves no room for the digests needs the full name."""
        what, result = f"the result of step {call.name}", _numbers.scalars(result)
        try:
            value = _to_value(result, what, c.DTSS_JOB_STEP_LEN_MAX)
            mark = _packed.typed_step_prefix() if self.shape.restores("return", result) else b""
        except Unstorable as refusal:
            if self.signature.return_annotation is self.signature.empty or is_json(result):
                raise
            data = _zones.attached(self.shape.convert("return", result, refusal))
            mark = _packed.typed_step_prefix(data, self.shape.stamps("return"))
            result = json.loads(json.dumps(data))
        if mark:
            value = mark + _to_value(result, what, c.DTSS_JOB_STEP_LEN_MAX - len(mark))
        limit = _limit_for(value, is_durable)
        value += call.digest + _name_digest(call.path.full)
        return call.name if len(value) <= limit else fit(call.path.full), value[:limit]


def _limit_for(value: bytes, is_durable: bool) -> int:
    """A step that fits a scheduler of release 0.9 must not outgrow it, because it may run during an upgrade."""
    is_small = len(value) <= c.DTSS_STEP_VALUE_LEN_MAX and not is_durable
    return int(c.DTSS_STEP_VALUE_LEN_MAX if is_small else c.DTSS_JOB_STEP_LEN_MAX)


def _to_value(result: Any, what: str, limit: int) -> bytes:
    value = to_result(result, what, sys.maxsize)
    if len(value) > limit:
        raise TooLarge(f"{what} is {len(value)} bytes; the limit is {limit}")
    return value


def _report(attempt: Attempt, text: str) -> None:
    if _warn(attempt, text):
        log.warning("dtss: job %d (%s): %s", attempt.job, attempt._task.name, text, extra={UNCAPTURED: True})


def steps_of(attempt: Attempt) -> Steps:
    replay = replay_of(attempt)
    with attempt._lock:
        attempt._steps = attempt._steps or Steps(replay)
        return attempt._steps
