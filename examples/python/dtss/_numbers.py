# SPDX-License-Identifier: MIT
"""Numbers that JSON lacks: the scalars of numpy, which is not imported, and NaN and infinity."""
from __future__ import annotations

import math
import re
import sys
from typing import Any, Set

SPECIAL = ("NaN", "Infinity", "-Infinity")  # as in the JSON mapping of Protocol Buffers
SPECIAL_TEXT = re.compile(rb'"(NaN|-?Infinity)"')

registered: Set[type] = set()  # The program converts these classes itself.


def is_special(value: Any) -> bool:
    return isinstance(value, float) and not math.isfinite(value)


def spell(value: float) -> str:
    return SPECIAL[0 if math.isnan(value) else 1 if value > 0 else 2]


def builtin_for(kind: Any) -> Any:
    """Return bool, int, float or str for a scalar class of numpy. Return anything else as it is."""
    numpy = sys.modules.get("numpy")
    if numpy and getattr(kind, "__module__", "") == "numpy" and registered.isdisjoint(getattr(kind, "__mro__", ())):
        for base, builtin in (("timedelta64", kind), ("longdouble", kind), ("bool_", bool), ("integer", int),
                              ("floating", float), ("str_", str)):
            if getattr(numpy, base) in getattr(kind, "__mro__", ()):
                return builtin
    return kind


def scalar(value: Any) -> Any:
    """Return the Python equivalent of a numpy scalar. Return any other value as it is."""
    builtin = builtin_for(type(value))
    return value if builtin is type(value) else builtin(value)


def _scalars(value: Any) -> Any:
    if type(value) is dict:
        return {scalar(key): _scalars(item) for key, item in value.items()}
    return list(map(_scalars, value)) if type(value) is list else scalar(value)


def scalars(value: Any) -> Any:
    """Apply scalar() throughout lists and dicts, so that they can be passed as plain JSON, without an annotation."""
    try:
        return _scalars(value) if "numpy" in sys.modules else value
    except RecursionError:  # Encoding reports this.
        return value
