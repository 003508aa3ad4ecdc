# SPDX-License-Identifier: MIT
"""The stand-in itself. Each check also runs without it, to show that the check can tell the two systems apart."""
import os
import re
import resource
import subprocess
import sys
from pathlib import Path

import pytest
from harness import BUILD, is_alive, until

HERE = Path(__file__).parent
PLAIN = {**os.environ, "LD_PRELOAD": "", "PYTHONPATH": ""}


def verdicts(command, env, directory):
    output = subprocess.check_output(command, env=env, cwd=directory, text=True, timeout=60)
    return dict(line.split() for line in output.splitlines())


@pytest.mark.parametrize("env, expected", [(None, "refused"), (PLAIN, "present")], ids=["standin", "linux"])
def test_the_calls_of_linux_are_refused(tmp_path, env, expected):
    found = verdicts([BUILD / "dtss-linux-probe"], env, tmp_path)
    assert found == dict.fromkeys(found, expected)
    assert set(re.findall(r"^REPLACE\(([a-z]\w+)", (HERE / "standin/missing.c").read_text(), re.M)) < set(found)


@pytest.mark.parametrize("env, expected", [(None, "macOS"), (PLAIN, "Linux")], ids=["standin", "linux"])
def test_python_sees_the_differences(tmp_path, env, expected):
    # Python inherits an ignored SIGIO, so env restores the default.
    found = verdicts(["env", "--default-signal=IO", sys.executable, HERE / "differences.py"], env, tmp_path)
    assert found and found == dict.fromkeys(found, expected)


def test_the_limits_are_those_of_macos():
    assert resource.getrlimit(resource.RLIMIT_NOFILE)[0] == 256
    assert os.path.islink(os.environ["TMPDIR"].rstrip("/")) and len(os.path.realpath(os.environ["TMPDIR"])) >= 56


def test_the_harness_tells_live_processes_from_dead_ones():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        assert is_alive(child.pid)
        child.kill()
        until(lambda: not is_alive(child.pid), "the zombie counts as dead")
    assert not is_alive(child.pid)
