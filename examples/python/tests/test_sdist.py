# SPDX-License-Identifier: MIT
"""The source distribution is complete. make proof PART=wheel also builds and installs it."""
import email
import os
import runpy
import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest

BACKEND = Path(__file__).resolve().parents[1] / "backend.py"


def test_the_source_distribution_has_all_that_make_needs(tmp_path):
    name = runpy.run_path(str(BACKEND))["build_sdist"](str(tmp_path))
    env = {"PATH": os.environ["PATH"]}  # The variables of the make that runs this test must not reach the next one.
    subprocess.run(["tar", "xf", name], cwd=tmp_path, env=env, check=True)
    root = tmp_path / name[:-len(".tar.gz")]
    metadata = email.message_from_bytes((root / "PKG-INFO").read_bytes())
    assert root.name == f"{metadata['Name']}-{metadata['Version']}"
    assert 'backend-path = ["examples/python"]' in (root / "pyproject.toml").read_text()
    plan = subprocess.run(["make", "-n", "python"], cwd=root, env=env,
                          stdout=subprocess.PIPE, text=True, check=True).stdout
    assert "-o build/python/dtss/libhub.so" in plan and "-o build/dtssd" in plan


def test_a_copy_of_the_folder_finds_the_source_tree(tmp_path, monkeypatch):
    """pip 21.2, which Apple ships, builds such a copy."""
    shutil.copy(BACKEND.with_name("README.md"), tmp_path)
    pack_wheel = runpy.run_path(shutil.copy(BACKEND, tmp_path))["pack_wheel"]
    for directory in BACKEND.parents[2], BACKEND.parent:
        monkeypatch.setenv("PWD", str(directory))
        with zipfile.ZipFile(tmp_path / pack_wheel(tmp_path, str(tmp_path))) as wheel:
            [licence] = [wheel.read(name) for name in wheel.namelist() if name.endswith("/LICENSE")]
        assert licence == (BACKEND.parents[2] / "LICENSE").read_bytes()
    monkeypatch.setenv("PWD", "/")
    with pytest.raises(SystemExit, match="pip install --upgrade pip"):
        pack_wheel(tmp_path, str(tmp_path))


@pytest.mark.parametrize("setting, is_built", [("WITH_DTSSD=", False), ("WITH_DTSSD=no", True), ("macos=yes", True)])
def test_without_the_packages_of_dtssd_only_linux_fails_by_default(tmp_path, setting, is_built):
    plan = subprocess.run(["make", "-n", "python", f"BUILD={tmp_path}", "PKG_CONFIG=false", setting], check=True,
                          cwd=BACKEND.parents[2], env={"PATH": os.environ["PATH"]}, stdout=subprocess.PIPE, text=True)
    assert (f"-o {tmp_path}/python/dtss/libhub.so" in plan.stdout) == is_built
    assert ("the Python package needs libmicrohttpd" in plan.stdout) != is_built
    assert f"-o {tmp_path}/dtssd " not in plan.stdout
