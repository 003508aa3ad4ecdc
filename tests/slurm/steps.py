# SPDX-License-Identifier: MIT
"""The environment of a job, and the tasks, CPUs and GPUs of its steps. Run it with pytest."""
import pytest
from commands import Lab


@pytest.fixture
def lab(tmp_path):
    with Lab(tmp_path) as lab:
        lab.env.pop("TMPDIR", None)
        lab.add_agent("w1", "--resource", "gpu=4")
        yield lab


def job(lab, options, script, variables=""):
    """Return the output of a job that succeeds."""
    lab.write("job.sh", f"#!/bin/sh\n{script}\n")
    lab.shell(f"{variables} sbatch -W -o out {options} job.sh")
    return lab.read("out")


def test_a_cleanup_in_tmpdir_spares_the_home_directory(lab):
    name = f"{lab.path.name}-{lab.scheduler.url.split(':')[-1]}"
    lab.write(name, "precious")
    assert job(lab, "", f"cd $TMPDIR; touch {name}; rm {name}; pwd") == "/tmp\n"
    assert lab.read(name) == "precious"


def test_tmpdir_is_the_submitters_if_it_is_usable(lab):
    lab.shell("mkdir old; touch file; chmod +x file")
    script = "printenv TMPDIR; srun --export=NONE /usr/bin/printenv TMPDIR; TMPDIR=own srun printenv TMPDIR"
    for name, is_usable in {"old": True, "new": True, "file": False, "no/parent": False}.items():
        expected = str(lab.path / name) if is_usable else "/tmp"
        assert job(lab, "", script, f"TMPDIR=$PWD/{name}").split() == [expected, expected, "own"]
    lab.shell("TMPDIR=$PWD/old srun printenv TMPDIR", f"{lab.path}/old\n")
