# SPDX-License-Identifier: MIT
"""A registered function, and the submission of its calls."""
from __future__ import annotations

import functools
import inspect
import itertools
import time
import uuid
from datetime import datetime
from typing import (TYPE_CHECKING, Any, Callable, Coroutine, Dict, Generic, Iterable, List, Literal, Mapping, Optional,
                    Protocol, Tuple, TypeVar, Union, cast, overload)

from . import _declared as c
from . import _async_tx, _children, _durable, _inputs, _keys, _requests, _stale, _task_limits, _unique
from ._attempt import Attempt, current, log, running
from ._call import RawShape, Shape
from ._exceptions import Error, Refused, because
from ._job import Job, Jobs
from ._options import LIMITS, Options
from ._outbox import CELL_SHIFT
from ._replay import Replay, durable_replay, is_in_step
from ._requests import Request
from ._safe_points import interruptible
from ._spec import DEFAULTS_HEADER, SUBMIT_MANY_MAX, Packed, base_spec, spec_from, specs, with_unique_key
from ._typing import (P, R, T1, T2, T3, T4, T5, Duration, Exceptions, Given, Keyed, LongCall, Takes0, Takes1, Takes2,
                      Takes3, Takes4, Takes5)
from ._warnings import DtssWarning, relayed, warn

if TYPE_CHECKING:
    from ._queue import Queue

Self = TypeVar("Self")
CELERY_METHODS = {"delay": "submit(...)", "apply_async": "options(...).submit(...)"}


