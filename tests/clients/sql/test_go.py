# SPDX-License-Identifier: MIT
"""Runs *_test.go. Debian installs the drivers for GOPATH mode, so the module needs no dependency."""
import os
import shutil
import subprocess
from pathlib import Path

from harness import BUILD, SOURCE
from harness.needs import need

TIME_LIMIT_S = 1800


def test_go_takes_a_transaction(tmp_path: Path) -> None:
    need("go", "lib/pq", "pgx")
    shutil.copytree(SOURCE / "examples/go", tmp_path / "src/dtss")
    shutil.copytree(Path(__file__).parent, tmp_path / "src/tx")
    environment = {"GO111MODULE": "off", "GOFLAGS": "", "GOPATH": f"{tmp_path}:/usr/share/gocode",
                   "GOCACHE": f"{BUILD}/go/cache", "DTSSD": f"{BUILD}/dtssd"}
    subprocess.run(["go", "test", "-vet=off", "tx"], cwd=tmp_path, env={**os.environ, **environment}, check=True,
                   timeout=TIME_LIMIT_S)
