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
FORGOTTEN = "running_jobs", "large_results", "slow_scheduler", "s3_storage"
MODULES = "faults/chaos/ha", "support/python", "system/files"
SCALE = os.environ.get("OUTAGE_SCALE") or "0.2"
LIMIT_S = 600


def run_side_by_side(scenarios, tmp_path, *arguments):
    """Return what each scenario has printed."""
    if subprocess.run(["unshare", "--net", "true"], capture_output=True).returncode != 0:
        assert os.geteuid() != 0 or "CI" not in os.environ, "root cannot make a network namespace"
        pytest.skip("network namespaces need root")
    env = {"PYTHONPATH": ":".join(f"{SOURCE}/tests/{folder}" for folder in MODULES), "PYTEST_CURRENT_TEST": None}
    with Site(tmp_path) as site:
        runs = []
        for name, script in scenarios.items():
            (tmp_path / name).mkdir()
            runs.append(site.spawn(sys.executable, "-B", pathlib.Path(__file__).with_name(script), name, *arguments,
                                   prefix=["unshare", "--net"], env=env, cwd=tmp_path / name))
        failures = {name: run.log() for name, run in zip(scenarios, runs) if run.wait(LIMIT_S) != 0}
        assert not failures, "\n".join(f"==== {name}\n{log}" for name, log in failures.items())
        return [run.out.read_text().strip() for run in runs]


def test_long_jobs_outlive_outages(tmp_path):
    print(f"outage: scale={SCALE}", *run_side_by_side(SCENARIOS, tmp_path, SCALE), "violations=0")


def test_forgotten_connections_repeat_no_job(tmp_path):
    run_side_by_side(dict.fromkeys(FORGOTTEN, "forgotten.py"), tmp_path)
