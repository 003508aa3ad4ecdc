# SPDX-License-Identifier: MIT
"""A step never returns the record of another call, and does not run a completed call again."""
import asyncio
import contextlib
import contextvars
import os
import threading

import dtss
import pytest
from test_steps import fail_once, run


@pytest.fixture(params=["worker", "inline"])
def q(request):
    queue = dtss.open(inline=request.param == "inline")
    yield queue
    queue.close()


def finish(q, function, retries=1):
    job = q.task(function, name="job", retries=retries, backoff=0.001).submit()
    q.work(until_idle=True)
    return job


def payer(q, paid, failing=(), **options):
    """Return a step that fails for these names in the first attempt."""
    def pay(name, amount=0):
        if name in failing:
            fail_once()
        paid.append(name)
        return f"receipt of {getattr(name, 'name', name)}"
    return q.step(name="pay", **options)(pay)


class Person:
    def __init__(self, name):
        self.name = name


def test_a_payroll_that_skips_the_paid_fails_until_its_step_has_a_key(q):
    paid, options = [], {}

    def payroll():
        pay = payer(q, paid, ["bob"] if not options else [], **options)
        return [pay(name) for name in ("ann", "bob", "cy") if name not in paid]

    job = finish(q, payroll, retries=5)
    assert (job.state, job.info().attempts, paid) == ("failed", 2, ["ann"]) and "key=" in job.info().error
    options.update(key="name")
    job = job.retry()
    q.work(until_idle=True)
    assert job.result() == ["receipt of bob", "receipt of cy"] and paid == ["ann", "bob", "cy"]


@pytest.mark.parametrize("key", ["name", True, lambda name: name])
def test_a_step_that_gets_a_key_keeps_its_records(q, key):
    paid = []

    def payroll():
        first = dtss.current().number == 1
        pay = payer(q, paid, ["cy"], key=None if first else key)
        return [pay(name) for name in (["ann", "bob", "cy"] if first else ["bob", "cy", "ann", "bob"])]

    assert finish(q, payroll).result() == [f"receipt of {name}" for name in ("bob", "cy", "ann", "bob")]
    assert paid == ["ann", "bob", "cy"]


@pytest.mark.parametrize("scope", ["", "x" * 300], ids=["short", "shortened"])
@pytest.mark.parametrize("second", ["cbad", "abcd", "c", "bacda"])
def test_calls_find_their_records_in_any_order(q, scope, second):
    paid = []
    pay = payer(q, paid)

    @q.step(key=True)
    def pay_all(scope):
        receipts = [pay(name) for name in ("abc" if dtss.current().number == 1 else second)]
        fail_once()
        return receipts

    assert finish(q, lambda: pay_all(scope)).result() == [f"receipt of {name}" for name in second]
    assert paid == list("abc" + second[3:])


def test_a_call_with_changed_arguments_neither_runs_nor_lets_the_job_succeed(q):
    paid = []
    pay = payer(q, paid)

    def charge():
        with contextlib.suppress(Exception):
            pay("ann", amount=dtss.current().number)
        fail_once()

    job = finish(q, charge, retries=5)
    assert (job.state, job.info().attempts, paid) == ("failed", 2, ["ann"]) and "key=" in job.info().error


def test_a_failed_call_runs_although_later_calls_have_records(q):
    paid = []

    @q.step
    async def pay(name):
        if name in "ac":
            fail_once()
        paid.append(name)
        return name

    async def payroll():
        receipts = await asyncio.gather(*map(pay, "abcd"), return_exceptions=True)
        fail_once()
        return receipts

    assert finish(q, payroll).result() == list("abcd") and paid == list("bdac")


def test_a_call_may_be_repeated_after_its_failure_in_any_attempt(q):
    paid, failures = [], {"a": 3, "c": 1}

    @q.step
    def pay(name, connection):
        failures[name] = failures.get(name, 0) - 1
        if failures[name] >= 0:
            raise OSError("no connection")
        paid.append(name)

    def payroll():
        for name in "abcd":
            for _ in range(2):
                with contextlib.suppress(OSError):
                    pay(name, object())
                    break
        assert dtss.current().number == 3

    assert finish(q, payroll, retries=2).state == "succeeded" and paid == list("bcda")


