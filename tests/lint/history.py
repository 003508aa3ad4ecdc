# SPDX-License-Identifier: MIT
"""Report HISTORY sections and release numbers in the given pages, or in the whole manual.

Release numbers belong in dtss_versions(7), and in the tables that specify formats.
Examples may contain any number, and a number with a unit is a measurement.
"""
from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Iterator

from compat import UNIT, current_minor

# The tables of these pages specify stored and wire formats, or hold measurements.
PAGES_WITH_TABLES = {"dtss_link.7", "dtss_stores.7", "dtss_record_encode.3", "dtss_performance.7", "dtss_scaling.7"}
MINORS = "|".join(str(minor) for minor in range(1, current_minor(Path()) + 1))
RELEASE = re.compile(rf"(?<![\w.=:])v?0\.(?:{MINORS})(?:\.[0-9x])?(?!\w|\.\d|{UNIT})")
MDOC_EXAMPLE = r"^\.Bd -literal.*?^\.Ed$|^\.Dl [^\n]*"
MDOC_TABLE = r"^\.Bl -column.*?^\.El$"
MARKDOWN_EXAMPLE = r"^ *```.*?^ *```$|`[^`\n]*`"
HISTORY = re.compile(r'^(?:\.S[hs] "?|#+ )HISTORY"?$', re.M | re.I)
OTHER_PRODUCTS = r"^\| (?:LibYAML|dask-jobqueue|batchtools) [^\n]*"  # rows with their own version numbers


def blank(pattern: str, text: str) -> str:
    """Remove the matches, but keep the line numbers."""
    return re.sub(pattern, lambda match: "\n" * match[0].count("\n"), text, flags=re.M | re.S)


def line_of(match: re.Match[str]) -> int:
    return match.string.count("\n", 0, match.start()) + 1


def check_page(page: Path) -> Iterator[str]:
    text = page.read_text()
    for match in HISTORY.finditer(text):
        yield f"{page}:{line_of(match)}: remove this section; the manual describes only the current release"
    if page.name == "dtss_versions.7":
        return
    if page.suffix == ".md":
        text = blank(f"{MARKDOWN_EXAMPLE}|{OTHER_PRODUCTS}", text)
    else:
        text = blank(MDOC_EXAMPLE + (f"|{MDOC_TABLE}" if page.name in PAGES_WITH_TABLES else ""), text)
    for match in RELEASE.finditer(text):
        yield (f"{page}:{line_of(match)}: release {match[0]} belongs in dtss_versions(7); "
               "if it is a measurement, give its unit")


def manual() -> list[Path]:
    return sorted([*Path("man").glob("*.[1-8]"), *Path("man/guide").glob("*.md"), *Path("examples").glob("*/README.md"),
                   Path("README.md"), Path(".github/SECURITY.md")])


def main() -> int:
    pages = [Path(name) for name in sys.argv[1:]] or manual()
    problems = [problem for page in pages for problem in check_page(page)]
    for problem in problems:
        print(f"history: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
