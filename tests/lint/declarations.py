# SPDX-License-Identifier: MIT
"""Compare the C declarations in man/dtss_app_*.3 with the headers, because bindings are written from those pages.

The list that follows the declaration of a struct must describe each of its fields, in the same order.
"""
from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

# The types of other headers whose layout or values a binding needs.
BORROWED = {"dtss_task_id", "dtss_task_state", "dtss_progress", "dtss_warning", "dtss_missed", "dtss_overlap"}
DECLARATION = re.compile(r"\b(struct|enum) (dtss_\w+) \{([^{}]*)\}")
BLOCK = re.compile(r"^\.Bd -literal[^\n]*\n((?:#define|typedef|struct \w+ \{|enum \w+ \{).*?)^\.Ed$", re.M | re.S)
MARKER = "end_of_headers"


def preprocess(text: str) -> tuple[str, str]:
    """Return the expanded headers and the expanded text. A macro that the text defines differently is an error."""
    command = [*os.environ.get("CC", "cc").split(), "-E", "-P", "-Werror", "-Iinclude", "-x", "c", "-"]
    source = f"#include <dtss/app.h>\n{MARKER}\n{text}"
    result = subprocess.run(command, input=source, stdout=subprocess.PIPE, text=True)
    if result.returncode != 0:
        sys.exit("declarations: a macro on a page differs from the header")
    headers, _, expanded = result.stdout.partition(MARKER)
    return headers, expanded


def members(text: str) -> dict[str, list[str]]:
    """Return the members of each struct and enum, with uniform spacing."""
    return {name: [" ".join(re.findall(r"\w+|\S", member)) for member in re.split("[;,]", body) if member.strip()]
            for _, name, body in DECLARATION.findall(text)}


def check_descriptions(page: Path) -> list[str]:
    problems, text = [], page.read_text()
    for block in BLOCK.finditer(text):
        items = re.findall(r"^\.It Va (.*)", text[block.end():].partition("\n.El\n")[0], re.M)
        described = re.findall(r"\w+", " ".join(items))
        for name, body in re.findall(r"^struct (\w+) \{([^{}]*)\}", block[1], re.M):
            fields = re.findall(r"(\w+)(?:\[.*\])?;", body)
            if described != fields:
                problems.append(f"{page}: the list after struct {name} must describe: {', '.join(fields)}")
    return problems


def main() -> int:
    pages = sorted(Path("man").glob("dtss_app_*.3"))
    blocks = [block for page in pages for block in BLOCK.findall(page.read_text())]
    headers, shown = map(members, preprocess("".join(blocks)))
    needed = BORROWED | set(members(Path("include/dtss/app.h").read_text()))
    problems = [f"no page dtss_app_*.3 declares {name}" for name in sorted(needed - set(shown))]
    problems += [f"the manual's {name} differs from the header, which has: {'; '.join(headers.get(name, []))}"
                 for name in shown if shown[name] != headers.get(name)]
    problems += [problem for page in pages for problem in check_descriptions(page)]
    for problem in problems:
        print(f"declarations: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
