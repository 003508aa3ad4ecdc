# SPDX-License-Identifier: MIT
"""Loads the library, and converts strings for it. Calls through _lib release the interpreter lock."""
import ctypes
import os
from pathlib import Path
from typing import Any, Iterable

from . import _declared as c

_here = Path(__file__).parent
if "DTSSD" not in os.environ and (_here / "dtssd").exists():
    os.environ["DTSSD"] = str(_here / "dtssd")
_lib = ctypes.CDLL(str(_here / "libhub.so"))
c.declare(_lib)
_brief = ctypes.PyDLL(_lib._name)  # These calls keep the interpreter lock, because a thread switch costs far more.
c.declare(_brief)


def message_buffer() -> Any:
    """Return a buffer for an error message of the library."""
    return ctypes.create_string_buffer(c.HUB_MESSAGE_MAX)


def cut(text: str, limit: int) -> bytes:
    """Return a C string of at most `limit` bytes of UTF-8."""
    return text.replace("\0", "\\x00").encode(errors="replace")[:limit].decode(errors="ignore").encode()


def strings(texts: Iterable[str]) -> Any:
    encoded = [text.encode() for text in texts]
    return (ctypes.c_char_p * len(encoded))(*encoded)
