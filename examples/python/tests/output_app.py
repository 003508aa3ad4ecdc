# SPDX-License-Identifier: MIT
"""Tasks that log and emit. As a program, this is their worker: output_app.py threads|processes [STORE]"""
import logging
import os
import sys
import time
from types import SimpleNamespace

import dtss

log = logging.getLogger("app")


def wait_for(name):
    while not os.path.exists(name):
        time.sleep(0.01)


def define(q):
    def say(text):
        print(text)
        log.warning(text)
        dtss.emit(text)

    @q.task(name="run")
    def run(code):
        exec(code)

    @q.task(name="flaky", retries=2, backoff=0.001)
    def flaky():
        number = dtss.current().number
        if number != 2:
            say(f"try {number}")
        if number < 3:
            raise ValueError("again")

    @q.task(name="poll")
    def poll():
        say("polling")
        if not os.path.exists("polled"):
            open("polled", "w").close()
            raise dtss.Snooze(0.001)

    step = q.step(name="step")(say)

    @q.task(name="flow", durable=True)
    def flow():
        say("start")
        step("step")
        dtss.sleep(0.05)
        say("slept")
        say(dtss.receive("go"))

    @q.task(name="aflow", durable=True)
    async def aflow():
        say("start")
        step("step")
        await dtss.asleep(0.05)
        say("slept")
        say(await dtss.areceive("go"))

    @q.task(name="relay")
    def relay():
        return [event.value for event in run.submit("dtss.emit(1); dtss.emit(2)").stream()]

    @q.task(name="arelay")
    async def arelay():
        return [event.value async for event in (await run.asubmit("dtss.emit(1); dtss.emit(2)")).stream()]

    @q.task(name="leaf", durable=True)
    def leaf():
        dtss.receive("never")

    @q.task(name="plain")
    def plain():
        return leaf.submit().id

    @q.step(name="spawn")
    def spawn():
        return leaf.submit().id

    @q.task(name="tree", durable=True)
    def tree(waits):
        dtss.emit([leaf.submit().id, spawn(), plain.submit().result(), leaf.options(detach=True).submit().id])
        if waits:
            dtss.receive("never")

    @q.task(name="echo", durable=True)
    def echo():
        return dtss.receive("go")

    @q.task(name="fan", durable=True)
    def fan():
        awaited, other = echo.submit(), echo.submit()
        dtss.emit([awaited.id, other.id])
        return awaited.result()

    return SimpleNamespace(q=q, **q.tasks)


if __name__ == "__main__":
    define(dtss.open(sys.argv[2] if sys.argv[2:] else "jobs.db")).q.work(**{sys.argv[1]: 1})
