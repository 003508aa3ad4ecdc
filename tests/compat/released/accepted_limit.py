# SPDX-License-Identifier: MIT
"""A pytest plugin that limits the time of the tests that must fail, because they may wait for a job in vain."""
from __future__ import annotations

import os
import signal
from typing import Iterator

import pytest


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Iterator[None]:
    if item.name not in os.environ["ACCEPTED_TESTS"].split("\n"):
        yield
        return
    previous = signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the test has timed out"))
    signal.alarm(int(os.environ["ACCEPTED_TIMEOUT_S"]))
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, previous)
