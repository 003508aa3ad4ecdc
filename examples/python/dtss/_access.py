# SPDX-License-Identifier: MIT
"""The locations of stores and remote schedulers, and the credentials for them."""
from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING, List, NamedTuple, Optional, Union

from ._exceptions import Error

if TYPE_CHECKING:
    import ssl

    File = Union[str, os.PathLike[str], None]

TLS_SCHEMES = ("dtsss://", "https://")
SCHEMES = ("dtss://", "http://", *TLS_SCHEMES)
MEMORY = ":memory:"
HOST_AND_PORT = re.compile("[^/]*:[0-9]+/?")


def is_remote(path: Optional[str]) -> bool:
    return path is not None and path.startswith(SCHEMES)


def uses_tls(path: Optional[str]) -> bool:
    return path is not None and path.startswith(TLS_SCHEMES)


def store_of(path: Optional[str], is_inline: bool) -> Optional[str]:
    """
    Return a scheduler's address, the absolute path of a store file, or None for a queue in memory.

    Raises Error for a location that is a mistake. An inline queue opens no store, so it may lack one.
    """
    if path == MEMORY or (path is None and is_inline):
        return None
    if not path:
        raise Error(f'path={path!r}: expected a file path, dtss://HOST:PORT, or "{MEMORY}" for a queue that loses '
                    "its jobs when the process exits; if the path comes from a setting, that setting is missing")
    if is_remote(path):
        return path
    if "://" in path:
        raise Error(f"{path!r}: expected a file path, dtss://HOST:PORT or dtsss://HOST:PORT")
    if HOST_AND_PORT.fullmatch(path):
        raise Error(f"path={path!r}: the address has no scheme; write dtss://{path}, or ./{path} for a file")
    return os.path.realpath(path)  # It stays the same store when the program changes its directory.


def hosts(path: str) -> List[str]:
    """Return HOST:PORT of each address in a list."""
    return [address.rpartition("://")[2].strip("/ ") for address in path.split(",")]


class Files(NamedTuple):
    """The absolute paths of a client's PEM files. An empty path means none."""

    ca: str = ""
    client_cert: str = ""
    client_key: str = ""

    @staticmethod
    def of(ca: File, client_cert: File, client_key: File) -> Files:
        """Apply the environment's defaults. The paths stay valid when the program changes its directory."""
        given = {"DTSS_CA": ca, "DTSS_CLIENT_CERT": client_cert, "DTSS_CLIENT_KEY": client_key}
        paths = [os.environ.get(name, "") if path is None else os.fspath(path) for name, path in given.items()]
        return Files(*(path and os.path.join(os.getcwd(), path) for path in paths))

    def context(self) -> ssl.SSLContext:
        import ssl  # Python can be built without it.
        context = ssl.create_default_context(cafile=self.ca or None)
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        if self.client_cert:
            context.load_cert_chain(self.client_cert, self.client_key or None, password="")
        return context
