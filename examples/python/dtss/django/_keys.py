# SPDX-License-Identifier: MIT
"""
Django's own backends preserve dict keys that are numbers, booleans or None, but JSON has only strings as keys. So such
a dict is stored as {"dtss:items": [[KEY, VALUE], ...]}.
"""
from typing import Any

ITEMS = "dtss:items"


def encode(value: Any) -> Any:
    if isinstance(value, list):
        return [encode(item) for item in value]
    if not isinstance(value, dict):
        return value
    if list(value) == [ITEMS] or not all(isinstance(key, str) for key in value):
        return {ITEMS: [[key, encode(item)] for key, item in value.items()]}
    return {key: encode(item) for key, item in value.items()}


def decode(data: Any) -> Any:
    if isinstance(data, (list, tuple)):
        return [decode(item) for item in data]
    if not isinstance(data, dict):
        return data
    return {key: decode(item) for key, item in (data[ITEMS] if list(data) == [ITEMS] else data.items())}
