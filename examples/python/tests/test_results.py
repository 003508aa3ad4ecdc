# SPDX-License-Identifier: MIT
"""The cost of storing and fetching a result."""
import struct
from pathlib import Path

import pytest

import dtss


def commits():
    """The header of SQLite's WAL index counts transactions."""
    return struct.unpack_from("I", Path("jobs.db-shm").read_bytes(), 8)[0]


def test_a_result_and_its_success_share_a_commit(place, on_file):
    place.write("gate.py", """
        from app import *
        @q.task(name="gate")
        def gate(name):
            while not os.path.exists(name):
                time.sleep(0.001)
            return name
    """)
    place.begin("-m", "dtss", "work", "gate:q", "--threads", "1")
    gate = on_file.task(name="gate")(lambda name: None)

    def cost(name):
        job = gate.submit(name)
        place.until(lambda: job.state == "running")
        before = commits()
        place.write(name, "")
        assert job.result(30) == name
        return commits() - before

    assert any(cost(str(number)) == 1 for number in range(10))  # The scheduler also commits on its own.


@pytest.mark.parametrize("value", [None, b"", b"42", b"x" * 3000, b"x" * 70000], ids=lambda v: str(v and len(v)))
def test_a_short_result_takes_one_request(on_file, monkeypatch, value):
    job = on_file.task(name="value", raw=True)(lambda payload: value).submit(b"")
    on_file.work(until_idle=True)
    assert job.result() == value
    if len(value or b"") < 2048:
        made, call = [], dtss._native.Hub._call
        monkeypatch.setattr(dtss._native.Hub, "_call", lambda *arguments: made.append(1) or call(*arguments))
        assert any(made.clear() or job.result() == value and len(made) == 1 for _ in range(10))  # The hub may be busy.
