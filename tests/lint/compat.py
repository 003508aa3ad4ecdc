# SPDX-License-Identifier: MIT
"""Report code for programs that are older than the last release, in the given source tree or the current one.

Code for the last release's programs is marked "compat 0.N", and a reader of an old release's data is marked "data 0.N".
See "Compatibility" in dtss_hacking(7).
"""
from __future__ import annotations

import os
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

PRODUCT = ("lib", "include", "examples", "pkgconfig")
SKIPPED_FOLDERS = {"tests", "testdata", "node_modules", "dist", "build", "__pycache__"}
SOURCE_SUFFIXES = {"", ".bash", ".c", ".cpp", ".go", ".h", ".hpp", ".in", ".js", ".mjs", ".mk", ".proto", ".py",
                   ".service", ".sh", ".ts"}
# These name old releases by design: the rules by which old traces replay, and the simulator, which plays old workers.
MAY_NAME_RELEASES = ("lib/core/rules.h", "lib/sim/")
FIXTURES = "tests/compat/data"

UNIT = r"%|\s+(?:[mun]?s|seconds?|[KMG]i?B|CPUs?|cores?|times)\b"
GAP = r"[\s*/#]+"  # The space between two words, which may be a line break in a comment.
NUMBER = rf"0\.([1-9][0-9]*)(?!\w|{UNIT})"
COMPAT_MARK = re.compile(rf"\bcompat{GAP}{NUMBER}", re.I)
DATA_MARK = re.compile(rf"\bdata{GAP}{NUMBER}", re.I)
SINCE = re.compile(rf'\bsince{GAP}(?:release{GAP})?{NUMBER}|\.since = "0\.', re.I)
WORD_BEFORE = "releases?|versions?|libdtss|before|than|until|of|in|by|from|with|under"
MENTION = re.compile(rf"\b(?:{WORD_BEFORE}){GAP}{NUMBER}", re.I)


def current_minor(root: Path) -> int:
    header = (root / "include/dtss/version.h").read_text()
    return int(re.findall(r"^#define DTSS_VERSION_MINOR (\d+)", header, re.M)[0])


@dataclass
class Releases:
    """Releases are identified by their minor versions."""

    last: int
    recorded: set[int]

    @classmethod
    def read(cls, root: Path) -> Releases:
        recorded = {int(folder.name.split(".")[1]) for folder in (root / FIXTURES).glob("0.*.0")}
        return cls(last=current_minor(root) - 1, recorded=recorded)


def product_sources(root: Path) -> Iterator[Path]:
    for top in PRODUCT:
        for folder, subfolders, names in os.walk(root / top):
            subfolders[:] = sorted(set(subfolders) - SKIPPED_FOLDERS)
            for name in sorted(names):
                if Path(name).suffix in SOURCE_SUFFIXES and not name.endswith("_test.go"):
                    yield Path(folder, name)


def check_marks(text: str, releases: Releases) -> Iterator[tuple[int, str]]:
    """Yield the offset and the description of each mark that names a wrong release."""
    for mark in COMPAT_MARK.finditer(text):
        if int(mark[1]) != releases.last:
            yield mark.start(), f"compat 0.{mark[1]}, but the last release is 0.{releases.last}; delete this code"
    for mark in DATA_MARK.finditer(text):
        if int(mark[1]) not in releases.recorded:
            yield mark.start(), f"data 0.{mark[1]} has no fixture in {FIXTURES}/0.{mark[1]}.0"


def paragraph_at(text: str, offset: int) -> str:
    """Return the lines around the offset, between two empty lines."""
    return text[:offset].rpartition("\n\n")[2] + text[offset:].partition("\n\n")[0]


def check_mentions(text: str, releases: Releases) -> Iterator[tuple[int, str]]:
    """Yield the offset and the description of each mention of an old release that no mark explains.

    A "data" mark explains every release in its paragraph, and its own release in the whole file.
    """
    marked = {int(minor) for minor in DATA_MARK.findall(text)}
    for mention in MENTION.finditer(text):
        minor = int(mention[1])
        is_explained = minor in marked or DATA_MARK.search(paragraph_at(text, mention.start()))
        if minor < releases.last and not is_explained:
            yield mention.start(), f'0.{minor} is mentioned without the mark "data 0.{minor}"; see dtss_hacking(7)'


def check_source(name: str, text: str, releases: Releases, is_exempt: bool) -> Iterator[tuple[int, str]]:
    yield from check_marks(text, releases)
    if is_exempt or name.startswith(MAY_NAME_RELEASES):
        return
    for remark in SINCE.finditer(text):
        yield remark.start(), "remove the release that added this; describe only the current one"
    yield from check_mentions(text, releases)


def check_tree(root: Path) -> Iterator[str]:
    releases = Releases.read(root)
    newest = max(releases.recorded, default=0)
    if newest != releases.last:
        yield f"the last release is 0.{releases.last}, but the newest one in {FIXTURES} is 0.{newest}"
    exempt = set((root / "tests/lint/exempt.txt").read_text().splitlines())
    for path in product_sources(root):
        name = path.relative_to(root).as_posix()
        text = path.read_text(errors="replace")
        for offset, problem in sorted(check_source(name, text, releases, name in exempt)):
            line = text.count("\n", 0, offset) + 1
            yield f"{name}:{line}: {problem}"


def main() -> int:
    problems = list(check_tree(Path(*sys.argv[1:])))
    for problem in problems:
        print(f"compat: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
