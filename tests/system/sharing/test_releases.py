# SPDX-License-Identifier: MIT
"""Today's Python package with a cell of the last release."""
import os
import sys
from contextlib import closing

import pytest
from conftest import BOTH_SCHEDULERS
from harness import Scheduler, Site, until

sys.path.insert(0, os.environ["DTSS_PYTHON"])
import dtss  # noqa: E402


@pytest.mark.parametrize("release", BOTH_SCHEDULERS)
def test_a_job_of_another_cell_is_found_and_removed(tmp_path, release):
    with Site(tmp_path) as site:
        entry, home = (Scheduler(f"sqlite:{cell}.db", "", "--open-loopback", "--cell", cell, site=site, program=program)
                       for cell, program in enumerate(["dtssd", release]))
        entry.dtss("cell", "add", home.url)
        entry.dtss("queue", "set", "default", "--cells", "1")
        until(lambda: len({cell.get("version") for cell in entry.call("/cells")["cells"]}) == 1, "both have the map")
        with closing(dtss.open(entry.link)) as q:
            task = q.task(name="f")(lambda: 0)
            job, _ = task.options(key="k").submit(), task.options(key="other").submit()
            assert job.id >> 40 == 1 and q.find_job("k").id == job.id
            job.cancel()
            job.remove()
            assert q.find_job("k") is None
