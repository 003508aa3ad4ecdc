# SPDX-License-Identifier: MIT
"""Without a declaration, ctypes cuts task IDs and fencing tokens to 32 bits."""
import re
from pathlib import Path

from dtss import _native


def test_every_native_call_is_declared():
    source = "".join(path.read_text() for path in Path(_native.__file__).parent.rglob("*.py"))
    calls = set(re.findall(r"\b(_lib|_brief)\.([a-z]\w+)", source))
    assert ("_brief", "hub_finish_and_take") in calls
    assert [name for library, name in calls if getattr(getattr(_native, library), name).argtypes is None] == []
