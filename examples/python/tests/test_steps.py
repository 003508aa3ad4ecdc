# SPDX-License-Identifier: MIT
"""How steps are identified across attempts."""
import asyncio
import contextvars
from concurrent.futures import ThreadPoolExecutor

import dtss
import pytest
from dtss._journal import Record

pytest_plugins = ["dtss.testing"]


def run(q, function, retries=1):
    job = q.task(function, retries=retries, backoff=0.001).submit()
    q.work(until_idle=True)
    return job.result()


def fail_once():
    if dtss.current().number == 1:
        raise OSError("try again")


@pytest.fixture
def payments(memory):
    paid = []

    @memory.step
    def pay(who):
        paid.append(who)
        return who

    @memory.step
    def pay_seller():
        return pay("seller")

    return paid, pay, pay_seller


def test_a_nested_step_is_scoped_by_its_parent(memory, payments):
    paid, pay, pay_seller = payments

    def order():
        seller = pay_seller()
        fail_once()
        return [seller, pay("courier")]

    assert run(memory, order) == paid == ["seller", "courier"]


@pytest.mark.parametrize("stored, expected", [
    (["pay"], ["courier"]), (["pay", "pay_seller"], ["courier"]), (["pay", "pay_seller", "pay#2"], [])])
def test_steps_stored_by_release_0_2_resume(memory, payments, stored, expected):
    paid, pay, pay_seller = payments

    def order():
        attempt = dtss.current()
        if attempt.number == 1:
            steps = [Record(name, value=b'"courier"' if "#" in name else b'"seller"') for name in stored]
            memory._hub.journal(attempt._work).add(steps)
        fail_once()
        results = [pay_seller(), pay("courier")]
        assert attempt.number == 3
        return results

    assert run(memory, order, retries=2) == ["seller", "courier"] and paid == expected


def mailer(q, **options):
    sent = []

    @q.step(**options)
    def mail(to, subject="hello"):
        sent.append(to)
        return to

    def mail_all():
        results = [mail(to) for to in "abc"[:dtss.current().number + 1] if to not in sent]
        fail_once()
        return results

    return sent, mail_all


@pytest.mark.parametrize("key", ["to", True, lambda to: to.upper()])
def test_a_key_identifies_a_step_by_its_arguments(memory, key):
    sent, mail_all = mailer(memory, key=key)
    assert run(memory, mail_all) == ["c"] and sent == ["a", "b", "c"]


def test_a_keyed_step_is_replayed_in_any_order_however_long_its_key(memory):
    calls = []
    size = memory.step(key=True)(lambda text: calls.append(text) or len(text))

    def sizes():
        results = [size("x" * n) for n in sorted([500, 501], reverse=dtss.current().number == 2)]
        fail_once()
        return results

    assert run(memory, sizes) == [501, 500] and len(calls) == 2


def test_bad_keys_are_rejected(memory):
    with pytest.raises(ValueError, match="key='who': expected"):
        memory.step(key="who")(lambda to: 1)
    with pytest.raises(dtss.Failed, match="type object cannot be part of a key"):
        run(memory, lambda: memory.step(key=True)(lambda to: 1)(object()))


@pytest.mark.parametrize("strict", [False, True])
def test_a_replay_with_different_arguments_fails(memory, strict):
    with pytest.raises(dtss.Failed, match="step mail was completed with other arguments.*key="):
        run(memory, mailer(memory, strict=strict)[1])


def test_the_fixture_fails_a_replay_with_different_arguments(memory, dtss_inline):
    with pytest.raises(dtss.Failed, match="step mail was completed with other arguments"):
        run(memory, mailer(memory)[1])


@pytest.mark.parametrize("size", [4094, 2 ** 21 - 2])
def test_equal_arguments_and_the_largest_value_pass_a_strict_step(memory, size):
    step = memory.step(strict=True)(lambda table, connection: "x" * size)

    def task():
        first = dtss.current().number == 1
        table = {"a": 1, "b": {2, 3}} if first else {"b": {3, 2}, "a": 1}
        value = step(table, object()) if first else step(connection=object(), table=table)
        fail_once()
        return len(value)

    assert run(memory, task) == size


def test_async_steps_are_recorded_and_scoped(memory):
    calls = []

    @memory.step
    async def inner(n):
        await asyncio.sleep(0.01 / n)
        calls.append(n)
        return n

    @memory.step
    async def outer(n):
        return await inner(n)

    async def task():
        results = await asyncio.gather(outer(1), outer(2))
        fail_once()
        return [*results, await inner(3)]

    assert run(memory, task) == sorted(calls) == [1, 2, 3]


def test_a_step_in_a_thread_pool_is_recorded_or_says_why_not(memory, caplog):
    calls = []
    step = memory.step(key=True)(lambda n: calls.append(n))
    strict = memory.step(strict=True)(lambda: None)

    def task():
        with ThreadPoolExecutor(2) as pool:
            pool.submit(contextvars.copy_context().run, step, "with context").result()
            pool.submit(step, "without").result()
            assert "is not recorded" in str(pool.submit(strict).exception())
        fail_once()

    run(memory, task)
    assert calls == ["with context", "without", "without"]
    assert caplog.text.count("is not recorded: it was called in a thread that belongs to no job") == 2
