# SPDX-License-Identifier: MIT
"""The names and values of messages. A value is encoded as a result is."""
from __future__ import annotations

import re
from typing import Any

from . import _declared as c
from . import _options, _packed, _results
from ._call import Shape, from_json
from ._exceptions import Error, Refused, Unstorable

CONTROL = re.compile(r"[\0-\x1f\x7f]")
_SHAPE = Shape("the message", lambda: None)


def checked_name(name: str) -> str:
    if not 1 <= len(_options.text("name", name).encode()) <= c.DTSS_MESSAGE_NAME_LEN_MAX or CONTROL.search(name):
        raise ValueError(f"name={name!r}: expected a message name of 1 to {c.DTSS_MESSAGE_NAME_LEN_MAX} bytes, "
                         "without control characters")
    return name


def encode(name: str, value: Any) -> bytes:
    subject = f"the value of message {name!r}"
    try:
        data = _SHAPE.pack_result(value, subject)
    except Unstorable as error:
        raise Error(str(error)) from None
    if reason := _packed.why_lost(data):
        raise Error(reason)
    if len(data) > c.DTSS_MESSAGE_VALUE_LEN_MAX:
        raise Refused(c.DTSS_E_TOO_BIG, f"{subject} is {len(data)} bytes; the limit is {c.DTSS_MESSAGE_VALUE_LEN_MAX}, "
                                        "so store the data elsewhere and send its ID")
    return data


def decode(name: str, data: bytes, kind: Any) -> Any:
    """Without a kind, return plain JSON. An empty value is None."""
    if kind is not None:
        return _results.convert(data or b"null", kind, f"message {name!r}", None)
    try:
        return from_json(data or None)
    except ValueError as error:
        raise Error(f"message {name!r} is not JSON: {error}") from None
