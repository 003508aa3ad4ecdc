# SPDX-License-Identifier: MIT
"""The submissions of a job that was cancelled, and of a unique job."""

from typing import Any

import pytest

TASKS = """
    import dtss
    from django.db import transaction
    from dtss.django import q

    @q.task
    def child(text):
        return text

    @q.task
    def cancelled():
        q.job(dtss.current().job).cancel()
        with transaction.atomic():
            child.options(key="committed").submit("committed")
        try:
            child.options(key="refused").submit("refused")
        except dtss.Refused:
            child.options(key="cleanup", detach=True).submit("cleanup")

    @q.task(unique=True, key="pages")
    def pages(page):
        with transaction.atomic():
            pages.submit(page + 1)
"""


@pytest.mark.parametrize("on_commit", [False, True])
def test_only_a_transaction_and_a_cleanup_outlast_a_cancellation(project: Any, on_commit: bool) -> None:
    project.configure(f"DTSS['on_commit'] = {on_commit}")
    project.write("shop/tasks.py", TASKS)
    project.run("""
        cancelled.submit()
        unique = pages.submit(1)
        work()
        keys = sorted(job.key for job in q.jobs(task=child.name))
        assert keys == ["cleanup", "committed"], keys
        assert "dtss.Snooze" in unique.info().error
    """)
