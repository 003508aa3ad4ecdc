# SPDX-License-Identifier: MIT
"""The tasks of test_durable.py and test_durable_async.py. A worker process imports them too."""
import asyncio
import contextvars
import dataclasses
import os
import sqlite3
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from types import SimpleNamespace

import dtss


@dataclasses.dataclass
class Review:
    reviewer: str
    points: tuple


def effect(text):
    with open("effects", "a") as file:
        file.write(text + "\n")


def effects():
    return Path("effects").read_text().splitlines() if os.path.exists("effects") else []


def define(q):
    def durable(function=None, **options):
        if function is None:
            return lambda function: durable(function, **options)
        return q.task(function, name=function.__name__, durable=True, **options)

    @q.around
    def report(call, proceed):
        try:
            return proceed()
        except Exception as error:
            Path(f"middleware-saw-{type(error).__name__}").touch()
            raise

    @q.step(name="note")
    def note(text):
        effect(text)
        return text

    @q.step(name="anote")
    async def anote(text, seconds=0.0):
        await asyncio.sleep(seconds)
        effect(text)
        return text

    @q.task(name="summarize")
    def summarize(part):
        effect(f"summarize {part}")
        if os.path.exists(f"broken-{part}"):
            raise ValueError(f"cannot summarize {part}")
        return part.upper()

    @durable
    def publish(doc, timeout=3 * 86400):
        parts = summarize.submit_many([(word,) for word in doc.split()])
        draft = note(" ".join(parts.results()))
        try:
            review = dtss.receive("review", timeout=timeout)
        except TimeoutError:
            return "expired"
        dtss.sleep(review["delay"])
        return note(f"upload {draft} {parts.progress().done}")

    @durable
    def collect(count):
        return [dtss.receive("item") for _ in range(count)]

    @durable
    def delegate():
        return collect.submit(1).result()

    @durable
    def typed():
        try:
            dtss.receive("review", Review)
        except dtss.Error as error:
            return [str(error), repr(dtss.receive("review", Review))]

    def review_kind():
        return dict if os.path.exists("deployed") else Review

    @durable
    def reviewed():
        note("before")
        return [repr(dtss.receive("review", review_kind())), dtss.receive("review")]

    @durable(retries=1, backoff=0.01)
    async def areviewed():
        return repr(await dtss.areceive("review", Review))

    @durable
    def retyped():
        note(repr(dtss.receive("review", int if os.path.exists("deployed") else str)))
        dtss.receive("go")

    @durable
    def compensating():
        try:
            dtss.receive("review", Review)
        except dtss.Error:
            note("refund")
            raise

    @q.task(name="blob")
    def blob():
        return "x" * 1000000

    @durable
    def greedy():
        blob.submit_many([()] * 17).results()

    @durable
    def restless():
        if not os.path.exists("deployed"):
            dtss.sleep(0.001)
        dtss.receive("go")

    @durable
    def stubborn():
        try:
            with suppress(BaseException):
                dtss.receive("go")
            return note("after")
        finally:
            note("cleanup")

    @durable
    def tell(id, count):
        for _ in range(count):
            q.job(id).send("item", "same")
            dtss.sleep(0.001)
        q.job(id).result()
        try:
            q.job(id).send("item", "late")
        except dtss.Refused as error:
            dtss.sleep(0.001)
            return error.reason

    @q.task(name="plain_tell", retries=1, backoff=0.001)
    def plain_tell(id):
        q.job(id).send("item", "once")
        if dtss.current().number == 1:
            raise OSError("again")

    @q.step(name="charge", retries=2, backoff=0.01)
    def charge(failures):
        note("reserve")
        effect("charge")
        if effects().count("charge") <= failures:
            raise ConnectionError("the bank is down")
        return "paid"

    @durable(retries=1, backoff=0.001)
    def saga(failures, catches=True):
        try:
            charge(failures)
        except dtss.StepFailed as error:
            if not catches:
                raise
            note("refund")
            dtss.sleep(0.001)
            return [error.step, error.error_type, error.message]
        return note("ship")

    @q.step(name="poll", key="what")
    def poll(what):
        effect("poll")
        if effects().count("poll") < 3:
            raise LookupError
        return what

    @durable
    def patient():
        while True:
            with suppress(dtss.StepFailed):
                return poll("ready")
            dtss.sleep(0.001)

    @durable
    def parent(part, catches):
        try:
            return summarize.submit(part).result()
        except dtss.Failed as error:
            if not catches:
                raise
            dtss.sleep(0.001)
            return [error.state, error.reason, error.detail]

    @durable
    def impatient():
        child = collect.submit(1)
        try:
            child.result(timeout=0.02)
        except TimeoutError:
            child.cancel()
        dtss.sleep(0.001)
        return child.id

    @durable
    def threaded():
        with ThreadPoolExecutor(1) as pool:
            for text in "abc":
                pool.submit(contextvars.copy_context().run, note, text)
            return dtss.receive("go")

    @q.step(name="wait_in_step")
    def wait_in_step():
        dtss.sleep(1)

    def in_thread():
        with ThreadPoolExecutor(1) as pool:
            pool.submit(contextvars.copy_context().run, dtss.sleep, 1).result()

    def in_transaction(action):
        with closing(sqlite3.connect("app.db")) as connection:
            connection.execute("CREATE TABLE IF NOT EXISTS t(x)")
            connection.execute("INSERT INTO t VALUES (1)")
            action(connection)

    mistakes = {"step": wait_in_step, "thread": in_thread,
                "transaction": lambda: in_transaction(lambda tx: dtss.sleep(1)),
                "tx": lambda: in_transaction(lambda tx: summarize.submit("a", tx=tx)),
                "submit": lambda: summarize.submit(uuid.uuid4().hex),
                "send": lambda: q.job(dtss.current().job).send("item", uuid.uuid4().hex),
                "arguments": lambda: note(uuid.uuid4().hex),
                "async": lambda: asyncio.run(dtss.asleep(1)),
                "retry": lambda: q.job(1).retry()}

    @durable(retries=3)
    def mistaken(kind):
        with suppress(Exception):
            mistakes[kind]()
        dtss.sleep(0.001)
        note("survived")

    @q.task(name="not_durable", retries=3)
    def not_durable():
        dtss.sleep(1)

    @durable
    def changed():
        if not os.path.exists("deployed"):
            note("old")
        dtss.receive("go")

    # ---- async ----

    @durable
    async def apublish(doc):
        first, *others = doc.split()
        parts = [await (await summarize.asubmit(first)), *await summarize.submit_many([(each,) for each in others])]
        await anote(" ".join(parts))
        review = await dtss.areceive("review", timeout=86400)
        await dtss.asleep(review["delay"])
        return await anote("upload")

    @durable
    async def gathered(group):
        async def branch(name, seconds):
            await anote(name, seconds)
            return await dtss.areceive("item")

        if not group:
            return await asyncio.gather(branch("slow", 0.05), branch("fast", 0), dtss.asleep(0))
        async with asyncio.TaskGroup() as tasks:
            started = [tasks.create_task(each) for each in (branch("slow", 0.05), branch("fast", 0), dtss.asleep(0))]
        return [each.result() for each in started]

    @durable
    async def fan_out(count):
        async def one(number):
            return await (await collect.asubmit(1))
        return await asyncio.gather(*map(one, range(count)))

    @durable
    async def race():
        tasks = {asyncio.ensure_future(dtss.areceive(name)): name for name in ("a", "b")}
        (winner,), (loser,) = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        loser.cancel()
        await anote(f"{tasks[winner]} wins")
        await dtss.areceive("go")
        return [winner.result(), await dtss.areceive(tasks[loser])]

    @durable
    async def limited(seconds):
        try:
            first = await asyncio.wait_for(dtss.areceive("item"), seconds)
        except asyncio.TimeoutError:
            first = await anote("timed out")
        return [first, await dtss.areceive("item")]

    @q.step(name="hang")
    async def hang():
        effect("hang")
        if effects().count("hang") == 1:
            await asyncio.sleep(60)
        return "shipped"

    @durable
    async def limited_step():
        try:
            outcome = await asyncio.wait_for(hang(), 0.05)
        except asyncio.TimeoutError:
            outcome = await anote("refunded")
        await dtss.asleep(0.001)
        return outcome

    @durable
    async def request_and_reply():
        async def request():
            await asyncio.sleep(0.05)
            await q.job(dtss.current().job).asend("reply", "pong")
        return (await asyncio.gather(dtss.areceive("reply"), request()))[0]

    @q.step(name="acharge", retries=1, backoff=0.01)
    async def acharge():
        effect("charge")
        raise ValueError("declined")

    @durable
    async def asaga():
        outcomes = await asyncio.gather(acharge(), anote("other", 0.02), return_exceptions=True)
        await dtss.asleep(0.001)
        return list(map(str, outcomes))

    @durable
    async def blocking():
        dtss.sleep(1)

    return SimpleNamespace(**locals())


if __name__ == "__main__":
    define(dtss.open("jobs.db")).q.work(**{sys.argv[1]: 1})
