# SPDX-License-Identifier: MIT
"""What a portable build leaves out says that it needs Linux, and does not name a package."""
import os
import subprocess

import pytest
from harness import SOURCE, WAIT_S, Site

# Nothing connects to these addresses, because the build has no client for them.
STORES = ["postgres:host=/nonexistent", "redis://127.0.0.1:1", "raft:state"]


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path, {**os.environ, "DTSS_TOKEN": "t" * 32, "XDG_STATE_HOME": str(tmp_path)}) as made:
        yield made


@pytest.mark.parametrize("store", STORES)
def test_dtssd_refuses_another_store(site, store):
    log = site.spawn("dtssd", "--listen", "127.0.0.1:0", "--store", store).finish(1)[1]
    assert "store needs Linux" in log and "install" not in log


@pytest.mark.parametrize("store", STORES)
def test_a_copy_to_another_store_is_refused(site, store):
    assert "all stores but SQLite need Linux" in site.spawn("dtss", "store", "copy", "jobs.db", store).finish(2)[1]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_does_not_share_the_file_of_another_user(site):
    (site.path / "jobs.db").touch()
    os.chown(site.path / "jobs.db", 65534, 65534)
    assert "as root needs Linux" in site.spawn("dtssd", "--for", "jobs.db").finish(79)[1]
    assert not (site.path / "jobs.db.sock").exists()


@pytest.mark.parametrize("goal", ["slurm", "deb", "{build}/dtss-agent"])
def test_make_refuses_a_target(tmp_path, goal):
    command = ["make", "PORTABLE=yes", f"BUILD={tmp_path}", goal.format(build=tmp_path)]
    env = {"PATH": os.environ["PATH"]}
    result = subprocess.run(command, cwd=SOURCE, env=env, capture_output=True, text=True, timeout=WAIT_S)
    assert result.returncode == 2 and f"{command[-1]} needs Linux" in result.stderr
