# SPDX-License-Identifier: MIT
"""Real programs in a directory of their own, with a real scheduler that the first of them begins."""
import importlib
import inspect
import os
import re
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[3] / "tests/support/python"))
from harness import Scheduler, Site, until  # noqa: E402

APP = """
    import os, sys, time
    import dtss
    q = dtss.open("jobs.db")

    @q.task
    def add(a, b=1):
        return a + b

    @q.task(retries=2, backoff=0.01)
    def fail(what):
        with open("tries", "a") as file:
            file.write("x")
        raise ValueError(what)
"""


def pytest_runtest_setup(item):
    """The AddressSanitizer of GCC 12 does not lock its allocator around fork(), so a child can hang."""
    if "libasan" not in os.environ.get("LD_PRELOAD", ""):
        return
    source = inspect.getsource(item.function)
    has_worker_processes = "threads=" not in item.name and re.search(r'processes[="]', source)
    forks_itself = re.search(r"fork|preexec_fn|gevent\.monkey", source)  # With gevent, subprocess calls os.fork().
    if has_worker_processes or forks_itself:
        pytest.skip("forks, which is not safe under AddressSanitizer")


class Place(Site):
    def begin(self, *arguments, **options):
        """python3 ARGUMENTS"""
        return self.spawn(sys.executable, *arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options)

    def run(self, text):
        """What a program prints that begins with `from app import *`."""
        program = self.begin("-c", "from app import *\n" + textwrap.dedent(text))
        out, err = program.communicate(timeout=60)
        assert program.returncode == 0, err
        return out

    def dtss(self, *arguments, store="jobs.db"):
        """Run the dtss command on the store and return its output."""
        return self.spawn("dtss", *arguments, "--path", store).finish()[0]

    def until(self, condition):
        until(condition, seconds=30)


@pytest.fixture
def place(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Place(tmp_path) as made:
        made.write("app.py", APP)
        yield made


@pytest.fixture
def memory():
    """An in-memory queue."""
    import dtss
    q = dtss.open()
    yield q
    q.close()


@pytest.fixture
def on_file(place):
    """A queue on the store that place.dtss() uses."""
    import dtss
    q = dtss.open("jobs.db")
    yield q
    q.close()


@pytest.fixture(params=["memory", "on_file"])
def any_store(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def server(tmp_path, request):
    """A scheduler, with its address. Its leases are short, unless a parameter gives their length."""
    lease_ms = getattr(request, "param", 1000)
    import dtss  # noqa: F401  says where the program is
    with Site(tmp_path) as site:
        scheduler = Scheduler("sqlite:s.db", f"lease_ms = {lease_ms}\nheartbeat_ms = 100\nkill_grace_ms = 100\n",
                              "--open-loopback", site=site, program=os.environ["DTSSD"])
        scheduler.address = scheduler.link
        yield scheduler


@pytest.fixture(params=os.environ.get("PYDANTIC", "pydantic").split())
def pydantic(request):
    return (importlib.import_module if os.environ.get("CI") else pytest.importorskip)(request.param)


@pytest.fixture
def python_with():
    """Return an interpreter that has a module. make deps installs the modules for the system's interpreter."""
    def find(module):
        for python in sys.executable, "/usr/bin/python3":
            if subprocess.run([python, "-c", f"import {module}"], stderr=subprocess.DEVNULL).returncode == 0:
                return python
        (pytest.fail if os.environ.get("CI") else pytest.skip)(f"needs {module}; run make deps")
    return find


@pytest.fixture(params=["inline", "threads", "processes"])
def flows(request, place):
    """The tasks of durable_app.py, inline or with a worker that has a single thread or process."""
    import dtss
    import durable_app
    q = dtss.open("jobs.db", inline=request.param == "inline")
    app = durable_app.define(q)
    app.mode, app.effects = request.param, durable_app.effects
    app.waits = lambda job, reason="awaiting_message": place.until(lambda: job.info().reason == reason)
    if request.param != "inline":
        place.begin(durable_app.__file__, request.param)
    yield app
    q.close()


@pytest.fixture(params=["inline", "threads", "processes"])
def talkers(request, place):
    """Like flows, for the tasks of output_app.py."""
    import dtss
    import output_app
    q = dtss.open("jobs.db", inline=request.param == "inline")
    if request.param != "inline":
        place.spawn(sys.executable, output_app.__file__, request.param)
    yield output_app.define(q)
    q.close()
