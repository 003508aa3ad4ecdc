# SPDX-License-Identifier: MIT
"""A false wall clock for a process."""
from pathlib import Path


def fake_clock(setting):
    """Return the environment variables that give a process this FAKETIME setting. Its monotonic clock stays true.

    The faketime command is avoided: it fails if a killed process with the same PID has left its semaphore in /dev/shm.
    """
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    assert library, "libfaketime is missing; run make deps-proof"
    return {"LD_PRELOAD": str(library), "FAKETIME": setting, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
