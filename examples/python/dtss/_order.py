# SPDX-License-Identifier: MIT
"""
Detects that a deploy has reordered the fields of a NamedTuple, whose JSON is an array without their names.

A stamp has 32 bits for the set of names and 16 for their order. Arguments have their stamps in a header. The results
and steps of strict jobs have them in white space; see _packed.py.
"""
from typing import Any, Dict, Iterable, List
from zlib import crc32


def stamps_of(kinds: Iterable[Any]) -> Dict[int, str]:
    """Return the names of the NamedTuples among the types, by stamp."""
    return {crc32(",".join(sorted(kind._fields)).encode()) << 16 | crc32(",".join(kind._fields).encode()) >> 16:
            kind.__name__ for kind in kinds
            if isinstance(kind, type) and issubclass(kind, tuple) and hasattr(kind, "_fields")}


def problem(own: Dict[int, str], written: List[int]) -> str:
    """Return an error message if one of the reader's types has the fields of a written one in another order."""
    for stamp, name in own.items():
        if stamp not in written and any(other not in own and other >> 16 == stamp >> 16 for other in written):
            return f"the fields of {name} have been reordered"
    return ""