def test_the_names_of_parameters_tell_calls_apart(q):
    mark = q.step(name="mark")(lambda paid=False, sent=False, lost=False: [paid, sent, lost])

    def job():
        if dtss.current().number == 1:
            return [mark(sent=True), mark(lost=True), fail_once()]
        return mark(lost=True)

    assert finish(q, job).result() == [False, False, True]


@pytest.mark.parametrize("kind", ["argument", "in a list", "self", "closure", "bound method", "key", "key with slots"])
def test_calls_that_differ_only_in_objects_fail_in_the_first_attempt(q, kind):
    paid = []

    class Account:
        def __init__(self, name):
            self.name = name

        def pay(self, month):
            paid.append(self.name)

        unkeyed, keyed = q.step(pay), q.step(pay, name="keyed", key="month")

    class Slotted:
        __slots__ = ("name",)
        __init__, keyed = Account.__init__, Account.keyed

    pay = q.step(name="pay")(lambda people: paid.append("ann"))
    call = {"argument": lambda name: pay(Person(name)), "in a list": lambda name: pay([Person(name)]),
            "self": lambda name: Account(name).unkeyed(1), "closure": lambda name: q.step(lambda: paid.append(name))(),
            "bound method": lambda name: q.step(Account(name).pay)(1), "key": lambda name: Account(name).keyed(1),
            "key with slots": lambda name: Slotted(name).keyed(1)}[kind]
    job = finish(q, lambda: [call("ann"), call("bob")])
    assert (job.state, job.info().attempts, paid) == ("failed", 1, ["ann"]) and "key=" in job.info().error


def test_a_client_or_a_connection_is_a_valid_argument(q):
    sent = []

    @q.step
    def send(client, text):
        client.name = text
        sent.append(text)
        return text

    def job():
        client = Person("")
        return [send(client, "a"), send(client, "a"), send(Person(""), "b"), send(Person(""), "c"), fail_once()]

    assert finish(q, job).result() == ["a", "a", "b", "c", None] and sent == list("aabc")


def test_models_are_compared_by_their_fields(q):
    class Employee(pytest.importorskip("pydantic").BaseModel):
        name: str

    paid = []
    pay = payer(q, paid)

    def payroll():
        receipts = [pay(Employee(name=name)) for name in ("ab" if dtss.current().number == 1 else "bac")]
        fail_once()
        return receipts

    assert finish(q, payroll).result() == ["receipt of b", "receipt of a", "receipt of c"] and len(paid) == 3


def test_a_record_of_release_0_9_with_an_omitted_parameter_resumes(memory):
    mark = memory.step(name="mark")(lambda paid=False, sent=False: "again")

    def job():
        attempt = dtss.current()
        if attempt.number == 1:
            digests = dtss._packed.step_digest("[0,true]") + dtss._packed.step_digest('"@mark"')
            memory._hub.journal(attempt._work).add([dtss._journal.Record("mark", value=b'"stored"' + digests)])
        fail_once()
        return mark(sent=True)

    assert run(memory, job) == "stored"


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_a_step_that_its_job_cannot_record_does_not_run(memory):
    contexts, paid = [], []
    pay = payer(memory, paid)

    def job():
        contexts.append(contextvars.copy_context())
        if os.fork() == 0:
            try:
                pay("ann")
            except dtss.Error:
                os._exit(7)
            os._exit(0)
        return os.WEXITSTATUS(os.wait()[1])

    assert run(memory, job) == 7
    with pytest.raises(dtss.Error, match="has already ended"):
        contexts[0].run(pay, "bob")
    assert paid == []


def test_a_manual_retry_repeats_steps_only_after_a_success(q):
    paid, failures = [], [OSError()]
    pay = payer(q, paid)

    def job():
        pay("ann")
        if failures:
            raise failures.pop()

    second = finish(q, job, retries=0).retry()
    q.work(until_idle=True)
    assert (second.state, paid) == ("succeeded", ["ann"])
    second.retry()
    q.work(until_idle=True)
    assert paid == ["ann", "ann"]


def test_inline_jobs_of_other_threads_wait_for_the_start_hook():
    q, events = dtss.open(inline=True), []
    note = q.task(name="note")(lambda text: events.append(text))
    other = threading.Thread(target=note.submit, args=["other"])

    @q.on_start
    def connect():
        other.start()
        other.join(0.2)  # It must not finish.
        events.append("hook")

    note.submit("first")
    other.join()
    q.close()
    assert events[0] == "hook" and sorted(events[1:]) == ["first", "other"]
