# SPDX-License-Identifier: MIT
"""Finds growth of a public struct that its size field cannot reveal; see dtss_hacking(7).

A binary of the last release leaves the bytes that it does not know undefined. The library can only tell that from a
size which ends before them.
"""
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

LAST_HEADERS = Path("tests/compat/last/include.tar.xz")
# The library writes the whole struct, and reads nothing but the token and the result of a program's copy.
ONLY_WRITTEN = {"dtss_answer.u.workers.processes"}


@dataclass
class Layout:
    size: int = 0
    members: dict[str, tuple[int, str]] = field(default_factory=dict)  # offset and type by path, such as u.a.b
    unions: set[str] = field(default_factory=set)

    def has_size_field(self) -> bool:
        return next(iter(self.members), "") == "size"


def layouts(clang: str, include: Path) -> dict[str, Layout]:
    """Return the public structs. Each includes the members of its unnamed structs and unions."""
    source = "".join(f"#include <{path.relative_to(include)}>\n" for path in sorted(include.glob("dtss/*.h")))
    command = [clang, f"-I{include}", "-x", "c", "-", "-fsyntax-only", "-Xclang", "-fdump-record-layouts-complete"]
    dump = subprocess.run(command, input=source, stdout=subprocess.PIPE, text=True, check=True)
    found = {}
    for name, rows, size in re.findall(r"0 \| struct (dtss_\w+)\n(.*?)\[sizeof=(\d+)", dump.stdout, re.S):
        layout = found[name] = Layout(int(size))
        parents: list[str] = []  # The enclosing members, as long as all of them are of unnamed types.
        for offset, indent, kind, member in re.findall(r"(\d+) \| ( +)(.*) (\w+)\n", rows):
            depth = len(indent) // 2 - 1
            if depth > len(parents):
                continue
            del parents[depth:]
            path = ".".join([*parents, member])
            if "unnamed at" in kind:
                parents.append(member)
                layout.unions.update([path] if kind.startswith("union") else [])
            layout.members[path] = int(offset), "" if "unnamed at" in kind or "*" in kind else kind
    return found


def released_layouts(clang: str, planted: str = "") -> dict[str, Layout]:
    """Return the structs of the last release. planted is a declaration that is added to struct dtss_message_answer."""
    with tempfile.TemporaryDirectory() as tmp:
        subprocess.run(["tar", "-xJf", LAST_HEADERS, "-C", tmp], check=True)
        for header in Path(tmp).glob("include/dtss/*.h"):
            start = "struct dtss_message_answer {"
            header.write_text(header.read_text().replace(start, start + planted))
        return layouts(clang, Path(tmp, "include"))


def is_new_alternative(path: str, old: Layout) -> bool:
    """An old program never selects a new alternative of a union, so the library does not read it."""
    return any(path.startswith(f"{union}.") and f"{union}.{path[len(union) + 1:].split('.')[0]}" not in old.members
               for union in old.unions)


def hidden_growth(before: dict[str, Layout], after: dict[str, Layout]) -> list[str]:
    found = []
    for name, old in before.items():
        new = after.get(name, old)  # The facts of the release report a struct that is gone.
        if new.size != old.size and not old.has_size_field():
            found.append(f"struct {name} has no size field, but has grown from {old.size} to {new.size} bytes")
        for path, (offset, kind) in new.members.items():
            is_revealed = old.has_size_field() and offset >= old.size
            is_harmless = is_revealed or is_new_alternative(path, old) or f"{name}.{path}" in ONLY_WRITTEN
            if old.members.get(path) != (offset, kind) and not is_harmless:
                found.append(f"{name}.{path} is new or changed, and no size field reveals that")
    return found


def missed_samples() -> list[str]:
    """Check the rule itself, on a struct with a size, a union with room to spare, and padding at its end."""
    members = {"size": (0, "size_t"), "u": (8, ""), "u.a": (8, ""), "u.a.x": (8, "int"), "last": (24, "int")}
    old = {"s": Layout(32, members, {"u"})}
    samples = [("appended", 32, False), ("u.b", 8, False), ("u.a.y", 12, True), ("in_padding", 28, True)]
    return [f"the check is wrong about the sample {path}" for path, offset, is_hidden in samples
            if bool(hidden_growth(old, {"s": Layout(40, {**members, path: (offset, "int")})})) != is_hidden]


def main(clang: str) -> int:
    last = released_layouts(clang)
    found = hidden_growth(last, layouts(clang, Path("include"))) + missed_samples()
    grown = released_layouts(clang, "int planted;")
    if not any("dtss_message_answer.planted" in finding for finding in hidden_growth(last, grown)):
        found.append("the check misses a new member of struct dtss_message_answer")
    for finding in found:
        print("growth:", finding)
    return 1 if found else 0


sys.exit(main(sys.argv[1]))
