# SPDX-License-Identifier: MIT
"""Each test runs in a process, a process group and an empty directory of its own. See dtss_hacking(7)."""
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import BUILD, SOURCE, Postgres, cleanup, redis
from harness.needs import need

TIME_LIMIT_S = 180
TEARDOWN_LIMIT_S = 60
JOBS_PER_CPU = 3  # The tests spend most of their time waiting.
JOBS_MAX = 8  # More would disturb those that wait for something to happen in time.
# The leader of a test's process group. SIGALRM fails the test with a traceback, and SIGKILL ends one that cannot react.
WATCHDOG = 'trap "" ALRM; sleep "$1"; kill -ALRM 0; sleep "$2"; kill -KILL 0'
GROUP, DIRECTORY = pytest.StashKey[int](), pytest.StashKey[str]()

if "DTSS_SOURCE" not in os.environ:  # make has not started this run.
    os.environ.update(DTSS_SOURCE=str(SOURCE), DTSS_BUILD=str(BUILD), PYTHONPATH=str(SOURCE / "tests/support/python"),
                      PATH=f"{BUILD}/bin:{os.environ['PATH']}:{os.environ.get('TOOLS', BUILD / 'tools')}")
STAGE = os.environ.setdefault("DTSS_STAGE", str(BUILD / "stage"))
sys.path.insert(0, os.environ.setdefault("DTSS_PYTHON", str(BUILD / "python")))


def pytest_xdist_auto_num_workers() -> int:
    return min(int(os.environ.get("CHECK_JOBS") or JOBS_PER_CPU * len(os.sched_getaffinity(0))), JOBS_MAX)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    """This runs outside of the test's process, so it also cleans up after a crash."""
    marker = item.get_closest_marker("time_limit")
    limit_s = marker.args[0] if marker else TIME_LIMIT_S
    watchdog = ["sh", "-c", WATCHDOG, "watchdog", str(limit_s), str(TEARDOWN_LIMIT_S)]
    # The path is short, because tests create Unix sockets below it.
    with tempfile.TemporaryDirectory(prefix="dtss-story-", dir="/tmp", ignore_cleanup_errors=True) as directory, \
            subprocess.Popen(watchdog, preexec_fn=os.setpgrp, env={"PATH": os.defpath}) as leader:
        item.stash[GROUP], item.stash[DIRECTORY] = leader.pid, directory
        try:
            yield
        finally:
            os.killpg(leader.pid, signal.SIGKILL)


@pytest.fixture(autouse=True)
def isolation(request: pytest.FixtureRequest) -> Iterator[None]:
    os.setpgid(0, request.node.stash[GROUP])
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the test has exceeded its time limit"))
    os.chdir(request.node.stash[DIRECTORY])
    # Compilers find the staged installation, and dtss up does not find the machine's container engine.
    os.environ.update(PKG_CONFIG_PATH=f"{STAGE}/lib/pkgconfig", LD_LIBRARY_PATH=f"{STAGE}/lib",
                      DOCKER_HOST="unix:///nonexistent")
    for marker in request.node.iter_markers("needs"):
        need(*marker.args)
    with cleanup:
        yield


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call() -> None:
    """The programs of a test, some of which are pytest, must not take themselves for a part of this run."""
    for name in [name for name in os.environ if name.startswith("PYTEST_")]:
        del os.environ[name]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Generator[None, Any, None]:
    """A scenario must print nothing, except for the parts that it has skipped."""
    report = (yield).get_result()
    lines = (report.capstdout + report.capstderr).splitlines()
    must_be_silent = hasattr(item.function, "__test__") and not item.get_closest_marker("prints")
    if not (must_be_silent and report.when == "call" and report.passed and lines):
        return
    if all(line.startswith("skipped: ") for line in lines):
        report.outcome, report.longrepr = "skipped", (str(item.path), item.location[1] + 1, "; ".join(lines))
    else:
        report.outcome, report.longrepr = "failed", f"unexpected output: {lines[0]}"


@pytest.fixture
def database() -> Postgres:
    """A running PostgreSQL server of the test's own."""
    need("postgres")
    server = Postgres()
    server.start()
    return server


@pytest.fixture
def redis_url() -> str:
    """A running Redis server of the test's own, which loses no write."""
    need("redis")
    port = cleanup.reserve_port()
    redis(cleanup, Path("redis").resolve(), "127.0.0.1", port, "--appendonly", "yes", "--appendfsync", "always")
    return f"redis://127.0.0.1:{port}"


@pytest.fixture
def certificates() -> Path:
    """A directory with NAME.pem and NAME.key for each certificate of tests/support/certificates.h."""
    need("tls")
    directory = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="dtss-tls-"))
    subprocess.run([BUILD / "certificates", directory], check=True)
    return Path(directory)
