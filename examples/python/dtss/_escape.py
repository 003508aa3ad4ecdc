# SPDX-License-Identifier: MIT
"""Escapes text that a submitter has chosen, so that it cannot forge a log line or control a terminal."""
import re

# The same characters as in utf8_unsafe(), which the other programs use: controls, and marks of direction.
UNSAFE = re.compile(r"[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]")


def escaped(text: object) -> str:
    """Return the text with \\xNN for each byte of an unsafe character."""
    return UNSAFE.sub(lambda found: "".join(f"\\x{byte:02x}" for byte in found[0].encode()), str(text))
