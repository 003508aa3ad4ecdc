# SPDX-License-Identifier: MIT
"""A queue: its connection, its tasks and its settings."""
from __future__ import annotations

import functools
import itertools
import json
import os
import threading
import time
import weakref
from contextlib import contextmanager, nullcontext
from datetime import timedelta
from typing import (TYPE_CHECKING, Any, Callable, Coroutine, Counter, Dict, Iterable, Iterator, List, Mapping,
                    Optional, Sequence, Tuple, TypeVar, Union, cast, overload)

from . import _declared as c
from . import (_children, _container, _durable, _info, _inputs, _limits, _options, _requests, _schedule, _step_calls,
               _steps, _stored_schedules, _submitter)
from ._access import MEMORY, Files, is_remote, store_of, uses_tls
from ._attempt import current, log, waiter
from ._call import RawShape, Shape, is_interactive, name_of
from ._exceptions import Error, Refused, Unavailable
from ._expiry import pin_keyed_deadline
from ._info import JobInfo, WorkerInfo
from ._inline import InlineHub
from ._inline_context import note_awaiting_loop
from ._interrupt import deadline, holding
from ._job import Job, _aside
from ._lifecycle import Lifecycle
from ._limits import KEEP, LimitInfo, QueueInfo
from ._middleware import Call, Hooks, require_async, trace_context
from ._native import PATIENCE_S, Hub
from ._opentelemetry import Tracing
from ._options import Options
from ._outbox import Outboxes
from ._postgres import REF, REF_LABEL, Lookup, Row, Uncommitted, is_postgres
from ._replay import durable_replay, require_step
from ._row_check import check_row
from ._run import declare, work
from ._send import ByKey, Send
from ._sentry import Reporting
from ._spec import Packed, as_json, base_spec, payload_of, use_start_times
from ._sqlalchemy import unwrap_sqlalchemy
from ._step_tries import Policy
from ._stored_schedules import ScheduleInfo
from ._task import AsyncTask, Task
from ._typing import P, R, Duration, Exceptions
from ._watches import Watches

if TYPE_CHECKING:
    from ._access import File
    from ._task import _Decorator

F = TypeVar("F", bound=Callable[..., Any])
Around = TypeVar("Around", bound=Callable[[Call, Callable[[], Any]], Any])
OnSubmit = TypeVar("OnSubmit", bound=Callable[[Call], None])
TOKEN_MAX = 2048


