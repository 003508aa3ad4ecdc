# SPDX-License-Identifier: MIT
"""Retries, the inline mode, worker processes and schedules. The argument is the address of an empty scheduler."""
import logging
import sys
import time
from datetime import timedelta

import dtss

logging.disable()
q, inline = dtss.open(sys.argv[1]), dtss.open(inline=True)


def deliver(to: str) -> str:
    print("retries left:", dtss.current().retries_left)
    if dtss.current().retries_left:
        raise ConnectionError("down")
    return f"sent to {to}"


@q.task(name="slow", soft_timeout=0.05, queue="slow")
def slow() -> None:
    time.sleep(600)


options = dict(name="deliver", retries=2, retry_on=ConnectionError, backoff=0.001, backoff_factor=3, backoff_max=0.002)
print(inline.task(**options)(deliver).submit("ann").result())
task = q.task(**options)(deliver)
job = task.options(key="bob").submit("bob")
print(q.find_job("bob").id == job.id, q.find_job("nobody"))
while job.state != "succeeded":
    q.work(1, until_idle=True, queues=[q.name])
print(job.result())
job = slow.submit()
while job.state != "failed":
    q.work(processes=1, until_idle=True)
print(dtss.SoftTimeout.__name__ in job.info().error, {worker.cordoned for worker in q.workers()})

q.schedule("hourly", timedelta(hours=1), task, "cy")
q.schedule("leap", dtss.When("0 0 29 2 *", tz="UTC", missed="skip"), task, to="dan")
print(q.prune_schedules(["deliver"]), [q.unschedule(name) for name in ("hourly", "leap", "leap")])
q.close()