class Task(Generic[P, R]):
    """A function registered with @Queue.task. Call it to run it directly, or use submit() to run it on a worker."""

    def __init__(self, queue: Queue, function: Callable[P, R], shape: Shape, options: Options,
                 retry_on: Exceptions = BaseException) -> None:
        functools.update_wrapper(self, function)
        self._ignores_timeout = queue._ignores_timeouts and not inspect.iscoroutinefunction(function)
        if self._ignores_timeout:
            options = options._replace(timeout=None)
        self.queue, self.function, self.name, self._options = queue, function, shape.name, options
        self.shape, self._raw, self._retry_on = shape, isinstance(shape, RawShape), retry_on
        self._soft_timeout: Optional[float] = None  # Only the registered task has it, because the worker applies it.
        self._is_durable = False
        self._needs_retries = False  # The decorator has retry_on=, and leaves retries= to each call.
        self._has_limits = any(map(options.limit, LIMITS))
        self._defined_ns = time.time_ns()  # Later jobs from other clients must have the task's limits.
        self._has_merged_limits = False  # options() has added keys to earlier ones.
        self._decorator = options  # The copies that options() makes keep these options.
        self._per_call, self._announced = "", options  # which of them a copy replaces; its options with that header
        self._template: Tuple[Optional[str], Any] = (None, None)  # the call tag and the base_spec() of the last submit

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        return interruptible(self.function, *args, **kwargs)

    def _durable_function(self, attempt: Attempt) -> Callable[..., Any]:
        return _durable.function_of(attempt)

    def __reduce__(self) -> str:
        """Like a function, a task is pickled as a reference to its name in its module."""
        return getattr(self, "__qualname__", self.name)

    def __copy__(self: Self) -> Self:
        """Because of __reduce__(), copy.copy() would return the task itself."""
        copy = object.__new__(type(self))
        vars(copy).update(vars(self))
        return copy

    if not TYPE_CHECKING:  # A type checker would accept any attribute.
        def __getattr__(self, name: str) -> Any:
            hint = f"; use {CELERY_METHODS[name]}" if name in CELERY_METHODS else ""
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}{hint}")

    def submit(self, *args: P.args, **kwargs: P.kwargs) -> Job[R]:
        """
        Submit a call with these arguments, and return its Job once it is stored.

        An argument that is not a JSON value is converted by the type annotation of its parameter.

        An argument can be or contain a Job. The call then waits for that job and receives its result instead.

        Pass a sqlite3, psycopg or SQLAlchemy connection, or a SQLAlchemy session, as tx= to store the job when, and
        only if, its transaction commits.

        In a durable job, the call submits its job once, however often the caller is resumed.
        """
        named = cast(Dict[str, Any], kwargs)
        tx = named.pop("tx", self._options.tx)
        return self._submit_call(self._pack(args, named), tx)

    def _submit_call(self, call: Packed, tx: Any) -> Job[R]:
        if replay := durable_replay():
            return self._job(call, self._child(replay, call, tx).perform().jobs[0])
        tx = self.queue._transaction(tx)
        if tx is not None:
            return Job(self.queue, self._insert(tx, call), self._raw, False, self.shape,
                       call.options.unique and not call.options.after)
        self._warn_if_repeated(call)
        return self._submit_now(call)

    def _submit_now(self, call: Packed, step: Optional[str] = None) -> Job[R]:
        job = self._job(call, self._submit(self._spec(call), step=step)[0])
        return _unique.runnable(self, call, job) if call.options.unique else job

    def _job(self, call: Packed, id: int) -> Job[R]:
        return Job(self.queue, id, self._raw, call.options.key is not None and not call.options.unique, self.shape)

    def _has_own_key(self, calls: List[Packed]) -> bool:
        """Whether the caller has chosen the keys. The key of a unique job may stand for its arguments."""
        is_chosen = self._options.key is not None or "key" in self._options.computed
        return is_chosen and all(call.options.key is not None for call in calls)

    def _child(self, replay: Replay, call: Packed, tx: Any) -> Request:
        _requests.refuse_transaction(f"a submit of {self.name}", tx)
        return _children.submission(replay, self.queue, self.name, [call], self._has_own_key([call]),
                                    lambda step: ([self._submit_now(call, step).id], ""))

    def _submit_children(self, replay: Replay, batch: List[Packed], group: Optional[str]) -> Tuple[List[int], str]:
        """Return the IDs and the group. Without a group, choose one that is the same if the request is repeated."""
        def submit(step: str) -> Tuple[List[int], str]:
            name = group or self._group(_requests.digest([b"%d" % replay.attempt.job, step.encode()]))
            return self._submit(self._specs(batch, name), step=step), name

        record = _children.submission(replay, self.queue, self.name, batch, self._has_own_key(batch), submit).perform()
        return list(record.jobs), record.value.decode()

    def _group(self, digits: str) -> str:
        """The scheduler recognises this form of name, and does not choose a cell by it."""
        return f"{self.name[:200]}-dtss-{digits[:12]}"

    def _spec(self, call: Packed) -> Any:
        """Most calls differ from the previous one only in their payload."""
        options, (tag, template) = call.options, self._template
        if options is not self._options or options.debounce or options.after or options.expires is not None \
                or options.when != "succeeded":
            return self._specs([call])
        if tag != (needed := call.tag if self.queue.path else ""):
            template = base_spec(self.name, self.queue.name, options, None, needed)
            self._template = needed, template
        return spec_from(template, call.payload)

    def _pack(self, args: Tuple[Any, ...], kwargs: Dict[str, Any], hooks: bool = True) -> Packed:
        options = self._options
        if options.computed:
            options = options.resolved(self.shape.arguments(args, kwargs))
        if hooks:
            args, kwargs, options = self.queue._before_submit(self.name, args, kwargs, options)
        if hooks and self._per_call:  # Calls that share their options also share the work of converting them.
            options = self._announced if options is self._options else _stale.with_header(options, self._per_call)
        if self.name in self.queue._remote and not self._raw and (defaults := self.shape.omitted(args, kwargs)):
            options = options._replace(headers={**options.headers, DEFAULTS_HEADER: defaults})
        try:
            call: Optional[Packed] = Packed(*self.shape.pack(args, kwargs), options)
        except Error:  # Looking for jobs and for values to convert only now keeps ordinary calls fast.
            call = None
        return with_unique_key(self.shape, call or _inputs.pack(self, args, kwargs, options))

    def _warn(self, options: Options, code: str, text: str) -> None:
        if code not in options.allow:
            if options.strict:
                raise Refused(because(c.DTSS_E_INVALID, code), f"strict: {text}")
            warn([DtssWarning(text, code)])

    def _submit(self, made: Any, is_committed: bool = False, step: Optional[str] = None) -> List[int]:
        try:
            return self.queue._submit(made, self._options.detach, is_committed, step)
        except Refused as error:
            for resubmit in (_keys.resubmit, _task_limits.resubmit) if error._job else ():
                if ids := resubmit(self, made, error._job):
                    return ids
            raise

    def _warn_if_repeated(self, call: Packed) -> None:
        attempt = current()
        if attempt is None and running and call.options.key is None:
            _requests.warn_of_foreign_thread(f"a submit of {self.name}")
        if attempt and attempt.number > 1 and call.options.key is None and not is_in_step(attempt):
            text = (f"attempt {attempt.number} submits {self.name} without a key; if an earlier attempt submitted it "
                    "too, it runs twice; use options(key=...) or submit it in a step")
            if text not in attempt._warnings and not attempt._is_first_run():
                attempt._warnings.add(text)
                log.warning("dtss: job %d (%s): %s", attempt.job, attempt._task.name, text)

    async def asubmit(self, *args: P.args, **kwargs: P.kwargs) -> Job[R]:
        """Like submit(), for use in asyncio code. tx= can also be an async session or connection."""
        named = cast(Dict[str, Any], kwargs)
        tx = named.get("tx", self._options.tx)
        if replay := durable_replay():
            named.pop("tx", None)
            call = self._pack(args, named)  # Nothing is awaited before the request has its name.
            return self._job(call, (await self._child(replay, call, tx).aperform(self.queue)).jobs[0])
        if _async_tx.is_async(tx) and not self.queue._is_inline:
            named.pop("tx", None)
            return await relayed(_async_tx.submit(
                self.queue._outboxes, tx, lambda stand_in: self._submit_call(self._pack(args, named), stand_in)))
        if tx is not None:
            return self.submit(*args, **kwargs)  # A connection belongs to the thread that opened it.
        return await relayed(self.queue._submit_aside(functools.partial(self.submit, *args, **kwargs)))

    # A ParamSpec cannot describe a tuple, so each number of arguments has its own signature.
    @overload
    def submit_many(self: Takes0, calls: Iterable[Tuple[()]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes1[T1], calls: Iterable[Tuple[T1]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes2[T1, T2], calls: Iterable[Tuple[T1, T2]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes3[T1, T2, T3], calls: Iterable[Tuple[T1, T2, T3]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes4[T1, T2, T3, T4], calls: Iterable[Tuple[T1, T2, T3, T4]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes5[T1, T2, T3, T4, T5], calls: Iterable[Tuple[T1, T2, T3, T4, T5]]) -> Jobs[R]: ...
    @overload
    def submit_many(self, calls: Iterable[LongCall]) -> Jobs[R]: ...

    def submit_many(self: Any, calls: Any) -> Jobs[R]:
        """Submit one job for each tuple of arguments in `calls`. The jobs are stored in batches of 10,000."""
        _requests.refuse_transaction(f"a submit of {self.name}", self._options.tx)
        replay = durable_replay()
        tx = None if replay else self.queue._transaction(self._options.tx)
        group, grouped = None if replay else self._group(uuid.uuid4().hex), True
        left = iter(functools.partial(interruptible, next, iter(calls)), object())  # A generator may be slow.
        ids: List[Union[int, Callable[[], Optional[int]]]] = []
        while batch := [self._pack_one_of_many(call) for call in itertools.islice(left, SUBMIT_MANY_MAX)]:
            distinct = {id(call.options): call.options for call in batch}.values()
            grouped = grouped and all(options.key is None and not options.own_group() for options in distinct)
            if replay:
                children, group = self._submit_children(replay, batch, group)
                ids += children
            elif tx is not None:
                ids += [self._insert(tx, call, group) for call in batch]
            else:
                self._warn_if_repeated(batch[0])
                ids += self._submit(self._specs(batch, group))
        grouped = grouped and len({id >> CELL_SHIFT for id in ids if isinstance(id, int)}) <= 1
        return Jobs((Job(self.queue, id, self._raw, shape=self.shape) for id in ids), group if grouped else None)

    def _pack_one_of_many(self, call: Any) -> Packed:
        if not isinstance(call, (tuple, list)):
            raise TypeError(f"{self.name}: submit_many() needs a tuple of arguments for each call, not {call!r}")
        return self._pack(tuple(call), {})

    def _specs(self, calls: List[Packed], group: Optional[str] = None) -> Any:
        calls = [self.queue._link(self.name, call, lambda job: None)[0] for call in calls]
        return specs(self.name, self.queue.name, calls, group, self.queue.path is not None)

    def _insert(self, tx: Any, call: Packed, group: Optional[str] = None) -> Callable[[], Optional[int]]:
        awaits_unique = any(getattr(job, "_unique", False) for job in call.options.after)
        if awaits_unique and "doubtful_dependency" not in call.options.allow:
            raise Refused(because(c.DTSS_E_INVALID, "doubtful_dependency"),
                          f"{self.name} depends on a unique job, which may be running already and then misses the "
                          "changes of this transaction; submit that job with unique=False (if this is intended, "
                          'pass allow=["doubtful_dependency"])')
        made = self._row_spec(call, group, functools.partial(self.queue._ref_of, tx))
        return self.queue._insert(tx, made, self._options.detach,
                                  lambda: self._submit(self._linked(made, call, group), is_committed=True))

    def _linked(self, made: Any, call: Packed, group: Optional[str]) -> Any:
        """Complete the result of _row_spec() once its dependencies have IDs. Its labels and deadline may be new."""
        if not made.refs:
            return made
        linked = self._specs([call], group)
        linked[0].labels, linked[0].label_count = made[0].labels, made[0].label_count
        linked[0].headers, linked[0].header_count = made[0].headers, made[0].header_count
        linked[0].start_deadline_ms = made[0].start_deadline_ms
        return linked

    def _row_spec(self, call: Packed, group: Optional[str], ref_of: Callable[[Any], Optional[str]]) -> Any:
        if call.options.unique and not call.options.after:
            _unique.refuse_own_row(self, call)
        call, refs = self.queue._link(self.name, call, ref_of)
        made = specs(self.name, self.queue.name, [call], group, self.queue.path is not None)
        made.refs = refs
        return made

    @overload
    def options(self: Self) -> Self: ...

    @overload
    def options(self: Self, *, retries: int = ..., backoff: Duration = ..., timeout: Optional[Duration] = ...,
                backoff_max: Optional[Duration] = ..., backoff_factor: float = ...,
                priority: Given[int] = ..., delay: Given[Duration] = ..., at: Given[Optional[datetime]] = ...,
                expires: Given[Union[Duration, datetime, None]] = ..., key: Given[Optional[str]] = ...,
                unique: Given[bool] = ..., after: Optional[Iterable[Job[Any]]] = ...,
                when: Given[Literal["succeeded", "finished", "failed"]] = ..., tx: Any = ...,
                queue: Given[Optional[str]] = ..., tags: Given[Iterable[str]] = ...,
                prefer_tags: Given[Iterable[str]] = ..., avoid_tags: Given[Iterable[str]] = ...,
                labels: Given[Mapping[str, str]] = ..., headers: Given[Mapping[str, str]] = ...,
                concurrency: Keyed[int] = ..., rate: Keyed[str] = ..., debounce: Keyed[Duration] = ...,
                debounce_max: Given[Optional[Duration]] = ..., fair_key: Given[Optional[str]] = ...,
                group: Given[Optional[str]] = ..., strict: Given[bool] = ...,
                allow: Given[Iterable[str]] = ..., detach: bool = ...) -> Self: ...

    def options(self, **changes: Any) -> Any:
        """
        Return a copy of this task that submits jobs with different options.

            resize.options(delay=60, key="a.png").submit("a.png", 200)

        In addition to retries, the backoff options, timeout and priority (see Queue.task), the options are:
            delay         seconds to wait before the job may start; any duration can also be a timedelta
            at            datetime with a time zone before which the job does not start
            expires       duration or datetime after which the job no longer starts
            key           idempotency key: submitting the same call with the same key again returns the same job
            unique        True: return the existing job while one with the same key, or else with the same arguments,
                          is waiting or running, unless that job starts later or expires sooner
            detach        True: a job that was cancelled or has timed out may still submit this one, as its cleanup
            after         jobs that must succeed before this job starts
            when          condition for the jobs in `after` and in the arguments: "succeeded" (default), "finished"
                          or "failed"; the function receives a dtss.Failed for an argument that did not succeed
            tx            database connection whose transaction stores the job
            queue         name of the job's queue
            tags          tags that the worker must have; see also prefer_tags and avoid_tags
            labels        dict of strings for finding the job
            group         name of the job's group; the jobs of a group are in one cell
            headers       dict of strings for middleware; not compared by `key`
            concurrency   at most N jobs of this task run at once; or {KEY: N}
            rate          such as "10/s": how often jobs of this task may start; or {KEY: "10/s"}
            debounce      seconds in which an equal call replaces this one; or {KEY: SECONDS}; see also debounce_max
            fair_key      the tenant, for fair sharing within the queue
            strict        True: a warning refuses or fails the job; see dtss_warnings(7)
            allow         codes of the warnings to omit

        Except for retries, the backoff options, timeout, after, tx and detach, an option can be a function of the
        arguments:

            @q.task(concurrency=lambda user: {f"user:{user}": 1})
            def sync(user, path): ...

        The keys of `concurrency` and `rate` are added to those of the decorator; None removes them.

        You can change `timeout` only if the task was registered with one.
        """
        registered = self.queue.tasks.get(self.name)
        sets_timeout = changes.get("timeout") is not None and not self._ignores_timeout
        if sets_timeout and registered and registered._options.timeout is None:
            raise Error(f"{self.name}: options(timeout=) requires a timeout= in @q.task, "
                        "because a task without one may run in a thread, which cannot be stopped")
        options = self._options.overridden(changes, self.shape.names)
        copy = Task(self.queue, self.function, self.shape, options, self._retry_on)
        copy._decorator, copy._is_durable = self._decorator, self._is_durable
        if self._is_durable:
            _durable.check_options(self.name, options)
        copy._has_merged_limits = self._has_merged_limits or any(
            changes.get(name) is not None and self._options.limit(name) for name in LIMITS)
        if self.queue.path is not None and (per_call := _stale.replaced(self._decorator, copy._options)):
            copy._per_call, copy._announced = per_call, _stale.with_header(copy._options, per_call)
        return copy


if TYPE_CHECKING:
    class AsyncTask(Task[P, R]):
        """The type of a task whose function is async. Only a direct call returns a coroutine."""

        def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, R]: ...  # type: ignore[override]

    class _Decorator(Protocol):
        @overload
        def __call__(self, function: Callable[P, Coroutine[Any, Any, R]]) -> AsyncTask[P, R]: ...  # type: ignore[misc]
        @overload
        def __call__(self, function: Callable[P, R]) -> Task[P, R]: ...
else:
    AsyncTask = Task
