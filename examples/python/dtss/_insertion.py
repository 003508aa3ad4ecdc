# SPDX-License-Identifier: MIT
"""Calls the library's function that inserts results into a payload; see include/dtss/private/inputs.h."""
import ctypes
from typing import Sequence

from . import _declared as c
from ._control import Fatal
from ._library import _brief

_free = ctypes.PyDLL(None).free  # The global lookup finds the allocator that the library uses, even a preloaded one.
_free.restype = None


class _Result(ctypes.Structure):
    """struct inputs_result"""

    _fields_ = [("bytes", ctypes.c_char_p), ("len", ctypes.c_size_t)]


def too_big() -> Fatal:
    return Fatal(f"the results that are arguments of this job exceed {c.INPUTS_BYTES_MAX} bytes in total")


def insert(payload: bytes, results: Sequence[bytes]) -> bytes:
    """Return the payload with the results, in order, in place of its references."""
    array = (_Result * len(results))(*(_Result(result, len(result)) for result in results))
    text, size = ctypes.c_char_p(), ctypes.c_size_t()
    code = _brief.inputs_insert(payload, len(payload), array, len(array), c.INPUTS_ALLOW_NONFINITE, text, size)
    if code == c.DTSS_E_TOO_BIG:
        raise too_big()
    if code == c.DTSS_E_NOMEM:
        raise MemoryError
    if code != 0:
        raise ValueError("each reference needs one result")
    try:
        return ctypes.string_at(text, size.value)
    finally:
        _free(text)


def as_value(result: bytes) -> bytes:
    """Return a result as it appears in a JSON payload: unchanged if it is JSON, and otherwise as a string."""
    return insert(b'[{"$job":1}]', [result])[1:-1]


def is_json(result: bytes) -> bool:
    """Check the grammar, but not the encoding. NaN and Infinity count, because Python's parser reads them."""
    return as_value(result) == result
