# SPDX-License-Identifier: MIT
"""Jobs, steps, results and an outbox. The argument is the address of an empty scheduler."""
import asyncio
import logging
import sqlite3
import sys

import dtss

logging.disable()
q = dtss.open(sys.argv[1], queue="mail")


@q.task(name="add", priority=1)
def add(a, b=0):
    return a + b


@q.task(name="upper", raw=True)
def upper(data):
    return data.upper()


@q.task
def fails():
    raise ValueError("no luck")


@q.step
def first():
    return dtss.current().number


@q.task(retries=1, backoff=0.001)
def steps():
    ran_in = first()
    if dtss.current().number == 1:
        raise RuntimeError("try again")
    return {"step": ran_in, "attempt": dtss.current().number}


def error_of(function, *args):
    try:
        return function(*args)
    except (dtss.Error, TimeoutError, TypeError) as error:
        return type(error).__name__


async def awaited(job):
    return await job


keyed = add.options(key="k")
jobs = [keyed.submit(40, b=2), keyed.submit(40, b=2), upper.submit(b"bytes"), steps.submit(), fails.submit()]
jobs.append(add.options(after=[jobs[-1]]).submit(1))
many = add.submit_many([(1, 2), (3, 4)])
print(add(1, 2), error_of(keyed.submit, 1), error_of(add.submit), dtss.current())

later = add.options(delay=3600).submit(1)
print(later.state, bool(later.why()), error_of(later.result, 0))
later.cancel()

# The payload stays in stores and outboxes, so workers of later releases depend on its format.
db = sqlite3.connect("app.db")
in_outbox = add.submit(5, b=6, tx=db)
print(db.execute("SELECT payload FROM dtss_outbox").fetchall(), error_of(lambda: in_outbox.id))
db.commit()
print(in_outbox.id)

q.work(2, until_idle=True)
for job in [*jobs, later, in_outbox]:
    print(job.id, job.state, error_of(job.result))
try:
    jobs[4].result()
except dtss.Failed as failed:
    print(failed.state, failed.detail)
print(many.results(), many.progress(), q.job(1).result(), asyncio.run(awaited(jobs[0])))
q.close()
