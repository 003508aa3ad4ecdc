# SPDX-License-Identifier: MIT
"""The parts of the ageing proof that are short enough for CI."""
import sys

from harness import SOURCE, Site


def test_a_program_under_cron_neither_keeps_old_jobs_nor_leaves_workers(tmp_path):
    with Site(tmp_path) as site:
        site.spawn(sys.executable, "-B", SOURCE / "tests/proof/ageing/cron.py", 365).finish()


def test_dtss_up_stays_flat_for_ten_years(tmp_path):
    with Site(tmp_path) as site:
        site.spawn(sys.executable, "-B", SOURCE / "tests/proof/ageing/up.py").finish()
