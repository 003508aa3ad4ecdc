# SPDX-License-Identifier: MIT
"""Each kind of store and of file storage that a release has recorded in tests/compat/data opens with today's programs.

The scripts that have recorded the data check it too. They use the package in DTSS_PYTHON, and the files in DTSS_STAGE.
"""
import os
import subprocess
import sys

import pytest

from harness import BUILD, SOURCE, scenario
from harness.needs import need

pytestmark = pytest.mark.time_limit(900)

COMPAT = SOURCE / "tests/compat"
LIBRARY_PATH = os.environ.get("LD_LIBRARY_PATH", "")  # make check-sqlite sets it, and a test's own would replace it.


def check_each_release(script: str, kind: str, archive: str) -> None:
    archives = sorted(COMPAT.glob(f"data/{os.environ.get('DTSS_TEST_RELEASE') or '*'}/{archive}.tar.xz"))
    assert archives, f"no release has recorded {archive}"
    env = {**os.environ, "PYTHONPATH": f"{os.environ['PYTHONPATH']}:{COMPAT}/mixed", "LD_LIBRARY_PATH": LIBRARY_PATH}
    for path in archives:
        subprocess.run([sys.executable, "-B", script, "check", BUILD, path.parent, kind], cwd=COMPAT / "release",
                       env=env, check=True)


@scenario
@pytest.mark.parametrize("kind", ["sqlite", "postgres", "redis", "raft"])
def stores_of_each_release_open_whole_and_continue(kind: str) -> None:
    if kind != "sqlite":
        if os.environ.get("DTSS_TEST_STORE", kind) != kind:
            pytest.skip("DTSS_TEST_STORE selects another store")
        need(kind)
    check_each_release("stores.py", kind, kind)


@scenario
@pytest.mark.parametrize("kind", ["directory", pytest.param("s3", marks=pytest.mark.needs("weed"))])
def files_of_each_release_are_read_and_kept(kind: str) -> None:
    check_each_release("files.py", kind, f"files-{kind}")
