# SPDX-License-Identifier: MIT
"""A Go worker describes its process to each scheduler that takes its file."""
import subprocess

from conftest import OLD_JOBS
from harness import until


def listed_processes(server):
    return [listed.get("pid") for listed in server.call("/workers")["workers"]]


def test_a_go_worker_describes_itself_again_after_a_restart(store):
    server = store.owner()
    worker = store.spawn("go", "work", 1, stdin=subprocess.PIPE)
    store.submit("go")
    until(lambda: server.call(f"/tasks/{OLD_JOBS + 2}")["attempts"], "the worker gets the job")
    until(lambda: listed_processes(server) == [worker.pid], "the first description")

    server.stop()
    server.start()
    until(lambda: listed_processes(server) == [worker.pid], "the second description")
    worker.stdin.close()
    assert worker.finish() == ("", "")
