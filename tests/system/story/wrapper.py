# SPDX-License-Identifier: MIT
"""What tests/system/story/wrappers.c asks of each language, in Python. wrapper.go lists the commands."""
import logging
import os
import signal
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path

import dtss

q = dtss.open(sys.argv[1])
SHARED = ("greet", "unlucky", "parent")  # Other languages submit and run these too.


def task(function):
    return q.task(name=function.__name__, raw=function.__name__ in SHARED)(function)


def note(file, line=""):
    with open(file, "a") as out:
        out.write(f"{line}\n")


def until(condition):
    while not condition():
        time.sleep(0.001)


@task
def greet(payload):
    return b"hello, " + payload


@task
def parent(payload):
    return greet.submit(dtss.current().owner.encode()).result()


@task
def unlucky(payload):
    if dtss.current().number < 3:
        raise ValueError("no luck")
    return b"attempt %d" % dtss.current().number


@task
def mark(number):
    note("marks", number)
    return number


@q.step
def step(name):
    note("marks", name)
    return name + "."


@task
def steps(number):
    said = step("one") + step("two")
    if dtss.current().number == 1:
        raise ValueError("no luck")
    return said + step("three")


@task
def meet(number):
    note("met", number)
    until(lambda: Path("met").read_text().count("\n") >= 2)
    return "met"


@task
def slow(number):
    note("slow")
    time.sleep(2.5)
    return "stopped" if dtss.current().stopping else f"attempt {dtss.current().number}"


@task
def endless():
    note("begun")
    until(lambda: dtss.current().stopping)
    note("stopped")


def note_process(payload):
    """A child process that is killed cannot remove its file, so silence.py also looks for the process."""
    Path(f"{payload.decode()}.pid").write_text(str(os.getpid()))
    note(payload.decode())


def end(payload):
    when, how = payload.decode().split("-")
    with suppress(dtss.Stopped):  # Only a child process gets this exception.
        note_process(payload)
        until(lambda: when == "now" or (sys.argv[3] == "threads" and dtss.current().stopping))
    if when == "lost":
        os.remove(payload)
    if how != "succeed":
        raise {"fail": ValueError("no luck"), "fatal": dtss.Fatal("no luck"), "retry": dtss.Retry(after=3600),
               "snooze": dtss.Snooze(3600)}[how]


def deaf(payload):
    """It never asks whether it should stop."""
    def pass_gate():
        with suppress(dtss.Stopped):
            note_process(payload)
            until(Path("gate").exists)

    if payload == b"deaf-step":  # The step must begin while the attempt has its lease, and is recorded afterwards.
        q.step(name="step")(pass_gate)()
        with suppress(TimeoutError):
            q.job(1).result(0.01)
    else:
        pass_gate()
    os.remove(payload)
    return b"done"


async def blocking(payload):
    return deaf(payload)


def call(payload):
    """See stopping.py."""
    def pass_gate():
        note(what)
        until(Path("gate").exists)
        os.remove(what)

    what = payload.decode()
    if what == "record":
        q.step(name="step")(pass_gate)()
        return
    pass_gate()
    {"recall": q.step(name="step")(lambda: None), "log": lambda: print("a line", file=sys.stderr),
     "progress": lambda: dtss.current().progress(1, 2), "input": lambda: q.job(2, raw=True).result(),
     "submit": lambda: greet.submit(b""), "wait": lambda: q.job(1).result()}[what]()


def outcomes(runner, *_):
    q.task(name="call", raw=True)(call)
    q.task(name="end", raw=True)(end)
    q.task(name="deaf", raw=True)(blocking if "async" in sys.argv else deaf)
    if when := os.environ.get("WRAPPER_EVERY"):
        q.every(when, tz="UTC", name="end")(q.task(name="periodic")(lambda: None))
    stop_ms = int(os.environ.get("STOP_MS", 10))
    serve(stop_timeout=None if stop_ms < 0 else stop_ms / 1000, **{runner: 16})


def work(threads):
    serve(threads=int(threads), queues=os.environ.get("WRAPPER_QUEUE", "").split() or None)


def serve(**options):
    def stop():
        sys.stdin.read()
        os.kill(os.getpid(), signal.SIGTERM)

    logging.getLogger("dtss").disabled = True
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    threading.Thread(target=stop, daemon=True).start()
    q.work(**options)


def cancel():
    job = endless.submit()
    until(Path("begun").exists)
    job.cancel()
    print(job.state)


def eta():
    job = greet.options(delay=5400).submit(b"")
    estimate = job.eta()
    hours = [int((at.likely.timestamp() - time.time()) / 3600) if at else -1
             for at in (estimate.start, estimate.finish)]
    print(estimate.status, *hours, estimate.note.split(":")[0])


def do(name, count, attempts):
    submit = q.tasks[name].options(retries=int(attempts) - 1, backoff=0.01).submit
    for job in [submit(b"%d" % i if name in SHARED else i) for i in range(int(count))]:
        try:
            print(job.result().decode() if name in SHARED else job.result())
        except dtss.Failed as error:
            print(f"task {job.id}: {error.state}: {error.detail.replace('ValueError: ', '')}")


def result(id):
    print("waiting", flush=True)
    q.job(int(id), raw=True).result()
    print("done")


def jobs(limit, before, cell):
    try:
        for job in q.jobs(limit=int(limit), before=int(before) or None, cell=None if cell == "-1" else int(cell)):
            print(job.id)
    except dtss.Incomplete as error:
        print(*(job.id for job in error.jobs), *(f"without {cell}" for cell in error.missing_cells), error, sep="\n")


def reporting(function):
    def run(*arguments):
        try:
            function(*arguments)
        except dtss.Refused as error:
            print(error)
    return run


def chord(queue):
    """The connection breaks after the first job."""
    first = greet.options(queue=queue).submit(b"")
    print("submitted", flush=True)
    sys.stdin.readline()
    q.job(first.id).state
    second = greet.options(queue=queue).submit(b"")
    print("cell", second.id >> 40)
    greet.options(queue=queue, after=[first, second]).submit(b"")
    print("done")


{"work": work, "outcomes": outcomes, "cancel": cancel, "eta": eta, "do": do, "result": result, "list": reporting(jobs),
 "submit": reporting(lambda queue: greet.options(queue=queue).submit(b"")),
 "chord": reporting(chord),
 "get": reporting(lambda id: q.job(int(id)).state)}[sys.argv[2]](*sys.argv[3:])
