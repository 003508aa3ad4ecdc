# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import"
"""Empties the project's in-memory or inline queue after each test. This module is imported only for such a queue."""
import functools
from typing import Any

from django.test import SimpleTestCase

from ._queue import project_queue

_post_teardown = SimpleTestCase._post_teardown


def empty_queue() -> None:
    """A worker that runs in the background of several tests keeps its queue."""
    queue = project_queue()
    if queue.path is None and not queue._working.locked():
        queue.close()


@functools.wraps(_post_teardown)
def _empty_after_teardown(test: Any) -> None:
    try:
        _post_teardown(test)
    finally:
        empty_queue()


SimpleTestCase._post_teardown = _empty_after_teardown  # Django sends no signal at the end of a test.
