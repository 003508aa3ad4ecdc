# SPDX-License-Identifier: MIT
"""Listings and shell sessions of the man pages."""
import re

from .process import SOURCE

ESCAPES = {"\\e": "\\", "\\&": "", "\\-": "-", "\\ ": " ", "\\(dq": '"', "\\(aq": "'"}


def source(page):
    return (SOURCE / "man" / page).read_text(encoding="utf-8").replace("\\\n", "")


def unescape(text):
    return re.sub(r"\\(\(..|.)", lambda match: ESCAPES[match[0]], text)


def blocks(text):
    """Return the literal blocks of mdoc source."""
    return [unescape(block) for block in re.findall(r"^\.Bd -literal.*?\n(.*?)^\.Ed$", text, re.M | re.S)]


def session(block):
    """Return (command, shown output) for each "$ " line. A command includes its continuation lines or here-document."""
    pattern = r"^\$ (.*<<'EOF'\n(?:.*\n)*?EOF|(?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)"
    return re.findall(pattern, block, re.M)
