# SPDX-License-Identifier: MIT
"""Workers with different code declare one schedule. Usage: declared.py KIND, for a worker of outcomes.py"""
import subprocess
import sys
from typing import Any, List

from harness import BUILD, Scheduler, same, until

OLD, NEW, EDITED = (f"{minute} 0 1 1 *" for minute in (1, 2, 3))
language, *options = sys.argv[1].split("-")
scheduler = Scheduler("sqlite:s.db", "heartbeat_ms = 100\nsuspicious_ms = 2000\noffline_ms = 2000\n", "--open-loopback")


def working() -> List[Any]:
    return [each for each in scheduler.call("/workers")["workers"] if each["max_tasks"] and each["status"] != "offline"]


def current() -> Any:
    return scheduler.call("/schedules/end")


def start(when: str) -> Any:
    known = {each["name"] for each in working()}
    worker = scheduler.site.spawn(BUILD / ("app-outcomes" if language == "c" else f"wrapper-{language}"),
                                  scheduler.link, "outcomes", *options, stdin=subprocess.PIPE,
                                  env={"WRAPPER_EVERY": when})
    until(lambda: {each["name"] for each in working()} - known, "the worker starts")
    same(current()["cron"], when)
    return worker


def stop(worker: Any, when: str) -> None:
    worker.stdin.close()
    worker.finish()
    until(lambda: current()["cron"] == when, f"the schedule is {when}")


def stop_and_keep(worker: Any, when: str) -> None:
    """The later request is answered after the scheduler has noticed the worker's end."""
    stop(worker, when)
    scheduler.submit(tags=["nobody"])
    same(current()["cron"], when)


# A deploy, after which an old worker restarts. A pause and a restart of the scheduler change nothing about that.
old, new = start(OLD), start(NEW)
stop_and_keep(old, NEW)
scheduler.dtss("schedule", "pause", "end")
old, other = start(OLD), start(OLD)
stop_and_keep(other, OLD)
scheduler.stop()
scheduler.start()
until(lambda: [each["status"] for each in working()] == ["online"] * 2, "the workers reconnect")
stop(old, NEW)
same(current()["paused"], True)

# The old worker is killed.
start(OLD).kill()
until(lambda: current()["cron"] == NEW, "the killed worker's definition is replaced")

# A rollback of all workers.
old = start(OLD)
stop_and_keep(new, OLD)

# An operator's edit outlasts the workers that leave.
new = start(NEW)
scheduler.call("/schedules", {"name": "end", "cron": EDITED, "task": {"handler": "end"}})
stop_and_keep(new, EDITED)
stop_and_keep(old, EDITED)
