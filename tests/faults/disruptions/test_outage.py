# SPDX-License-Identifier: MIT
"""Runs the scenarios in network namespaces side by side, because they mostly wait. OUTAGE_SCALE is for outage.py."""
import os
import pathlib
import subprocess
import sys

import pytest

from harness import SOURCE, Site

SCENARIOS = {"cut_worker": "outage.py", "cut_everyone": "outage.py", "power_failure": "outage.py",
             "dead_worker": "outage.py", "moved_scheduler": "move.py"}
SCALE = os.environ.get("OUTAGE_SCALE") or "0.2"
LIMIT_S = 600


def test_long_jobs_outlive_outages(tmp_path):
    if subprocess.run(["unshare", "--net", "true"], capture_output=True).returncode != 0:
        assert os.geteuid() != 0 or "CI" not in os.environ, "root cannot make a network namespace"
        pytest.skip("network namespaces need root")
    env = {"PYTHONPATH": f"{SOURCE}/tests/faults/chaos/ha:{SOURCE}/tests/support/python", "PYTEST_CURRENT_TEST": None}
    with Site(tmp_path) as site:
        runs = []
        for name, script in SCENARIOS.items():
            (tmp_path / name).mkdir()
            runs.append(site.spawn(sys.executable, "-B", pathlib.Path(__file__).with_name(script), name, SCALE,
                                   prefix=["unshare", "--net"], env=env, cwd=tmp_path / name))
        failures = {name: run.log() for name, run in zip(SCENARIOS, runs) if run.wait(LIMIT_S) != 0}
        assert not failures, "\n".join(f"==== {name}\n{log}" for name, log in failures.items())
        print(f"outage: scale={SCALE}", *(run.out.read_text().strip() for run in runs), "violations=0")
