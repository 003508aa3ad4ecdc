# SPDX-License-Identifier: MIT
"""MkDocs hooks that join the guide, the man pages and two READMEs into one flat site."""
import fnmatch
import json
import re
import subprocess
from functools import lru_cache
from pathlib import Path
from typing import Any

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

MAN = Path(__file__).resolve().parents[1]
MANUAL = {path.name: path for path in MAN.glob("*.[1-8]")}
READMES = {"architecture.md": MAN.parent / "lib/README.md", "programs.md": MAN.parent / "examples/README.md"}
SOURCES = {**MANUAL, **READMES, **{path.name: path for path in MAN.glob("guide/*.md")}}
# The page for each name that man(1) knows. "make install" generates those with a chapter's name from the guide.
TARGETS = {"dtss_tutorial(7)": "first-steps", "dtss_admin(7)": "cluster", "dtss_migrating(7)": "migrating",
           "dtss_guide(7)": "index", "dtss_tutorial_c(7)": "embedding", "dtss_jobs(7)": "jobs",
           "dtss_design(7)": "how-it-works",
           **{f"{name}({page[-1]})": page for page, path in MANUAL.items()
              for name in re.findall(r"^\.Nm (\S+)", path.read_text().split("\n.Nd ")[0], re.M)},
           **{f"{page[:-2]}({page[-1]})": page for page in MANUAL}}
OUTSIDE_LINK = re.compile(r"(?<=\]\()(?:\.\.|\w+)/[^)#]+")  # a link into another directory
HEADING = re.compile(r'<h([23]) id="([^"]*)">(.*?)</h', re.S)


def site_name(source: Path) -> str:
    """Return the name by which MkDocs knows a file of the repository."""
    source = source.resolve()
    for name, path in SOURCES.items():
        if path == source:
            return name + ".md" if name in MANUAL else name
    # With .txt, a browser shows a source file instead of downloading it.
    return f"files/{source.relative_to(MAN.parent)}" + ("" if source.suffix in (".png", ".svg") else ".txt")


def title(page: str) -> str:
    return f"{page[:-2]}({page[-1]})"


@lru_cache(maxsize=None)
def render(page: str) -> str:
    """Return a man page as HTML, with the headings and tables that the theme styles."""
    text = subprocess.check_output(["mandoc", "-Thtml", "-Ofragment", str(MANUAL[page])], text=True)
    text = re.sub(r'(?s)<table class="(head|foot)">.*?</table>', "", text)
    text = re.sub(r'(?s)<a class="(?:permalink|Xr)"[^>]*>(.*?)</a>', r"\1", text)
    for kind, tag in (("Ss", "h3"), ("Sh", "h2")):
        text = re.sub(rf'(?s)<h\d class="{kind}"(.*?)</h\d>', rf"<{tag}\1</{tag}>", text)
    return re.sub(r'<table class="Bl-column[^"]*"', "<table", text)


def on_config(config: Any) -> None:
    config["theme"].static_templates.discard("404.html")  # Its links would need the address of the site.
    unplaced = set(SOURCES)

    def expand(part: Any) -> list[Any]:
        if isinstance(part, dict):
            return [{heading: expand(content)} for heading, content in part.items()]
        names: list[str] = []
        for pattern in part.split():
            names += sorted(fnmatch.filter(unplaced, pattern))
            unplaced.difference_update(names)
        return [site_name(SOURCES[name]) for name in names]

    config["nav"] = expand(config["extra"]["parts"])
    if unplaced:
        raise PluginError(f"add {', '.join(sorted(unplaced))} to a topic in man/site/mkdocs.yml")


def on_files(files: Files, config: Any) -> None:
    linked = {(path.parent / link).resolve() for path in SOURCES.values() if path.suffix == ".md"
              for link in OUTSIDE_LINK.findall(path.read_text())}
    for path in sorted({*MANUAL.values(), *READMES.values(), *filter(Path.is_file, linked)}):
        if not files.get_file_from_path(site_name(path)):
            file = File(site_name(path), config["docs_dir"], config["site_dir"], False)
            file.abs_src_path = str(path)
            files.append(file)


def on_page_read_source(page: Page, **_: Any) -> str:
    path = Path(page.file.abs_src_path)
    if path.name not in MANUAL:
        return OUTSIDE_LINK.sub(lambda link: site_name(path.parent / link[0]), path.read_text())
    # MkDocs needs the headings in Markdown, for the table of contents and the search index.
    return f"# {title(path.name)}\n" + "".join(f"{'#' * int(level)} {' '.join(text.split())} {{: id=\"{anchor}\" }}\n"
                                               for level, anchor, text in HEADING.findall(render(path.name)))


def on_page_content(html: str, page: Page, **_: Any) -> str:
    name = Path(page.file.abs_src_path).name
    if name in MANUAL:
        html = html[:html.index("<h2")] + render(name)

    def link(match: re.Match[str]) -> str:
        if not match["name"]:
            return match[0]
        if match[0] not in TARGETS:
            raise PluginError(f"{name} refers to {match[0]}, which does not exist")
        return f'<a href="{TARGETS[match[0]]}.html">{match[0]}</a>'

    return re.sub(r"(?s)<(a|pre|h1)\b.*?</\1>|<[^>]*>|(?P<name>\bdtss[\w.-]*\([13578]\))", link, html)


def on_post_build(config: Any) -> None:
    """A file:// page may neither fetch the search index nor load a worker, so provide both in an ordinary script."""
    site = Path(config["site_dir"])
    (worker,) = site.glob("assets/javascripts/workers/search.*.js")
    (site / "search/search_index.js").write_text(
        f"var __index = {(site / 'search/search_index.json').read_text()};\n"
        "var __search = {index: Promise.resolve(__index)};\n"
        f"var __worker = URL.createObjectURL(new Blob([{json.dumps(worker.read_text())}]));\n"
        "Worker = class extends Worker { constructor() { super(__worker); } };\n")
