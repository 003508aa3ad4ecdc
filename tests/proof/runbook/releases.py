# SPDX-License-Identifier: MIT
"""The packages of the last release."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness import SOURCE
from lab import Lab

COMMIT = (SOURCE / "tests/compat/last/commit").read_text().strip()


def add_old_packages(lab: Lab) -> str:
    """Put the packages of the last release into /debs on every machine. Return their version for Machine.install()."""
    debs = Path(os.environ.get("OLD_DEBS") or Path(os.environ["BUILD"], "proof/runbook", COMMIT)).resolve()
    if not os.environ.get("OLD_DEBS") and not (debs / "complete").exists():
        with tempfile.TemporaryDirectory() as source:
            subprocess.run(["tar", "x", "-C", source], check=True,
                           input=subprocess.check_output(["git", "archive", COMMIT], cwd=SOURCE))
            subprocess.run(["sh", "pkgconfig/deb/make.sh"], cwd=source, check=True, stdout=subprocess.DEVNULL,
                           env={**os.environ, "BUILD": "build", "OUT": str(debs), "WITH_RAFT": "no",
                                "MAKEFLAGS": f"-j{os.cpu_count()}"})
        (debs / "complete").touch()
    for package in debs.glob("*.deb"):
        shutil.copy(package, lab.debs)
    package, = debs.glob("dtss_*.deb")
    return package.name.split("_")[1]
