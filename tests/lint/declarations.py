# SPDX-License-Identifier: MIT
"""Compare the C declarations in man/*.3 with the headers, so that the manual can be used without them.

Each public struct is declared on exactly one page. The list after the declaration describes each field once, in the
same order. Several fields may share an item, which stands at the position of the first. An item for one field must say
more than its name. A union has an item for each member, such as u.submit, whose text names the fields of that member.
The pages of the application API also declare all that a binding needs.
"""
from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Iterator

# The types of other headers whose layout or values a binding of the application API needs.
BORROWED = {"dtss_task_id", "dtss_task_state", "dtss_progress", "dtss_warning", "dtss_missed", "dtss_overlap"}
BLOCK = re.compile(r"^\.Bd -literal[^\n]*\n((?:#define|typedef|(?:struct|enum) dtss_\w+ \{).*?)^\.Ed$", re.M | re.S)
OPENING = re.compile(r"\b(struct|enum) (dtss_\w+) \{")
NOT_API = {"cpp.h"}  # Only <dtss.hpp> uses it.
MARKER = "end_of_headers"
# These words add nothing to the name of a field, as in "The ID of the task." or "The size of the structure in bytes."
FILLER = set("a an the of in its this s name id number task struct structure table bytes".split())


def preprocess(text: str) -> tuple[str, str]:
    """Return the expanded headers and the expanded text. A macro that the text defines differently is an error."""
    command = [*os.environ.get("CC", "cc").split(), "-E", "-P", "-Werror", "-Iinclude", "-x", "c", "-"]
    names = sorted({header.name for header in Path("include/dtss").glob("*.h")} - NOT_API)
    includes = "".join(f"#include <dtss/{name}>\n" for name in names)
    result = subprocess.run(command, input=f"{includes}{MARKER}\n{text}", stdout=subprocess.PIPE, text=True)
    if result.returncode != 0:
        sys.exit("declarations: a macro on a page differs from the header")
    headers, _, expanded = result.stdout.partition(MARKER)
    return headers, expanded


def outer_parts(text: str, separator: str) -> Iterator[str]:
    """Split at the separators outside brackets, and stop at the first bracket that closes an enclosing one."""
    depth = start = 0
    for position, character in enumerate(text + "}"):
        depth += (character in "({") - (character in ")}")
        if depth < 0 or (depth == 0 and character == separator):
            if text[start:position].strip():
                yield " ".join(re.findall(r"\w+|\S", text[start:position]))
            start = position + 1
        if depth < 0:
            return


def declarations(text: str) -> Iterator[tuple[str, str, list[str]]]:
    """Yield the kind, the name and the members of each struct and enum, with uniform spacing."""
    for opening in OPENING.finditer(text):
        yield opening[1], opening[2], list(outer_parts(text[opening.end():], ";" if opening[1] == "struct" else ","))


def names_of(member: str) -> list[str]:
    """Return the names that one declaration introduces, as in "int a, b[2]" or "int (*call)(void)"."""
    pointer = re.match(r"[^{]*?\( \* (\w+) \)", member)
    declarators = outer_parts(re.sub(r"\[.*?\]", "", member.rpartition("}")[2]), ",")
    return [pointer[1]] if pointer else [declarator.split()[-1] for declarator in declarators]


def fields_of(members: list[str]) -> dict[str, list[str]]:
    """Return the fields that need an item, each with the nested fields that its text must name."""
    fields: dict[str, list[str]] = {}
    for member in members:
        nested = fields_of(list(outer_parts(member.partition("{")[2], ";")))
        for name in names_of(member):
            if member.startswith("union {"):
                fields.update({f"{name}.{key}": inner for key, inner in nested.items()})
            else:
                fields[name] = list(nested)
    return fields


def items_after(text: str) -> list[tuple[list[str], str]]:
    """Return the names in the head of each item of the first list, and its text. Nested lists are part of that text."""
    items: list[tuple[list[str], str]] = []
    depth = 0
    for line in text.splitlines():
        depth += line.startswith(".Bl") - (line == ".El")
        if line == ".El" and depth == 0:
            break
        if depth == 1 and line.startswith(".It "):
            items.append((re.findall(r"\b[a-z][\w.]*", line), ""))
        elif items:
            items[-1] = (items[-1][0], f"{items[-1][1]}{line}\n")
    return items


def only_repeats(names: str, text: str) -> bool:
    """Whether the text has no words but filler and those of the names."""
    return set(re.findall(r"[a-z0-9]+", text.lower())) <= FILLER | set(re.findall(r"[a-z0-9]+", names))


def check_items(struct: str, fields: dict[str, list[str]], items: list[tuple[list[str], str]]) -> Iterator[str]:
    firsts = [names[0] for names, _ in items if names]
    is_complete = sorted(name for names, _ in items for name in names) == sorted(fields)
    if not is_complete or firsts != [field for field in fields if field in firsts]:
        yield f"the list after struct {struct} must describe: {', '.join(fields)}"
        return
    for names, text in items:
        missing = [nested for name in names for nested in fields[name] if not re.search(rf"\b{nested}\b", text)]
        if missing or not text.strip():
            yield f"the item {', '.join(names)} of struct {struct} must describe: {', '.join(missing or names)}"
        elif len(names) == 1 and only_repeats(f"{struct} {names[0]}", text):
            yield f"the item {names[0]} of struct {struct} only repeats its name; group it, or say more"


def check_descriptions(page: Path) -> Iterator[str]:
    text = page.read_text()
    for block in BLOCK.finditer(text):
        items = items_after(text[block.end():])
        for name, members in re.findall(r"^struct (\w+) \{(.*)", block[1], re.M | re.S):
            if len(re.findall(r"^struct \w+ \{", block[1], re.M)) > 1:
                yield f"{page}: the block with struct {name} must declare no other struct"
            else:
                fields = fields_of(list(outer_parts(members, ";")))
                yield from (f"{page}: {problem}" for problem in check_items(name, fields, items))


def check_pages() -> Iterator[str]:
    pages = sorted(Path("man").glob("*.3"))
    blocks = [f"page_begins {page}\n" + "".join(BLOCK.findall(page.read_text())) for page in pages]
    headers, expanded = preprocess("".join(blocks))
    declared = {name: members for _, name, members in declarations(headers)}
    shown_on: dict[str, list[str]] = {}
    for page, text in zip(pages, expanded.split("page_begins")[1:]):
        for _, name, members in declarations(text):
            shown_on.setdefault(name, []).append(page.name)
            if members != declared.get(name):
                yield f"{page}: {name} differs from the header, which has: {'; '.join(declared.get(name, []))}"
        yield from check_descriptions(page)
    for kind, name, _ in declarations(headers):
        if kind == "struct" and name not in shown_on:
            yield f"no page declares struct {name}"
    for name, places in shown_on.items():
        if len(places) > 1:
            yield f"{name} is declared more than once: {', '.join(places)}"
    for name in sorted(BORROWED | {name for _, name, _ in declarations(Path("include/dtss/app.h").read_text())}):
        if not any(place.startswith("dtss_app_") for place in shown_on.get(name, [])):
            yield f"no page dtss_app_*.3 declares {name}"


def main() -> int:
    problems = list(check_pages())
    for problem in problems:
        print(f"declarations: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
