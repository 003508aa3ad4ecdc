# SPDX-License-Identifier: MIT
"""Hooks, limits and jobs as arguments. The argument is the address of an empty scheduler."""
import logging
import sys

import dtss

logging.disable()
q = dtss.open(sys.argv[1])
statuses = [429, 200]


@q.on_submit
def add_tenant(call):
    call.headers["tenant"] = "acme"


@q.around
def announce(call, proceed):
    print("starting", call.name, "for", call.headers["tenant"])
    return proceed()


@q.task(name="api", retries=3, retry_on=(ConnectionError,), concurrency={"api": 1}, rate={"crm": "100/s"})
def api():
    status = statuses.pop(0)
    if status == 429:
        raise dtss.Snooze(0.01)
    return status


@q.task(name="count", fair_key=lambda text: text)
def count(text):
    return len(text.split())


@q.task(name="report")
def report(counts, title):
    return f"{title}: {sum(counts)} words"


@q.task(name="send", queue="mail", retries=3, labels=lambda to: {"to": to})
def send(to):
    raise dtss.Fatal("mailbox full")


for submit in (api.submit, lambda: report.submit([count.submit("a b"), count.submit("c d e")], "total")):
    job = submit()
    while job.state != "succeeded":
        q.work(1, until_idle=True)
    print(job.id, job.result())
send.submit("ann")
q.work(1, until_idle=True)
q.pause("mail")
for info in q.jobs(state="failed", labels={"to": "ann"}):
    print(info.id, info.name, info.error, q.job(info.id).retry().state)
q.close()
