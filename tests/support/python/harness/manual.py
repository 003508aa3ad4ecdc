# SPDX-License-Identifier: MIT
"""Listings and shell sessions of the man pages and the guide."""
import re

from .process import SOURCE

ESCAPES = {"\\e": "\\", "\\&": "", "\\-": "-", "\\ ": " ", "\\(dq": '"', "\\(aq": "'"}


def source(page):
    text = (SOURCE / "man" / page).read_text(encoding="utf-8")
    return text if page.endswith(".md") else text.replace("\\\n", "")


def unescape(text):
    return re.sub(r"\\(\(..|.)", lambda match: ESCAPES[match[0]], text)


def blocks(text):
    """Return the literal blocks of mdoc source, or the fenced blocks of Markdown."""
    fenced = re.findall(r"^```\w*\n(.*?)^```$", text, re.M | re.S)
    return fenced + [unescape(block) for block in re.findall(r"^\.Bd -literal.*?\n(.*?)^\.Ed$", text, re.M | re.S)]


def session(block):
    """Return (command, shown output) for each "$ " line. A command includes its continuation lines or here-document."""
    pattern = r"^\$ (.*<<'EOF'\n(?:.*\n)*?EOF|(?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)"
    return re.findall(pattern, block, re.M)
