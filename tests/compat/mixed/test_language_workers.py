# SPDX-License-Identifier: MIT
"""Today's Go and TypeScript workers take no job from a scheduler of the last release, and start after its upgrade."""
import base64
from collections import Counter
from pathlib import Path

import pytest
from harness import Scheduler, until
from ledgers import Program, runs
from releases import NEW, OLD

MESSAGE = "the scheduler runs release 0.9, which is too old for this worker; upgrade the scheduler first"


def start_worker(site, language, server):
    if language == "go":
        return Program(site, "go", NEW, server.link, "default", threads=2).process
    package = NEW / "typescript/examples/typescript/src/index.js"
    return site.spawn("node", Path(__file__).with_name("note.cjs"), package, server.url)


def submit(server, name):
    """Both workers receive these bytes as the name. Any lost or failed attempt would end the job."""
    task = {"handler": "note", "args_base64": base64.b64encode(name.encode()).decode(), "retry": {"lost_max": 1}}
    return server.call("/tasks", task)["id"]


def restart(server, build):
    server.kill()
    server.program = build / "dtssd"
    server.start()


def progress(server, job):
    view = server.call(f"/tasks/{job}")
    return view["state"], len(view.get("attempts", []))


@pytest.mark.parametrize("language", ["go", "typescript"])
def test_a_language_worker_waits_for_the_upgrade(site, language):
    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site, program=OLD / "dtssd")
    first = submit(server, "long")
    worker = start_worker(site, language, server).prints(MESSAGE)
    assert progress(server, first) == ("ready", 0)

    restart(server, NEW)
    server.wait_state(first, "running")
    assert worker.log().count(MESSAGE) == 1

    # A cluster can fail over to a member of the last release. The worker has a free slot, which the store remembers.
    restart(server, OLD)
    second = submit(server, "second")
    until(lambda: worker.log().count(MESSAGE) == 2, "the worker notices the old scheduler")
    site.write("gate", "")
    server.wait_state(first, "succeeded")
    assert progress(server, second) == ("ready", 0)

    restart(server, NEW)
    server.wait_state(second, "succeeded")
    assert [progress(server, job) for job in (first, second)] == [("succeeded", 1)] * 2
    assert runs(site) == Counter(["long", "second"])
    assert worker.log().count(MESSAGE) == 2
