# SPDX-License-Identifier: MIT
"""The packages of an earlier release."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness import SOURCE
from lab import Lab

OLD_VERSION = "0.8.0"


def add_old_packages(lab: Lab) -> str:
    """Put the packages of 0.8 into /debs on every machine, and return their version for Machine.install()."""
    debs = Path(os.environ.get("OLD_DEBS") or Path(os.environ["BUILD"], "proof/runbook", OLD_VERSION)).resolve()
    if not os.environ.get("OLD_DEBS") and not (debs / "complete").exists():
        commit = (SOURCE / "tests/compat/release" / OLD_VERSION / "commit").read_text().strip()
        with tempfile.TemporaryDirectory() as source:
            subprocess.run(["tar", "x", "-C", source], check=True,
                           input=subprocess.check_output(["git", "archive", commit], cwd=SOURCE))
            subprocess.run(["sh", "pkgconfig/deb/make.sh"], cwd=source, check=True, stdout=subprocess.DEVNULL,
                           env={**os.environ, "BUILD": "build", "OUT": str(debs), "WITH_RAFT": "no",
                                "MAKEFLAGS": f"-j{os.cpu_count()}"})
        (debs / "complete").touch()
    for package in debs.glob("*.deb"):
        shutil.copy(package, lab.debs)
    return OLD_VERSION
