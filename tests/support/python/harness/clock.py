# SPDX-License-Identifier: MIT
"""A false wall clock for a process."""
import os
from pathlib import Path


def fake_clock(setting):
    """Return the environment variables that give a process this FAKETIME setting. Its monotonic clock stays true.

    The faketime command is avoided: it fails if a killed process with the same PID has left its semaphore in /dev/shm.
    """
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    assert library, "libfaketime is missing; run make deps-proof"
    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"  # faketime is loaded before it.
    return {"ASAN_OPTIONS": sanitizer,
            "LD_PRELOAD": str(library), "FAKETIME": setting, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


class MovingClock:
    """A wall clock that running processes share. Give them the variables in env. File times stay true."""

    def __init__(self, path="clock"):
        self.path = Path(path).resolve()
        self.env = {**fake_clock(""), "FAKETIME_TIMESTAMP_FILE": str(self.path), "FAKETIME_NO_CACHE": "1",
                    "NO_FAKE_STAT": "1"}
        del self.env["FAKETIME"]
        self.set(0)

    def set(self, days):
        """Move it to so many days after the true time."""
        fresh = self.path.with_suffix(".new")
        fresh.write_text(f"{round(days * 86400):+d}\n")
        fresh.chmod(0o644)
        fresh.replace(self.path)