class Queue:
    """A job queue and the tasks registered with it. Create one with dtss.open()."""

    _declare_command = "python3 -m dtss declare MODULE:QUEUE"

    def __init__(self, path: Optional[str] = MEMORY, token: Optional[str] = None, name: str = "default",
                 schema: str = "dtss", ca: File = None, client_cert: File = None, client_key: File = None,
                 submit_timeout: Duration = PATIENCE_S, strict: bool = False, inline: bool = False,
                 ignore_timeouts: bool = False) -> None:
        self._is_inline = _options._flag("inline", inline)
        self._ignores_timeouts: bool = _options._flag("ignore_timeouts", ignore_timeouts)
        self.strict: bool = _options.CHECKS["strict"]("strict", strict)
        self.submit_timeout: float = _options.number(float, 0.001)("submit_timeout", submit_timeout)
        if (ca or client_cert or client_key) and not uses_tls(path):
            raise Error(f"{path!r}: ca=, client_cert= and client_key= need a dtsss:// or https:// address")
        if token is not None and not ("\n" not in token and "\r" not in token and len(token.encode()) < TOKEN_MAX):
            raise Error(f"token: expected one line of less than {TOKEN_MAX} bytes; strip() a token from a file")
        path = store_of(path, inline)
        self._store_path = path  # An inline queue does not use it.
        self.path, self.token, self.name = None if inline else path, token, name
        self._files = Files.of(ca, client_cert, client_key) if uses_tls(path) else Files()
        self._outboxes = Outboxes(path, token, name, schema, self._files)
        self.tasks: Dict[str, Task[Any, Any]] = {}
        self._remote: Dict[str, Shape] = {}
        self._schedules: Dict[str, _schedule.Schedule] = {}
        self._steps: Counter[str] = Counter()
        self._hooks = Hooks()
        self._own: Optional[Hub] = None
        self._elsewhere = self._has_logged_inline = False
        self._watches = Watches()
        self._joining = threading.Lock()
        self._working = threading.Lock()
        self._lifecycle = Lifecycle()
        _queues.add(self)

    @property
    def schedules(self) -> Dict[str, str]:
        """The cron expression of each schedule that every() has declared, by the schedule's name."""
        return {name: schedule.when for name, schedule in self._schedules.items()}

    @property
    def _hub(self) -> Hub:
        attempt = waiter()
        if attempt is not None and not attempt._task.queue._has_store_of(self):
            attempt._uses_other_store = True
        if attempt is not None and attempt._acts_on(self):
            return attempt._owners_hub()
        return self._own or self._join()

    def _join(self) -> Hub:
        with holding(self._joining):
            if self._is_inline:
                if not self._has_logged_inline:
                    log.warning("dtss: the queue is inline, so jobs run inside submit() and are not durable")
                self._has_logged_inline = True
                self._own = self._own or cast(Hub, InlineHub(lambda: self))
            elif self._elsewhere:
                raise Error("an in-memory queue cannot be used after a fork; pass a file path to dtss.open()")
            if self._own is None:
                self._own = Hub(self.path, self.token, None, self._files)
            return self._own

    def close(self) -> None:
        """Close the connection to the store. The next call that needs it opens it again."""
        with holding(self._joining):
            hub, self._own = self._own, None
        if hub is not None:
            hub.close()
        self._outboxes.sql.close()

    def _has_store_of(self, other: Queue) -> bool:
        return other is self or (self.path is not None and other.path == self.path)

    def _before_submit(self, name: str, args: Tuple[Any, ...], kwargs: Dict[str, Any],
                       options: Options) -> Tuple[Tuple[Any, ...], Dict[str, Any], Options]:
        """Add the submitter's trace context, and run the on_submit hooks."""
        attempt = current()
        trace = trace_context(attempt.headers if attempt else None)
        if not trace and not self._hooks.on_submit:
            return args, kwargs, options
        call, options = self._hooks.submit(name, self.name, args, kwargs, options, trace)
        return tuple(call.args), call.kwargs, options

    def _transaction(self, tx: Any) -> Any:
        """Return the transaction that stores a job which was submitted with this tx=, or None."""
        return None if tx is None or self._is_inline else unwrap_sqlalchemy(tx)

    def _submit_deadline(self) -> deadline:
        return deadline(None if self.path is None else time.monotonic() + self.submit_timeout)

    def _hub_to_submit(self, outcome: str = "", keeps_code: bool = False) -> Hub:
        try:
            return self._hub
        except TimeoutError:
            raise Unavailable(self.path, f"no response within {self.submit_timeout:g} s", outcome=outcome) from None
        except Refused as error:
            if error.code not in (c.DTSS_E_NOT_FOUND, c.DTSS_E_NOT_LEADER, c.DTSS_E_CLOSED):
                raise
            unavailable = Unavailable(self.path, error._detail, outcome=outcome)
            if keeps_code:
                unavailable.code = error.code
            raise unavailable from None

    @contextmanager
    def _bounded_hub(self, is_change: bool = False) -> Iterator[Hub]:
        """
        Yield the hub for a request that raises Unavailable after submit_timeout. The request is not withdrawn.

        If the link itself fails, Unavailable has the code of that error, which callers may test.
        """
        no_effect = "nothing was changed" if is_change else "nothing was read"
        outcome = "the change may still take effect" if is_change else no_effect
        with self._submit_deadline():
            hub = self._hub_to_submit(no_effect, keeps_code=True)
            try:
                yield hub
            except TimeoutError:
                raise Unavailable(self.path, f"waited for {self.submit_timeout:g} s", is_change,
                                  outcome=outcome) from None
            except Refused as error:  # The link's own timeout can be the shorter one.
                is_link_down = error.code in (c.DTSS_E_NOT_LEADER, c.DTSS_E_UNKNOWN) and not error._from_cell
                if type(error) is not Refused or not is_link_down:
                    raise
                unavailable = Unavailable(self.path, error._detail, is_change, outcome=outcome)
                unavailable.code = error.code
                raise unavailable from None

    def _submit(self, made: Any, detach: bool = False, is_committed: bool = False,
                step: Optional[str] = None) -> List[int]:
        with self._submit_deadline():
            return _submitter.submit(self, self._hub_to_submit(), made, detach, is_committed, step)

    def _link(self, name: str, call: Packed, ref_of: Callable[[Any], Optional[str]]) -> Tuple[Packed, List[str]]:
        if not call.options.after and call.options.when == "succeeded":
            return call, []
        try:
            with self._submit_deadline():
                return _inputs.link(name, call, ref_of)
        except TimeoutError:
            raise Unavailable(self.path, "a dependency is still in the outbox") from None

    def _ref_of(self, tx: Any, job: Any) -> Optional[str]:
        """Return the ref of a job's row if a row of this transaction can depend on it."""
        row = getattr(job, "_id", None)
        return row.ref_in(tx) if isinstance(row, Row) and self._has_store_of(job.queue) else None

    def _insert(self, tx: Any, made: Any, detach: bool,
                submit: Callable[[], List[int]]) -> Callable[[], Optional[int]]:
        """The task is checked first, while the caller can still roll back. Only dtss.django calls submit()."""
        spec = made[0]
        with self._submit_deadline():
            pin_keyed_deadline(spec)
            check_row(made)
            if not (is_postgres(tx) and is_remote(self.path)):  # A PostgreSQL store needs no running scheduler.
                self._hub_to_submit()
            if spec.key is None:  # A key compares the delay.
                use_start_times(made)
            self._outboxes.check_cell(spec)
            if parent := _submitter.parent_of(self, detach):
                self._outboxes.require_durable_jobs(tx, "attach a job to its parent")
            return self._outboxes.insert(tx, as_json(spec, getattr(made, "refs", ()), parent), payload_of(spec))

    def _insert_message(self, tx: Any, send: Send) -> None:
        with self._submit_deadline():
            if not (is_postgres(tx) and is_remote(self.path)):  # A PostgreSQL store needs no running scheduler.
                self._hub_to_submit("the message was not sent")
            if self._outboxes.store:
                send.check_rights(self._outboxes.send_rights)
            self._outboxes.insert_message(tx, send.row(tx), send.value)

    def _runs_inline(self) -> bool:
        """Whether the queue is inline, or the fixture dtss_inline has replaced its scheduler."""
        return not isinstance(self._hub, Hub)

    def _skip_time(self, job: int, timeout: Optional[float]) -> bool:
        """The caller is about to wait for a job. Return True if that time has passed at once for inline jobs."""
        return self._runs_inline() and cast(InlineHub, self._hub).skip_time(job, timeout)

    def _defer_to_commit(self, action: Callable[[], None]) -> bool:
        """Return True if the caller's transaction will run the action after its commit. Only dtss.django knows one."""
        return False

    async def _submit_aside(self, submit: Callable[[], R]) -> R:
        if self._is_inline:
            note_awaiting_loop()
        return await _aside(submit)

    def _for_inline(self, function: Callable[[Any], R]) -> Callable[[Any], R]:
        """Wrap a function that runs inline jobs. Only dtss.django moves them to another thread."""
        return function

    def _forked(self) -> None:
        """A child joins as a program of its own; tasks in memory are its parent's."""
        self._joining = threading.Lock()
        if self._own is not None and not self._is_inline:
            self._own.forked()
            self._own = None
            self._elsewhere = self.path is None

    @overload
    def task(self, function: Callable[P, Coroutine[Any, Any, R]]) -> AsyncTask[P, R]: ...  # type: ignore[misc]

    @overload
    def task(self, function: Callable[P, R]) -> Task[P, R]: ...  # type: ignore[misc]

    @overload
    def task(self, *, name: Optional[str] = None, raw: bool = False, remote: bool = False, durable: bool = False,
             retry_on: Exceptions = BaseException, soft_timeout: Optional[Duration] = None,
             backoff_max: Optional[Duration] = ..., backoff_factor: float = ..., **options: Any) -> _Decorator: ...

    def task(self, function: Any = None, *, name: Optional[str] = None, raw: bool = False, remote: bool = False,
             durable: bool = False, retry_on: Exceptions = BaseException, soft_timeout: Optional[Duration] = None,
             **options: Any) -> Any:
        """
        Register a function as a task. Use it as a decorator: @q.task or @q.task(retries=3).

        Options:
            name      task name (default: the function's module and name)
            retries   number of retries after a failure (default: the queue's default, or 0)
            retry_on  exception class or tuple of classes; any other exception fails the job at once (default: all)
            backoff   seconds before the first retry (default: 1)
            backoff_factor, backoff_max
                      the delay's growth with each retry, and its limit in seconds (default: 2 and 300)
            timeout   seconds that one attempt may run; requires work(processes=N) (default: no limit)
            soft_timeout
                      seconds after which dtss.SoftTimeout is raised in the function; requires work(processes=N)
            priority  jobs with a higher priority run first (default: the queue's default, or 0)
            durable   the job is suspended while it sleeps or waits for a message or a result, and resumes by running
                      the function again, without repeating its steps; see dtss_durable(7) (default: False)
            raw       the function takes and returns bytes instead of JSON values (default: False)
            remote    another program runs the task, so this queue's workers do not (default: False)

        All options of Task.options() are accepted too.
        """
        if function is None:
            return functools.partial(self.task, name=name, raw=raw, remote=remote, durable=durable, retry_on=retry_on,
                                     soft_timeout=soft_timeout, **options)
        shape = (RawShape if raw else Shape)(name or name_of(function), function)
        if "tx" in shape.signature.parameters:
            raise Error(f"{shape.name}: the parameter name tx is reserved for submit(tx=); rename the parameter")
        if self._hooks.awaited:
            require_async(shape.name, function)
        chosen = Options(strict=self.strict).changed(options, shape.names)
        task = Task(self, function, shape, chosen, _options.exception_types(retry_on))
        task._is_durable = _options._flag("durable", durable)
        if durable:
            _durable.check_options(task.name, chosen)
        soft_limit = _options.soft_timeout(soft_timeout, chosen.timeout, function)
        task._soft_timeout = None if self._ignores_timeouts else soft_limit
        task._needs_retries = retry_on is not BaseException and "retries" not in options
        if remote:
            self._remote[task.name] = shape
        elif self.tasks.setdefault(task.name, task) is not task:
            self._redefine(task)
        return task

    def _redefine(self, task: Task[Any, Any]) -> None:
        """Replace a task and its schedules if an interactive session has defined its function again."""
        old, new = self.tasks[task.name].function, task.function
        if not (is_interactive(old) and is_interactive(new) and old.__qualname__ == new.__qualname__):
            is_wrapper = "<locals>" in getattr(new, "__qualname__", "")
            raise Error(f"{task.name}: a task with this name is already registered; use name= to choose another"
                        + ", or, if a decorator has wrapped the function, use @functools.wraps in it" * is_wrapper)
        self.tasks[task.name] = task
        self._schedules = {name: each for name, each in self._schedules.items() if each.task.name != task.name}

    def around(self, middleware: Around) -> Around:
        """
        Wrap every job that a worker of this queue runs. The middleware that is registered first is the outermost.

            @q.around
            def timed(call, proceed):
                start = time.monotonic()
                try:
                    return proceed()
                finally:
                    print(call.name, time.monotonic() - start)

        If all tasks are async, the middleware can be async too, and use `await proceed()`.
        """
        self._hooks.add_around(middleware, {name: task.function for name, task in self.tasks.items()})
        return middleware

    def on_submit(self, hook: OnSubmit) -> OnSubmit:
        """Call hook(call) before each job is submitted. The hook can change call.headers, or raise an exception."""
        self._hooks.add_on_submit(hook)
        return hook

    def use_opentelemetry(self, tracer_provider: Any = None) -> None:
        """Give each run of a job a span in the trace of its submitter. Call it in both submitters and workers."""
        self._hooks.add_integration("use_opentelemetry", Tracing(tracer_provider))

    def use_sentry(self) -> None:
        """Give each job its own Sentry scope, report its final failure, and continue the trace of its submitter."""
        self._hooks.add_integration("use_sentry", Reporting())

    def every(self, when: Union[str, timedelta], **options: Any) -> _Decorator:
        """
        Run a function without arguments on a cron expression or at an interval: @q.every("*/5 * * * *").

        work() creates the schedule under the task's name. There is one schedule, however many workers start. Further
        schedules of the same function get the suffixes -2, -3 and so on. If the workers have worker tokens, call
        declare_schedules() with a submitter token instead.

        Options:
            tz       time zone of the expression, such as "Europe/Berlin" (default: UTC)
            name     name of the schedule
            overlap  if the previous job is still running: "skip" (default), "allow", "queue_one" or "cancel_old"
            missed   for times that were missed: "run_once" (default), "skip" or "run_all"

        See dtss_python(7) for missed_max, missed_within, splay, begin, end, except_days, dst_gap, dst_fold and
        on_signal.
        """
        expression = _schedule.expression("every", when)
        fields = _schedule.fields(options)

        def decorate(function: Any) -> Any:
            task = function if isinstance(function, Task) else self.task(function)
            task.shape.pack((), {})
            names = itertools.chain([task.name], (f"{task.name}-{number}" for number in itertools.count(2)))
            name = options.get("name") or next(name for name in names if name not in self._schedules)
            if name in self._schedules:
                raise Error(f"{name}: a schedule with this name is already declared; use name= to choose another")
            self._schedules[name] = _schedule.Schedule(name, expression, task, fields)
            return task
        return decorate

    def schedule(self, name: str, when: Union[str, timedelta, _schedule.When], task: Task[P, Any], /,
                 *args: P.args, **kwargs: P.kwargs) -> None:
        """
        Create or replace a schedule that submits task(*args, **kwargs). Pruning leaves it alone.

        `when` is a cron expression, a timedelta, or a dtss.When, which adds the options of every().
        """
        if not isinstance(task, Task):
            raise TypeError(f"schedule({name!r}): expected a function that is decorated with @q.task, not {task!r}")
        _schedule.put_dynamic(self, name, when, task, args, kwargs)

    def unschedule(self, name: str) -> bool:
        """Remove a schedule, and return whether it existed. The jobs that it has submitted stay."""
        with self._bounded_hub(is_change=True) as hub:
            return _schedule.remove(hub, _options.text("name", name))

    def list_schedules(self) -> List[ScheduleInfo]:
        """Return the stored schedules that this token may read, sorted by name. Their last_outcome is None."""
        return _stored_schedules.list_all(self)

    def schedule_info(self, name: str) -> Optional[ScheduleInfo]:
        """Return a stored schedule with the outcome of its last job, or None if it does not exist."""
        return _stored_schedules.read(self, name)

    def pause_schedule(self, name: str) -> None:
        """Skip the times of a schedule until resume_schedule(). The jobs that it has submitted are not affected."""
        _stored_schedules.request(self, c.DTSS_SCHEDULE_PAUSE, name)

    def resume_schedule(self, name: str) -> None:
        """Undo pause_schedule(). The skipped times do not run."""
        _stored_schedules.request(self, c.DTSS_SCHEDULE_RESUME, name)

    def run_schedule(self, name: str) -> Job[Any]:
        """Submit the job of a schedule now, even if the schedule is paused, and return the job."""
        require_step("run_schedule()")
        return _stored_schedules.run(self, name)

    def declare_schedules(self) -> None:
        """Create or update the schedules of every() without running jobs. Their jobs belong to this token."""
        self._import_tasks()
        declare(self, self._hub)

    def prune_schedules(self, modules: Optional[Sequence[str]] = None) -> List[str]:
        """
        Remove the schedules of Python tasks that every() no longer declares, and return their names.

        modules   modules, packages or task names whose schedules belong to this code
                  (default: the modules that define this queue's tasks)
        """
        self._import_tasks()
        return _schedule.prune(self._hub, [self, *filter(self._has_store_of, _queues)], modules)

    def _import_tasks(self) -> None:
        """Only the queue of dtss.django knows which modules define its tasks."""

    def _import_task(self, name: str) -> Optional[str]:
        """The queue of dtss.django imports a task that it lacks, or returns the reason why it cannot."""
        return None

    @overload
    def step(self, function: F) -> F: ...

    @overload
    def step(self, *, name: Optional[str] = None, key: _steps.Key = None, strict: bool = False,
             retries: Optional[int] = None, backoff: Duration = ...) -> Callable[[F], F]: ...

    def step(self, function: Any = None, *, name: Optional[str] = None, key: _steps.Key = None,
             strict: bool = False, retries: Optional[int] = None, backoff: Optional[Duration] = None) -> Any:
        """
        Make a function a step of the tasks that call it. Use it as a decorator: @q.step or @q.step(key="user").

        The step's return value (JSON, at most 2 MiB) is stored. When the job is retried or resumed, a completed step
        returns the stored value and does not run again. Outside a job, the function is called normally. Inside Django's
        atomic(), the value is stored when the transaction commits. With SQLAlchemy, the step must commit its changes.

        In a durable job, or with `retries`, the step's last exception is raised as dtss.StepFailed.

        Options:
            name    identifies the step (default: the function's module and name)
            key     identifies a call: the name of a parameter, True for all arguments, or a function that takes the
                    step's arguments (default: calls are matched by all their arguments and their order)
            strict  raise dtss.Error, instead of warning, if a call cannot be recorded because its thread has no job
            retries number of further tries after an exception (default: 0)
            backoff seconds before the second try; it doubles with each try, up to 5 minutes (default: 1)
        """
        if function is None:
            return functools.partial(self.step, name=name, key=key, strict=strict, retries=retries, backoff=backoff)
        return _step_calls.decorate(_steps.Step(function, name, key, strict, Policy.of(retries, backoff), self._steps))

    def submit_container(self, image: str, command: Sequence[str] = (), *, name: str = "", pull: str = "missing",
                         network: Optional[str] = None, volumes: Sequence[str] = (), entrypoint: Optional[str] = None,
                         env: Optional[Mapping[str, str]] = None, secrets: Sequence[str] = (),
                         cwd: Optional[str] = None, tags: Sequence[str] = (),
                         resources: Optional[Mapping[str, int]] = None, **options: Any) -> Job[Optional[bytes]]:
        """
        Submit a job that a dtss-agent runs in a container. Without a command, the image's own command runs.

            q.submit_container("debian:12", ["wc", "-l", "/in/log"], volumes=["/srv/in:/in:ro"], retries=2)

        entrypoint replaces the image's ENTRYPOINT and CMD; with "", the command runs directly.
        pull is "missing", "always" or "never", and network is "none", "bridge" or "host". The other options are those
        of Task.options(). The job's result is the bytes that the command wrote to $DTSS_RESULT, or None.
        """
        chosen = Options(strict=self.strict).changed({**options, "tags": tags}).resolved({})
        if None in [*chosen.debounce, *([] if name else [*chosen.concurrency, *chosen.rate])]:
            raise Error('a limit of a container job needs a key, such as concurrency={"db": 3} or debounce={"site": 5}')
        chosen = self._before_submit(_options.text("name", name), (), {}, chosen)[2]
        _requests.refuse_transaction("submit_container()", chosen.tx)
        tx = self._transaction(chosen.tx)
        call, refs = self._link(name, Packed("", b"", chosen), functools.partial(Queue._ref_of, self, tx))
        spec = base_spec(name, self.name, call.options, None)
        _container.set_container(spec, image, pull, network, volumes)
        spec.entrypoint = None if entrypoint is None else _options.text("entrypoint", entrypoint).encode()
        _container.set_process(spec, command, env or {}, secrets, cwd)
        _container.set_resources(spec, resources or {})
        if self.path is None and not self._is_inline:
            raise Error("no agent can reach an in-memory queue; pass a file path or a dtss:// URL to dtss.open()")
        made: Any = (c.dtss_task_spec * 1)(spec)
        made.refs = refs
        is_keyed = chosen.key is not None and not chosen.unique
        if replay := durable_replay():
            described = call._replace(payload=json.dumps([image, list(command), entrypoint, dict(env or {})]).encode())
            request = _children.submission(replay, self, name or "a container", [described], chosen.key is not None,
                                           lambda step: (self._submit(made, chosen.detach, step=step), ""))
            return Job(self, request.perform().jobs[0], True, is_keyed)
        if tx is None:
            return Job(self, self._submit(made, chosen.detach)[0], True, is_keyed)
        submit = functools.partial(self._submit, made, chosen.detach, is_committed=True)
        return Job(self, self._insert(tx, made, chosen.detach, submit), True)

    def job(self, id: Union[int, str, None] = None, *, key: Optional[str] = None, queue: Optional[str] = None,
            raw: bool = False) -> Job[Any]:
        """
        Return a handle for the job with this ID or Job.ref. With raw=True, its result is returned as bytes.

        Instead of `id`, pass the `key` that the job was submitted with, and its `queue` (default: this queue).
        """
        if key is not None and id is None:
            queue = self.name if queue is None else _options.text("queue", queue)
            return Job(self, ByKey(self, _options.text("key", key), queue), raw)
        if id is None or key is not None or queue is not None:
            raise TypeError("job(): expected the id or the ref of a job, or else key= and optionally queue=")
        if isinstance(id, str) and REF.fullmatch(id):
            return Job(self, Lookup(functools.partial(self._id_of, id), id.__str__), raw)
        try:
            return Job(self, int(id), raw)
        except ValueError:
            raise ValueError(f"job({id!r}): expected the id or the ref of a job") from None

    def find_job(self, key: str, *, queue: Optional[str] = None,
                 task: Union[str, Task[Any, Any], None] = None) -> Optional[Job[Any]]:
        """
        Return the newest job that was submitted with this key=, or None. `queue` and `task` are as for jobs().

        The scheduler searches its jobs from the newest on, so keep a job's ID if you look the job up often.
        """
        encoded, name = _info.filter_text("key", key), task.name if isinstance(task, Task) else task
        found = _info.find(self._bounded_hub, None, queue, name, None, None, 1, None, None, encoded)
        if not found:
            return None
        known = self.tasks.get(found[0].name)
        return Job(self, found[0].id, known is not None and known._raw)

    def _id_of(self, ref: str) -> Optional[int]:
        if ref.startswith("row-") and self.path is not None:
            return self._outboxes.find(ref[4:])
        # The caller's deadline applies, such as the timeout of result().
        for job in _info.find(lambda: nullcontext(self._hub), None, None, None, {REF_LABEL: ref}, None, 1, None, None):
            return job.id
        raise Uncommitted()

    def jobs(self, *, state: Union[str, Sequence[str], None] = None, queue: Optional[str] = None,
             task: Union[str, Task[Any, Any], None] = None, labels: Optional[Mapping[str, str]] = None,
             before: Optional[int] = None, limit: int = 100, cell: Optional[int] = None,
             retried: Optional[bool] = None) -> List[JobInfo]:
        """
        Return the newest jobs that match all given filters, newest first.

        state    a state such as "failed", or a list of states
        queue    name of a queue (default: all queues)
        task     a task or its name
        labels   labels that the job must have
        before   only jobs that are older than the job with this ID; pass the last ID of one page to get the next page
        cell     only jobs of this cell; see the man page dtss_cells(7)
        retried  False for the jobs that no manual retry has replaced, True for the others (default: both)

        If a cell is unreachable, this raises Incomplete, which has the jobs of the other cells.
        """
        name = task.name if isinstance(task, Task) else task
        return _info.find(self._bounded_hub, state, queue, name, labels, before, limit, cell, retried)

    def queues(self) -> List[QueueInfo]:
        """Return the settings and job counts of all queues, sorted by name."""
        return _limits.queues(self._hub)

    def workers(self) -> List[WorkerInfo]:
        """Return the state and load of the workers, sorted by name."""
        with self._bounded_hub() as hub:
            return _info.workers(hub)

    def pause(self, queue: Optional[str] = None) -> None:
        """Start no more jobs of a queue (default: this queue). Running jobs continue, and submitting still works."""
        _limits.set_queue(self._hub, self.name if queue is None else queue, paused=True)

    def resume(self, queue: Optional[str] = None) -> None:
        """Undo pause()."""
        _limits.set_queue(self._hub, self.name if queue is None else queue, paused=False)

    def set_queue(self, queue: Optional[str] = None, *, concurrency: Optional[int] = KEEP, rate: Optional[str] = KEEP,
                  max_waiting: Optional[int] = KEEP, weight: Optional[int] = KEEP) -> None:
        """Change the given settings of a queue (default: this queue), like `dtss queue set`. None removes a setting."""
        _limits.set_queue(self._hub, self.name if queue is None else queue, concurrency=concurrency, rate=rate,
                          max_waiting=max_waiting, weight=weight)

    def limits(self, key: Optional[str] = None) -> List[LimitInfo]:
        """Return the concurrency and rate keys that are in use or overridden, or only those with this name."""
        return _limits.limits(self._hub, key)

    def set_limit(self, key: str, *, concurrency: Optional[int] = KEEP, rate: Optional[str] = KEEP,
                  shared: bool = KEEP, owner: Optional[str] = None) -> None:
        """Override the limits that jobs specify for a key, like `dtss limit set`. None removes an override."""
        _limits.set_limit(self._hub, key, owner, concurrency=concurrency, rate=rate, shared=shared)

    def on_start(self, function: F) -> F:
        """Call a function without arguments in each process that runs jobs, before its first job. Use @q.on_start."""
        self._lifecycle.on_start.append(function)
        return function

    def on_stop(self, function: F) -> F:
        """Call a function without arguments in each process that runs jobs, after its last job. Use @q.on_stop."""
        self._lifecycle.on_stop.append(function)
        return function

    def work(self, threads: int = 1, *, processes: int = 0, prefetch: Optional[int] = None, until_idle: bool = False,
             queues: Optional[Iterable[str]] = None, tags: Sequence[str] = (), max_jobs: Optional[int] = None,
             max_memory: Optional[int] = None, stop_timeout: Optional[Duration] = None,
             name: Optional[str] = None, logs: bool = True) -> None:
        """
        Run jobs until SIGINT or SIGTERM arrives, then wait for the running jobs and return.

        threads     number of threads that run jobs
        processes   number of child processes, each running one job; a synchronous task's timeout needs them
        prefetch    maximum number of short jobs to hold in advance; 0 turns prefetching off
        until_idle  also return when no jobs are left, apart from those that wait for a message
        queues      run only jobs of these queues (default: all queues)
        tags        also run jobs that require these tags
        max_jobs    replace a child process after this many jobs (default: no limit)
        max_memory  replace a child process that uses more than this many bytes after a job (default: no limit)
        stop_timeout  after a signal, stop the running jobs after this many seconds and hand them back, without using
                    a retry (default: no limit)
        name        name of the worker; a name in use gets a suffix, and a worker token's name overrides it
        logs        copy what each job prints and logs into that job's log
        """
        if self._is_inline and not until_idle:
            raise Error("the queue is inline, so submit() runs its jobs and a worker would get none")
        if not self._is_inline:
            work(self, threads, processes, prefetch, until_idle, queues, tags, max_jobs, max_memory,
                 None if stop_timeout is None else _options.number(float, 0)("stop_timeout", stop_timeout), name,
                 _options._flag("logs", logs))


_queues: weakref.WeakSet[Queue] = weakref.WeakSet()


def _forked() -> None:
    for queue in _queues:
        queue._forked()


os.register_at_fork(after_in_child=_forked)
