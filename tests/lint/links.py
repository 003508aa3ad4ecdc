# SPDX-License-Identifier: MIT
"""links.py SITE: print the broken links of the README, the guide and the site. Other hosts are not checked."""
import html
import re
import sys
from functools import lru_cache
from pathlib import Path
from typing import Iterator
from urllib.parse import unquote, urlsplit


def prose(path: Path) -> str:
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", path.read_text())


@lru_cache(maxsize=None)
def anchors(path: Path) -> set[str]:
    if path.suffix == ".html":
        return set(map(html.unescape, re.findall(r'\bid="([^"]*)"', path.read_text())))
    # This is GitHub's rule. MkDocs has another, which the check of the site covers.
    return {re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-") for text in re.findall(r"(?m)^#+ (.*)", prose(path))}


def links(path: Path) -> set[str]:
    if path.suffix == ".html":
        return set(map(html.unescape, re.findall(r'\b(?:href|src)="([^"]*)"', path.read_text())))
    return set(re.findall(r"(?m)(?:\]\(|^\[[^]]+\]: )([^)\s]+)", re.sub(r"`[^`]*`", "", prose(path))))


def problems(path: Path) -> Iterator[str]:
    for link in sorted(links(path)):
        url = urlsplit(link)
        target = path.parent / unquote(url.path) if url.path else path
        if re.search(r"dtss[^/]*\.[1-8]$", url.path):
            yield f"{link} is roff source; name the page, as in dtss(1)"
        elif url.scheme:
            continue
        elif url.path.startswith("/") or not target.exists():
            yield f"{link} does not exist"
        elif url.fragment and unquote(url.fragment) not in anchors(target):
            yield f"{link} names no heading"


site = Path(sys.argv[1])
pages = {Path("README.md"), *Path("man/guide").glob("*.md"), site / "index.html", *site.glob("*.html")}
found = [f"html: {page}: {problem}" for page in sorted(pages) for problem in problems(page)]
sys.exit("\n".join(found) or 0)
