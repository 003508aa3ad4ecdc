# SPDX-License-Identifier: MIT
"""A short form of the ageing proof for a program under cron."""
import sys

from harness import SOURCE, Site


def test_a_program_under_cron_neither_keeps_old_jobs_nor_leaves_workers(tmp_path):
    with Site(tmp_path) as site:
        site.spawn(sys.executable, "-B", SOURCE / "tests/proof/ageing/cron.py", 365).finish()
