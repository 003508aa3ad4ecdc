# SPDX-License-Identifier: MIT
"""Middleware, on_submit hooks, headers and the trace context."""
import contextvars
import sqlite3

import pytest

import dtss

PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def test_middleware_wraps_plain_and_async_tasks_in_order(memory):
    seen, tenant = [], contextvars.ContextVar("tenant")

    @memory.around
    def outer(call, proceed):
        seen.append((call.name, call.queue, call.args, dtss.current().job))
        tenant.set(call.headers["tenant"])
        return f"[{proceed()}]"

    @memory.around
    def inner(call, proceed):
        call.args = (call.args[0].upper(),)
        return f"({proceed()})"

    @memory.task(name="plain", headers={"tenant": "a"})
    def plain(text):
        return text + tenant.get()

    @memory.task(name="coroutine", headers={"tenant": "b"}, queue="slow")
    async def coroutine(text):
        return text + tenant.get()

    jobs = [plain.submit("x"), coroutine.submit("y")]
    memory.work(until_idle=True)
    assert [job.result() for job in jobs] == ["[(Xa)]", "[(Yb)]"]
    assert seen == [("plain", "default", ("x",), 1), ("coroutine", "slow", ("y",), 2)]


def test_middleware_can_change_the_outcome(memory):
    @memory.around
    def give_up(call, proceed):
        try:
            return proceed()
        except KeyError as error:
            raise dtss.Fatal(f"unknown {error}") from error

    job = memory.task(name="look_up", retries=3)(lambda: {}["user"]).submit()
    memory.work(until_idle=True)
    assert (job.info().error, job.info().attempts) == ("unknown 'user'", 1)


def test_async_middleware_requires_async_tasks(memory):
    @memory.around
    async def double(call, proceed):
        return 2 * await proceed()

    @memory.task
    async def three():
        return 3

    job = three.submit()
    memory.work(until_idle=True)
    assert job.result() == 6
    with pytest.raises(dtss.Error, match="plain: async middleware cannot wrap"):
        memory.task(name="plain")(lambda: 1)
    other = dtss.open()
    other.task(name="plain")(lambda: 1)
    with pytest.raises(dtss.Error, match="plain: async middleware cannot wrap"):
        other.around(double)
    with pytest.raises(TypeError, match=r"parameters \(call, proceed\)"):
        other.around(lambda call: None)


def test_on_submit_sets_headers_that_an_idempotency_key_ignores(any_store):
    requests = iter("abcdef")

    @any_store.on_submit
    def add_request(call):
        if call.args == ("forbidden",):
            raise PermissionError(call.name)
        call.headers["request"] = next(requests)

    @any_store.task(headers={"origin": "web"})
    def echo(text):
        return dtss.current().headers

    first, again = (echo.options(key="once").submit("x") for _ in range(2))
    many = echo.submit_many([("y",), ("z",)])
    with pytest.raises(PermissionError):
        echo.submit("forbidden")
    any_store.work(until_idle=True)
    assert again.id == first.id and first.result() == {"origin": "web", "request": "a"}
    assert [headers["request"] for headers in many.results()] == ["c", "d"]
    assert len(any_store.jobs()) == 3


def test_the_trace_context_flows_through_jobs(any_store, monkeypatch):
    @any_store.task
    def child():
        return dtss.current().headers

    @any_store.task
    def parent():
        return child.submit().result()

    untraced = parent.submit()
    monkeypatch.setenv("TRACEPARENT", "garbage")
    malformed = child.submit()
    monkeypatch.setenv("TRACEPARENT", PARENT)
    monkeypatch.setenv("TRACESTATE", "vendor=1")
    traced, explicit = parent.submit(), parent.options(headers={"traceparent": PARENT[:-1] + "0"}).submit()
    any_store.work(until_idle=True)
    assert traced.result() == {"traceparent": PARENT, "tracestate": "vendor=1"}
    assert explicit.result() == {"traceparent": PARENT[:-1] + "0"}
    assert untraced.result() == malformed.result() == {}


def test_headers_pass_through_a_transaction(on_file):
    on_file.on_submit(lambda call: call.headers.update(request="7"))
    echo = on_file.task(name="echo")(lambda: dtss.current().headers)
    with sqlite3.connect("app.db") as db:
        job = echo.submit(tx=db)
    on_file.work(until_idle=True)
    assert job.result() == {"request": "7"}
