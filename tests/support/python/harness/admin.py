# SPDX-License-Identifier: MIT
"""The admin socket, on which dtssd serves its own user once the store has tokens."""
import os
import socket
from pathlib import Path
from typing import Mapping, Optional
from urllib.parse import urlsplit

ADDRESS_MAX = 100


def admin_path(url: str, env: Mapping[str, str]) -> Path:
    """Return the path that a scheduler with this URL and environment uses."""
    default = "/var/lib" if os.geteuid() == 0 else f"{env.get('HOME')}/.local/state"
    address = urlsplit(url)
    return Path(env.get("XDG_STATE_HOME") or default, "dtss", f"dtssd-{address.hostname}-{address.port}.sock")


def connect_admin(path: Path) -> Optional[socket.socket]:
    """Return None if no scheduler listens there."""
    if not os.access(path, os.F_OK, effective_ids=True):
        return None
    peer = socket.socket(socket.AF_UNIX)
    try:
        if len(str(path)) <= ADDRESS_MAX:
            peer.connect(str(path))
        else:
            with open(os.open(path, os.O_PATH), "rb", 0) as alias:
                peer.connect(f"/proc/self/fd/{alias.fileno()}")
    except OSError:
        peer.close()
        return None
    return peer


def remove_stale(path: Path) -> None:
    """A scheduler that was killed leaves its socket behind."""
    if peer := connect_admin(path):
        peer.close()
    elif os.access(path, os.F_OK, effective_ids=True):
        path.unlink(missing_ok=True)
