# SPDX-License-Identifier: MIT
"""Puts results into a payload, so that no result can change the structure of a JSON payload; see dtss_results(7)."""
import json
import re
from typing import Mapping, Optional

REFERENCE = re.compile(rb'\{"\$job":([1-9][0-9]{0,18})\}')
_SPECIAL = re.compile(rb'["\\\x00-\x1f]')
_BASE64 = re.compile(rb"(?:[A-Za-z0-9+/=]{4})+")
_parse = json.JSONDecoder(parse_int=str).decode  # int() limits the number of digits.


def _is_json(text: bytes) -> bool:
    """Check the grammar, but not the encoding. NaN and Infinity count, because Python's parser reads them."""
    try:
        _parse(text.decode("latin-1"))
    except json.JSONDecodeError:
        return False
    return True


def _quote(text: bytes) -> bytes:
    return b'"%s"' % _SPECIAL.sub(lambda found: b"\\u%04x" % found[0][0], text)


def resembles_base64(result: bytes) -> bool:
    """Whether a result is not JSON, and its string would be mistaken for the JSON form of other bytes."""
    return bool(_BASE64.fullmatch(result)) and not _is_json(result)


def for_loads(result: bytes) -> bytes:
    """Return a result that is parsed on its own, or its text as a JSON string if json.loads() rejects its grammar."""
    try:
        json.loads(result)
    except json.JSONDecodeError:
        return _quote(result)
    return result


def replacements(payload: bytes, results: Mapping[bytes, Optional[bytes]]) -> Mapping[bytes, bytes]:
    """Return the bytes that replace the reference to each job ID in the payload."""
    if REFERENCE.fullmatch(payload):
        return {id: result or b"" for id, result in results.items()}
    is_json = _is_json(payload)
    return {id: _quote(result) if result and is_json and not _is_json(result) else result or b"null"
            for id, result in results.items()}
