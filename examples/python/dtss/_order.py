# SPDX-License-Identifier: MIT
"""
Detects that a deploy has reordered or renamed the fields of a NamedTuple, whose JSON is an array without their names.

A stamp has 32 bits for the set of names and 16 for their order. Arguments have their stamps in a header. Results and
steps have them in white space; see _packed.py.
"""
from typing import Any, Dict, Iterable, List
from zlib import crc32


def stamps_of(kinds: Iterable[Any]) -> Dict[int, str]:
    """Return the names of the NamedTuples among the types, by stamp."""
    return {crc32(",".join(sorted(kind._fields)).encode()) << 16 | crc32(",".join(kind._fields).encode()) >> 16:
            kind.__name__ for kind in kinds
            if isinstance(kind, type) and issubclass(kind, tuple) and hasattr(kind, "_fields")}


def problem(own: Dict[int, str], written: List[int], others: Iterable[int] = ()) -> str:
    """
    Return an error message if one of the reader's types has replaced a written one. `others` are the stamps of the
    reader's other arguments.
    """
    unknown = set(written).difference(own, others)
    for stamp, name in own.items():
        if unknown and stamp not in written:
            is_reordered = any(other >> 16 == stamp >> 16 for other in unknown)
            return f"the fields of {name} have been {'reordered' if is_reordered else 'changed'}"
    return ""
