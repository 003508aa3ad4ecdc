# SPDX-License-Identifier: MIT
"""The differences between Linux and macOS. Each is detected by a feature, so that tests can imitate it on Linux."""
from __future__ import annotations

import fcntl
import os
from contextlib import contextmanager
from typing import Iterator

# With F_SETSIG, the kernel kills a child whose parent has died. macOS lacks it, and there a forked child can crash.
CAN_FORK = hasattr(fcntl, "F_SETSIG")
SOCKET_PATH_MAX = 103  # on macOS


def lacks_dtssd() -> bool:
    """Whether there is no dtssd to start. If the package has its own, importing it has set DTSSD."""
    return "DTSSD" not in os.environ and not any(os.path.isfile(f"{folder}/dtssd") for folder in os.get_exec_path())


def advice_for_missing(program: str) -> str:
    """Say how to get a program that the package was built without."""
    if program == "dtss-agent" and not CAN_FORK:
        return "the agent needs Linux"
    if program == "dtssd":
        needs = "SQLite, libmicrohttpd and Jansson with their headers"
    else:
        needs = "libcurl and libyaml with their headers (libcurl4-openssl-dev and libyaml-dev)"
    return f"install {needs}, and install this package again"


@contextmanager
def short_path(path: str) -> Iterator[str]:
    """Yield a name for an existing Unix socket that fits into a socket address. Raise OSError if that fails."""
    if hasattr(os, "O_PATH"):
        place = os.open(path, os.O_PATH)
        try:
            yield f"/proc/self/fd/{place}"
        finally:
            os.close(place)
    elif len(os.fsencode(path)) <= SOCKET_PATH_MAX:
        yield path
    else:
        link = f"/tmp/dtss-{os.urandom(16).hex()}"  # TMPDIR may be long too. Only its owner can replace a file in /tmp.
        os.symlink(os.path.realpath(path), link)
        try:
            yield link
        finally:
            os.unlink(link)
