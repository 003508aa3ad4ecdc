# SPDX-License-Identifier: MIT
"""Compare the values that man/*.3 give for constants with the headers, so that a binding can rely on the manual.

A page gives a value as "NAME (value)" or in a declaration, and that of a limit also as "value (NAME)".
A number may have a unit, as in "(2 MiB)", and a string is written as ".Pq Li text".
A value is required for each enumerator of the engines, and for each of their macros and limits that their pages name.
"""
from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Iterator

from declarations import declarations, preprocess

ENGINE_HEADERS = """agent classify error graph limits message outcome policy record sched share task time version
    warning worker""".split()
ENGINE_PAGES = r"dtss_(agent|attempt|batch|cause|graph|message|now|outcome|queue|record|sched|spec|task|worker)[_.]"
# The engine's events are declared in store.h.
BORROWED_ENUMS = {"dtss_event_type"}
# No argument, result or field of a call holds these enumerators.
INTERNAL = re.compile(r"DTSS_(SHAPE_\w+|OUTCOME_STATE|OUTCOME_BITS|AFTER_WHENS|(ERROR|EVENT|RECORD|SUBJECT)_ENUM_END)$")

NAME = r"\bDTSS_[A-Z0-9_]*[A-Z0-9]\b"
LIMIT = r"DTSS_\w+_(?:MAX|MIN|MS|LEN|DEFAULT)"
DAY_MS = 86400000
MILLISECONDS = {
    "ms": 1, "s": 1000, "second": 1000, "minute": 60000, "hour": 3600000, "day": DAY_MS, "year": 365 * DAY_MS,
}
BYTES = {"KiB": 2**10, "MiB": 2**20, "GiB": 2**30}
UNIT = "|".join([*MILLISECONDS, *BYTES])
NUMBER = rf"(?:-?\d+(?:,\d{{3}})*(?:\^\d+(?: - 1)?)?|(?:an?|one)(?= (?:{UNIT})\b))(?: (?:{UNIT})s?\b)?"
STATEMENTS = [
    rf"(?P<name>{NAME})(?: bytes)? \( (?P<value>{NUMBER}) \)",
    rf"(?P<name>{NAME}) \( \"(?P<value>[^\"]*)\" \)",
    rf"(?P<name>{NAME}) , which is (?P<value>{NUMBER})",
    rf"(?P<name>{NAME}) = (?P<value>{NUMBER})",
    rf"#define (?P<name>{NAME}) (?P<value>{NUMBER})",
    rf"(?<![\w^,.-])(?P<value>{NUMBER})(?: [a-z]+){{0,2}} \( (?P<name>{LIMIT}) \)",
]


def plain_text(page: Path) -> str:
    """Return the page as one line without macros, with spaces around parentheses and quotes around literal strings."""
    text = page.read_text().replace("\\&", "").replace("\\-", "-")
    text = re.sub(r"\bPq Li (\S+)", r'Pq "\1"', text)
    text = re.sub(r"\bPq (.*?)((?: [.,;:)])*)$", r"( \1 )\2", text, flags=re.M)
    text = re.sub(r"^\.|\b(?:Dv|Er|No)\b", "", text, flags=re.M)
    return " ".join(re.sub(r"[()]", r" \g<0> ", text).split())


def number_of(name: str, text: str) -> float:
    """Convert a match of NUMBER to the unit of the constant."""
    digits, _, unit = text.replace(" - 1", "").replace(",", "").partition(" ")
    base, _, exponent = digits.partition("^")
    count = 1 if base.isalpha() else int(base) ** int(exponent or 1) - (" - 1" in text)
    if unit in BYTES:
        return count * BYTES[unit]
    if unit:
        milliseconds = count * MILLISECONDS.get(unit, MILLISECONDS.get(unit[:-1], 0))
        return milliseconds / 1000 if "_S_" in name else milliseconds
    return count


def header_values(names: set[str]) -> tuple[dict[str, int | str], dict[str, list[str]]]:
    """Return the values of all enumerators and of the macros among the names, and the enumerators of each enum."""
    headers, expanded = preprocess("".join(f'"{name}" {name}\n' for name in sorted(names)))
    values: dict[str, int | str] = {}
    enums: dict[str, list[str]] = {}
    for kind, enum, members in declarations(headers):
        number = -1
        for member in members if kind == "enum" else []:
            name, _, value = re.sub(r"[ ()]", "", member).partition("=")
            values[name] = number = int(value) if value else number + 1
            enums.setdefault(enum, []).append(name)
    for name, expansion in re.findall(r'^"(\w+)" +(.*?) *$', expanded, re.M):
        literal = re.fullmatch(r"(\d+)[UL]*", expansion)
        if literal:
            values[name] = int(literal[1])
        elif expansion.startswith('"'):
            values[name] = expansion.strip('"')
        elif expansion in values:
            values[name] = values[expansion]
    return values, enums


def required_names(texts: dict[Path, str], enums: dict[str, list[str]]) -> set[str]:
    headers = "".join(Path(f"include/dtss/{header}.h").read_text() for header in ENGINE_HEADERS)
    engine_enums = BORROWED_ENUMS | set(re.findall(r"^enum (\w+) \{", headers, re.M))
    enumerators = {name for enum in engine_enums for name in enums[enum] if not INTERNAL.match(name)}
    macros = set(re.findall(rf"^#define ({NAME})\s", headers, re.M))
    pages = " ".join(text for page, text in texts.items() if re.match(ENGINE_PAGES, page.name))
    return enumerators | (macros & set(re.findall(NAME, pages)))


def check_pages() -> Iterator[str]:
    texts = {page: plain_text(page) for page in sorted(Path("man").glob("*.3"))}
    values, enums = header_values({name for text in texts.values() for name in re.findall(NAME, text)})
    given = set()
    for page, text in texts.items():
        for match in (match for statement in STATEMENTS for match in re.finditer(statement, text)):
            name, stated = match["name"], match["value"]
            given.add(name)
            if name not in values:
                yield f"{page}: {name} is given as {stated}, but no header defines it as a number or a string"
            elif values[name] != (stated if '"' in match[0] else number_of(name, stated)):
                yield f"{page}: {name} is given as {stated}, but the header has {values[name]}"
    for name in sorted(required_names(texts, enums) - given):
        yield f"no page of section 3 gives the value of {name}; write it as {name} ({values.get(name)})"


def main() -> int:
    problems = list(check_pages())
    for problem in problems:
        print(f"constants: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
