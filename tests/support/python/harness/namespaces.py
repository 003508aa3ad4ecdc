# SPDX-License-Identifier: MIT
"""Moves the calling process into namespaces of its own. Python has os.unshare() only since 3.12."""
import ctypes
import os
import subprocess
from pathlib import Path

MOUNTS, HOST_NAME, USERS, NETWORK = 0x20000, 0x4000000, 0x10000000, 0x40000000  # CLONE_NEW* of <sched.h>


def unshare(kinds: int) -> None:
    """As with unshare -r, the caller is root in a new user namespace, and new mounts reach no other namespace."""
    maps = {"setgroups": "deny", "uid_map": f"0 {os.geteuid()} 1", "gid_map": f"0 {os.getegid()} 1"}
    if ctypes.CDLL(None, use_errno=True).unshare(kinds) != 0:
        raise OSError(ctypes.get_errno(), "cannot create the namespaces")
    if kinds & USERS:
        for name, text in maps.items():
            Path("/proc/self", name).write_text(text)
    if kinds & MOUNTS:
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
