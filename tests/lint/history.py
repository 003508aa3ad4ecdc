# SPDX-License-Identifier: MIT
"""Report release numbers in the manual's text.

They belong in dtss_versions(7), in a HISTORY section of one sentence, and in the tables that specify formats.
Examples may contain any number, and a number with a unit is a measurement.
"""
from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Iterator

# The tables of these pages specify stored and wire formats, or hold measurements.
PAGES_WITH_TABLES = {"dtss_link.7", "dtss_stores.7", "dtss_record_encode.3", "dtss_performance.7", "dtss_scaling.7"}
UNIT = r"%|\s+(?:[mun]?s|seconds?|[KMG]i?B|CPUs?|cores?|times)\b"
RELEASE = re.compile(rf"(?<![\w.=:])v?0\.[1-9](?:\.[0-9x])?(?!\w|\.\d|{UNIT})")
MDOC_EXAMPLE = r"^\.Bd -literal.*?^\.Ed$|^\.Dl [^\n]*"
MDOC_TABLE = r"^\.Bl -column.*?^\.El$"
MARKDOWN_EXAMPLE = r"^ *```.*?^ *```$|`[^`\n]*`"
HISTORY = r"^\.Sh HISTORY\n(.*?)(?=^\.Sh |\Z)"
HISTORY_WORDS_MAX = 30
OTHER_PRODUCTS = r"^\| (?:LibYAML|dask-jobqueue|batchtools) [^\n]*"  # rows with their own version numbers


def blank(pattern: str, text: str) -> str:
    """Remove the matches, but keep the line numbers."""
    return re.sub(pattern, lambda match: "\n" * match[0].count("\n"), text, flags=re.M | re.S)


def check_history(text: str) -> bool:
    """Whether the HISTORY section, if there is one, is a single short sentence."""
    section = "".join(re.findall(HISTORY, text, re.M | re.S))
    words = re.sub(r"^\.[A-Z][a-z]", "", section, flags=re.M).split()
    return len(words) <= HISTORY_WORDS_MAX and not any(word.endswith(".") for word in words[:-1])


def check_page(page: Path) -> Iterator[str]:
    text = page.read_text()
    if page.suffix == ".md":
        text = blank(f"{MARKDOWN_EXAMPLE}|{OTHER_PRODUCTS}", text)
    else:
        if not check_history(text):
            yield f"{page}: HISTORY must be one sentence of at most {HISTORY_WORDS_MAX} words"
        text = blank(f"{HISTORY}|{MDOC_EXAMPLE}" + (f"|{MDOC_TABLE}" if page.name in PAGES_WITH_TABLES else ""), text)
    for match in RELEASE.finditer(text):
        line = text.count("\n", 0, match.start()) + 1
        yield f"{page}:{line}: release {match[0]} belongs in dtss_versions(7); if it is a measurement, give its unit"


def main() -> int:
    pages = [*Path("man").glob("*.[1-8]"), *Path("man/guide").glob("*.md"), *Path("examples").glob("*/README.md")]
    problems = [problem for page in sorted(pages) if page.name != "dtss_versions.7" for problem in check_page(page)]
    for problem in problems:
        print(f"history: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
