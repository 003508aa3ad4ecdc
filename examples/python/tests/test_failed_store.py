# SPDX-License-Identifier: MIT
"""A worker reports a scheduler whose disk has failed, and a scheduler that a program has started is replaced."""
import os
import subprocess
import sys

import pytest

FSYNC = """
    #include <errno.h>
    #include <unistd.h>
    int fsync(int fd) { return access(BROKEN, F_OK) == 0 ? (errno = EIO, -1) : 0; }
    int fdatasync(int fd) { return fsync(fd); }
"""


@pytest.fixture
def bad_disk(place, monkeypatch):
    """Make the fsync of every dtssd fail while the file "broken" exists."""
    import dtss  # noqa: F401  sets DTSSD
    place.write("fsync.c", FSYNC)
    subprocess.run([os.environ.get("CC", "cc"), "-shared", "-fPIC", f'-DBROKEN="{place.path}/broken"', "-o", "fsync.so",
                    "fsync.c"], check=True)
    place.write("dtssd", f'#!/bin/sh\nLD_PRELOAD="$LD_PRELOAD {place.path}/fsync.so" exec {os.environ["DTSSD"]} "$@"\n')
    os.chmod("dtssd", 0o700)
    monkeypatch.setenv("DTSSD", str(place.path / "dtssd"))
    monkeypatch.setenv("ASAN_OPTIONS", os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")


def break_under_worker(place):
    place.spawn(sys.executable, "-m", "dtss", "work", "app:q", "--threads=1", log="worker")
    assert place.run("print(add.submit(1).result(50))") == "2\n"
    place.write("broken", "")
    place.begin("-c", "from app import *; add.submit(2)")


def test_a_worker_continues_with_a_new_scheduler(place, bad_disk):
    break_under_worker(place)
    place.until(lambda: "error: failed" in place.read("jobs.db.log"))
    os.unlink("broken")
    place.until(lambda: place.read("jobs.db.log").count("leading") == 2)
    assert place.run("print(add.submit(3).result(50))") == "4\n"
    assert place.read("jobs.db.log").count("exiting because the store has failed") == 1


def test_a_worker_logs_a_failed_scheduler_once(place, bad_disk, server):
    place.write("app.py", place.read("app.py").replace("jobs.db", server.address))
    break_under_worker(place)
    place.until(lambda: "the scheduler's store has failed" in place.read("worker.log"))
    with pytest.raises(subprocess.TimeoutExpired):  # A scheduler with a port stays, and the worker keeps reconnecting.
        server.process.wait(3.5)
    assert place.read("worker.log").count("store has failed") == 1
