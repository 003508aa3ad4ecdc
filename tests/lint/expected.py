# SPDX-License-Identifier: MIT
"""
Clients print a problem as "FIELD: expected TEXT". This finds a TEXT that is a clause or an order, not a noun phrase.

It reads the literals that C code passes for a parameter named expected, writes to a buffer of that name, or puts into a
struct dtss_problem. It judges a text only up to its first punctuation mark or subordinate clause.
"""
import re
import sys
from pathlib import Path
from typing import Iterator

NOT_PRODUCT = re.compile(r"lib/(sim|conform|store)/|examples/dtss-sim/")
# The printers know that these problems have whole sentences: a denial, a token's name that is taken, and these fields.
SENTENCE = re.compile(r"DTSS_E_DENIED|deny|token_refuse\(c, DTSS_E_CONFLICT|"
                      r'DTSS_CELL_FIELD|"(dependents|run|parameters)"')
# These files use the name for something else, or only for those sentences.
OTHER_TEXTS = re.compile(r"lib/(codec/packed/|node/access/workers\.c|node/ops/remove/remove\.c)|examples/dtssd/config/")
STRING = r'"(?:\\.|[^"\\\n])*"'
TOKEN = re.compile(rf"{STRING}|'(?:\\.|[^'])'|[(){{}},]")
DEFINITION = re.compile(r"^\w[^\n(]*?\b(\w+)\(([^()]*const char \*expected\b[^()]*)\)", re.M)
INITIALIZER = re.compile(r"struct dtss_problem(?:\)| \w+ = )\{")
BUFFER = re.compile(r"\bsnprintf\((?=[\w.>-]*\bexpected,)")
HEAD_END = re.compile(r"[,;:(]| (that|which|whose|who|because|when|while|where|than|as|if|unless|but|so) ")
VERB = re.compile(r"\b(is|are|was|were|has|have|can|cannot|may|must|needs|does|exceeds?|belongs)\b")
BAD_START = re.compile(r"(expected|unexpected|there|you|use|choose|try|cannot|retryable|current|in its)\b")
SAMPLES = ["expected 5 fields", "retryable while another task has its key", "the owner's token cannot be read",
           "in its run any more, because it was removed", "two parameters have the same name"]


def is_clause(text: str) -> bool:
    head = HEAD_END.split(text)[0]
    return bool(BAD_START.match(head) or VERB.search(head))


def arguments(code: str, start: int) -> list[str]:
    """Split the list whose opening bracket precedes the position start."""
    found, depth = [], 1
    for token in TOKEN.finditer(code, start):
        depth += {"(": 1, "{": 1, ")": -1, "}": -1}.get(token[0], 0)
        if depth == 0 or (depth == 1 and token[0] == ","):
            found.append(code[start:token.start()].strip())
            start = token.end()
        if depth == 0:
            break
    return found


def without_comments(path: Path) -> str:
    return re.sub(rf"({STRING})|/\*.*?\*/", lambda found: found[1] or "\n" * found[0].count("\n"), path.read_text(),
                  flags=re.S)


def producers(code: str) -> dict[str, int]:
    """Return the position of the parameter expected in each function that the code defines or declares."""
    return {name: listed[:listed.index("*expected")].count(",") for name, listed in DEFINITION.findall(code)}


def texts(code: str, functions: dict[str, int]) -> Iterator[tuple[int, str]]:
    """Yield the position and the text of each literal that follows the word "expected" in a message."""
    uses = [(found, functions[found[1]]) for found in re.finditer(r"\b(\w+)\(", code) if found[1] in functions]
    uses += [(found, 1) for found in INITIALIZER.finditer(code)] + [(found, 2) for found in BUFFER.finditer(code)]
    for found, position in uses:
        given = arguments(code, found.end())
        if len(given) > position and not SENTENCE.search(found[0] + ", ".join(given[:position])):
            for choice in re.split(r'(?<=")\s*:\s|\?\s', given[position]):
                if choice.strip().startswith('"'):
                    yield found.start(), "".join(text[1:-1] for text in re.findall(STRING, choice))


def main() -> int:
    sources = {str(path): without_comments(path) for top in ("lib", "examples")
               for path in sorted(Path(top).rglob("*.[ch]")) if not NOT_PRODUCT.match(str(path))}
    shared = {name: at for path, code in sources.items() if path.endswith(".h") for name, at in producers(code).items()}
    findings = [f"the check misses {sample!r}" for sample in SAMPLES if not is_clause(sample)]
    for path, code in sources.items():
        if not OTHER_TEXTS.match(path):
            findings += [f'{path}:{code.count(chr(10), 0, at) + 1}: write a noun phrase: "expected {text}"'
                         for at, text in texts(code, {**shared, **producers(code)}) if is_clause(text)]
    for finding in findings:
        print("expected:", finding)
    return 1 if findings else 0


sys.exit(main())
