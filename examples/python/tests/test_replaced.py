# SPDX-License-Identifier: MIT
"""A handle notices that another job has its ID, and does not mistake a change of the scheduler's clock for that."""
import os
import shutil
from contextlib import closing

import pytest
from harness import MovingClock

import dtss


def submit(q):
    return q.task(name="nothing")(lambda: None).submit()


def assert_replaced(job):
    for _ in range(2):  # The first error must not make the handle accept the other job.
        with pytest.raises(dtss.Refused, match="the store was removed, replaced or restored"):
            job.result(10)


@pytest.mark.parametrize("store", ["memory", "sqlite:s.db"])
def test_a_handle_survives_a_change_of_the_schedulers_clock(server, store):
    if not shutil.which("faketime"):
        pytest.skip("needs faketime; run make deps-proof")
    if "libasan" in os.environ.get("LD_PRELOAD", ""):
        pytest.skip("AddressSanitizer and faketime both need to be loaded first")
    clock = MovingClock(server.site.path / "clock")
    server.stop()
    server.store, server.env = store, clock.env
    server.start()
    with closing(dtss.open(server.address)) as q:
        job = q.task(name="seven")(lambda: 7).submit()
        created = job.info().created
        clock.set(-1)
        q.work(threads=1, until_idle=True)
        assert job.result(10) == 7
        assert job.info().created < created


def test_a_handle_notices_a_restarted_in_memory_store(server):
    server.stop()
    server.store = "memory"
    server.start()
    with closing(dtss.open(server.address)) as q:
        job = submit(q)
        assert job.state == "ready"
        server.kill()
        server.start()
        assert q.task(name="other")(lambda: None).submit().id == job.id
        assert_replaced(job)


def test_a_handle_notices_a_reopened_in_memory_queue(memory):
    job = submit(memory)
    assert job.state == "ready"
    memory.close()
    assert memory.task(name="other")(lambda: None).submit().id == job.id
    assert_replaced(job)


def test_a_handle_notices_a_backup_that_was_copied_into_place(server):
    """Both schedulers start from the same files, so they have the same identity and the same epoch."""
    server.stop()
    backup = {path: path.read_bytes() for path in server.site.path.glob("s.db*") if path.is_file()}
    server.start()
    with closing(dtss.open(server.address)) as q:
        job = submit(q)
        assert job.state == "ready"
        server.stop()
        for path, data in backup.items():
            path.write_bytes(data)
        server.start()
        assert q.task(name="other")(lambda: None).submit().id == job.id
        assert_replaced(job)
