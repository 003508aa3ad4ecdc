# SPDX-License-Identifier: MIT
"""Waiting for a condition, and assertions that explain themselves without pytest."""
import time

WAIT_S = 60  # for anything that must happen, also on a busy machine
_limit = WAIT_S


def set_wait_limit(seconds):
    """Replace WAIT_S as the default limit for conditions, processes and HTTP requests."""
    global _limit
    _limit = seconds


def wait_limit():
    return _limit


def until(condition, what="", seconds=None, ignore=()):
    """Return the first true value of condition(). The exceptions in ignore count as false.

    what names the condition in the error message. It may be a function, which is called only after the timeout.
    """
    seconds, start = seconds or _limit, time.monotonic()
    while True:
        try:
            if last := condition():
                return last
        except ignore as error:
            last = error
        waited = time.monotonic() - start
        if waited > seconds:
            raise AssertionError(f"not within {seconds} s: {what() if callable(what) else what}; last result: {last!r}")
        time.sleep(min(0.01 + waited / 5, 0.1))  # The pause grows, because many conditions start a program.


def scenario(function):
    """Make a function a test of pytest under its own name. In tests/system/story, it fails if it prints anything."""
    function.__test__ = True
    return function


def require(condition, message):
    assert condition, str(message)[-3000:]


def same(actual, expected):
    assert actual == expected, f"got {str(actual)[:1200]}, expected {str(expected)[:1200]}"


def has(text, *parts):
    assert all(part in text for part in parts), f"got {text[:1200]!r}, expected {parts}"
