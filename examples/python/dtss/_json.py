# SPDX-License-Identifier: MIT
"""Types for what the json module would lose: the digits of a number, and which fields of a model are unset."""
from typing import Any, Dict

SCALARS = (str, int, float, bool, type(None))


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
