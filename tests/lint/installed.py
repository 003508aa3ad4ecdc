# SPDX-License-Identifier: MIT
"""installed.py SHARE [ABSENT]...: report what the manual of an installation refers to, but the installation lacks.

SHARE is its directory share. ABSENT names the pages that are not generated without lowdown.
"""
from __future__ import annotations

import re
import subprocess
import sys
from functools import lru_cache
from pathlib import Path
from typing import Iterator

SHARE = Path(sys.argv[1])
DOCUMENTS = SHARE / "doc/dtss"
CHAPTERS = sorted(Path("man/guide").glob("*.md"))
ABOUT_THE_SOURCE = {"dtss_hacking.7", "dtss_testing.7", "dtss_design.7", "design.md"}  # These name its directories.
PAGE = re.compile(r"\b(dtss[a-z0-9_.-]*)\(([1-8])\)")
FILE = re.compile(r"(?:(?<![\w/])|(?<=doc/dtss/))(?:examples/|man/guide|lib/README)[\w/.-]*(?<![.])")
CHAPTER = re.compile(r"\bchapter\n\.Dq (.*?)(?: [.,;])?$", re.M)


@lru_cache(maxsize=None)
def rendered(page: Path) -> str:
    text = subprocess.check_output(["mandoc", "-Tascii", "-Owidth=1000", str(page)], text=True)
    return re.sub(".\b", "", text)


def prose(chapter: Path) -> str:
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", chapter.read_text())


def title(chapter: Path) -> str:
    return chapter.read_text().splitlines()[0][len("# "):]


def check_references(name: str, text: str, absent: set[str]) -> Iterator[str]:
    for page, section in sorted(set(PAGE.findall(text))):
        if f"{page}.{section}" not in absent and not (SHARE / f"man/man{section}/{page}.{section}").is_file():
            yield f"{name} refers to {page}({section}), which is not installed"
    for file in sorted(set(FILE.findall(text))):
        if name not in ABOUT_THE_SOURCE and not (DOCUMENTS / file).exists():
            yield f"{name} refers to {file}, which is not installed"


def check_generated(pages: list[Path]) -> Iterator[str]:
    """Each chapter is in one page, with its references, and with every cell of its tables after the column's heading."""
    for chapter in CHAPTERS:
        texts = [rendered(page) for page in pages if f"\n{title(chapter)}\n" in rendered(page)]
        if len(texts) != 1:
            yield f"{len(texts)} pages have the chapter {chapter.name}"
            continue
        for lost in sorted(set(PAGE.findall(prose(chapter))) - set(PAGE.findall(texts[0]))):
            yield f"the page of {chapter.name} has lost the name {lost[0]}"
        for header, rows in re.findall(r"(?m)^\| (.*) \|\n[-|: ]+\n((?:\|.*\n)+)", prose(chapter)):
            item = r" +o " + r".*\n +".join(re.escape(f"{heading}: ") for heading in header.replace("`", "").split(" | "))
            if len(re.findall(item, texts[0])) < rows.count("\n"):
                yield f"the page of {chapter.name} lacks rows of the table {header}"
        if re.search(r"(?m)^ +o .*---", texts[0]):
            yield f"the page of {chapter.name} shows the separator of a table"


def check() -> Iterator[str]:
    pages = [page for page in sorted(SHARE.glob("man/man*/*")) if not page.read_text().startswith(".so ")]
    generated = [page for page in pages if not Path("man", page.name).exists()]
    absent = set(sys.argv[2:])
    for page in pages:
        yield from check_references(page.name, rendered(page), absent)
        for name in CHAPTER.findall(page.read_text()):
            if not any(title(chapter).startswith(name) for chapter in CHAPTERS):
                yield f"{page.name} refers to the chapter {name}, which does not exist"
    for chapter in CHAPTERS:
        installed = DOCUMENTS / chapter
        yield from check_references(chapter.name, installed.read_text(), absent)
        for link in re.findall(r"\]\(([\w./-]+)[#)]", prose(installed)):
            if not (installed.parent / link).exists():
                yield f"{chapter.name} links to {link}, which is not installed"
    if not absent:
        yield from check_generated(generated)


sys.exit("\n".join(f"install: {problem}" for problem in check()) or 0)
