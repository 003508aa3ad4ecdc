# SPDX-License-Identifier: MIT
"""Report dense statements in the given files, or in the product's C and C++ files that exempt.txt does not list."""
from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Iterator

OPERATORS_MAX = 4
NOT_CODE = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\])*\'', re.S)
DIRECTIVE = re.compile(r"^[ \t]*#(?:.*\\\n)*.*", re.M)
NESTED = "nests ?:; use early returns, a switch or a table"
MIXED = f"mixes more than {OPERATORS_MAX} of &&, || and ?; give its conditions names"


def statements(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the text of each statement, without comments and literals. A directive counts as one."""
    code = NOT_CODE.sub(lambda match: "\\\n" * match[0].count("\n"), source)
    code = DIRECTIVE.sub(lambda match: f";{match[0]};", code)
    for match in re.finditer(r"[^;{}\s\\][^;{}]*", code):
        yield code.count("\n", 0, match.start()) + 1, match[0]


def nests_conditionals(statement: str) -> bool:
    """Return whether one operand holds two conditional operators. Separate arguments of a call may each have one."""
    # For each open bracket: whether its current operand has a conditional operator, and whether an earlier one has.
    current, earlier = [False], [False]
    for token in re.findall(r"[?,()\[\]]", statement):
        has_conditional = token == "?"
        if token in "([":
            current.append(False)
            earlier.append(False)
        elif token == ",":
            earlier[-1] |= current[-1]
            current[-1] = False
        elif token in ")]" and len(current) > 1:
            has_conditional = current.pop() | earlier.pop()
        if has_conditional and current[-1]:
            return True
        current[-1] |= has_conditional
    return False


def mixes_operators(statement: str) -> bool:
    operators = re.findall(r"\?|&&|\|\|", statement)
    return len(operators) > OPERATORS_MAX and len(set(operators)) > 1


def findings(source: str) -> Iterator[tuple[int, str]]:
    for line, statement in statements(source):
        if nests_conditionals(statement):
            yield line, NESTED
        elif mixes_operators(statement):
            yield line, MIXED


def product_files() -> list[Path]:
    exempt = set(Path("tests/lint/exempt.txt").read_text().splitlines())
    paths = [path for top in ("include", "lib", "examples") for path in Path(top).rglob("*")]
    return sorted(path for path in paths if path.suffix in (".c", ".h", ".cpp", ".hpp")
                  and str(path) not in exempt and "node_modules" not in path.parts)


def main() -> int:
    count = 0
    for path in map(Path, sys.argv[1:]) if sys.argv[1:] else product_files():
        for line, problem in findings(path.read_text()):
            print(f"dense: {path}:{line}: the statement {problem}")
            count += 1
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
