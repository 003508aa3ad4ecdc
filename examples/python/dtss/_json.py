# SPDX-License-Identifier: MIT
"""
Keeps two things that the json module would lose: the digits of a number, and which fields of a model are unset.

If a field is unset, the JSON is followed by white space, which other readers ignore: between two carriage returns,
one character for each object member in document order, a tab if the member is unset and otherwise a space.
Idempotency keys compare payloads, so for arguments this trailer moves to a header if it fits.
"""
from __future__ import annotations

import base64
import json
import re
import zlib
from typing import Any, Dict, Iterator, Optional, Tuple

SCALARS = (str, int, float, bool, type(None))
TRAILER = re.compile(rb"\r([ \t]+)\r")
HEADER_MAX = 512


class Reference(Dict[str, int]):
    """Stands for the result of a job. Like the exception of a failed job, it matches any annotation."""


class Unset(str):
    """The key of a model's field that has its default value because nobody has set it."""


class Number(float):
    """A number whose text may have more digits than a float."""

    def __init__(self, text: str) -> None:
        self.text = text


def is_plain(value: Any) -> bool:
    """Whether a value, which must not contain itself, has only the types that json.loads() returns."""
    left = [value]
    for item in left:
        if type(item) is dict:
            left += item
            left += item.values()
        elif type(item) is list:
            left += item
        elif type(item) not in SCALARS and type(item) is not Reference:
            return False
    return True


def _flags(data: Any) -> bytes:
    if isinstance(data, dict):
        return b"".join((b"\t" if type(key) is Unset else b" ") + _flags(item) for key, item in data.items())
    return b"".join(map(_flags, data)) if isinstance(data, (list, tuple)) else b""


def trailer_for(data: Any) -> bytes:
    """Return the white space that must follow the data's JSON."""
    flags = _flags(data).rstrip(b" ")
    return flags and b"\r" + flags + b"\r"


def detach(payload: bytes) -> Tuple[bytes, str]:
    """Return the payload without its trailer, and the trailer as the value of a header."""
    text = payload.rstrip()
    header = base64.b64encode(zlib.compress(payload[len(text):])).decode() if text != payload else ""
    return (text, header) if len(header) <= HEADER_MAX else (payload, "")


def attach(payload: bytes, header: Optional[str]) -> bytes:
    return payload + zlib.decompress(base64.b64decode(header)) if header else payload


def _mark(data: Any, flags: Iterator[str]) -> Any:
    if isinstance(data, dict):
        return {Unset(key) if next(flags, "") == "\t" else key: _mark(item, flags) for key, item in data.items()}
    return [_mark(item, flags) for item in data] if isinstance(data, list) else data


def loads(text: bytes) -> Any:
    """Parse JSON for _convert.decode(), which removes all instances of Unset and Number."""
    data, found = json.loads(text, parse_float=Number), TRAILER.match(text, len(text.rstrip()))
    return _mark(data, iter(found[1].decode())) if found else data
