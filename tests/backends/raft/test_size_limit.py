# SPDX-License-Identifier: MIT
import runpy

from harness import SOURCE


def test_records_of_runs_do_not_fill_the_store():
    runpy.run_path(SOURCE / "tests/proof/ageing/raft.py")["main"](runs=200, parameter_bytes=50000)
