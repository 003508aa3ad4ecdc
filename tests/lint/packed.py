# SPDX-License-Identifier: MIT
"""Compares the labels, "dtss:" names and uses of reserved members in the product with packed.txt."""
import re
import sys
from pathlib import Path

LIST = "tests/lint/packed.txt"
SUFFIXES = ".c", ".h", ".cpp", ".hpp", ".py", ".go", ".js", ".ts"
# Tests, the simulator and the conformance suites are users with labels of their own. A container's are not a task's.
EXEMPT = re.compile(r"^lib/(sim|conform)/|/tests?/|_test\.go$|\.test\.ts$|/node_modules/|/dtss-agent/container/")
STRING = r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`[^`]*`'''
NAME = r"([a-z][\w:.-]*)"

DTSS_NAME = re.compile(r"""["'`](dtss:[a-z0-9][\w:.+-]*)(["'`=]|[%{$])""")
LABELS = [re.compile(pattern) for pattern in (
    rf'#define \w*LABEL(?!_CHARACTERS)\w*[\s\\]+"{NAME}"',
    rf'(?:LABEL|[a-z]Label)\w* +(?:= \w+ )?= "{NAME}"',
    rf'\b\w+_label\([^(),"]*, "{NAME}"',
    rf'\blabel_name = "{NAME}"',
    rf'''\blabels(?:"\)?)?, "{NAME}"(?=[,)])(?!\s*[,}}]\s*")''',
    rf'''\b[Ll]abels(?:\[|\.get\()["']{NAME}["']''',
    rf'''\b[Ll]abels\b[^;\n]*= \(?[^;\n]*\{{ ?["']{NAME}["'][,:]''',
    rf'\bsizeof label, "{NAME}=',
)]
# The engine's list of reserved workers is no such member.
RESERVED = re.compile(r"(?:(?<!\bfair)\.|->|\(struct \w+, )reserved(?:_too)?\b(?! (?:[!=]?= 0\b))([^;,]*)")
HARMLESS_RESERVED = {"lib/codec/classify.c"}  # It only checks that an array is zero.

# Each sample must be reported, so that a change to this file cannot disable a rule unnoticed.
SAMPLES = [
    ("a.c", '#define DTSS_TAG_FAST "dtss:fast"'), ("a.c", 'puts(DTSS_TAG_RELEASE "8:fast");'),
    ("a.c", 'puts(DTSS_TAG_TAKES "fast");'), ("a.py", 'tags.append(f"dtss:fast:{n}")'), ("a.go", 'tag := "dtss:fast"'),
    ("a.h", '#define DTSS_LABEL_FAST "fast"'), ("a.c", 'task_spec_label(spec, "fast")'),
    ("a.c", 'task_text(json_object_get(task, "labels"), "fast");'), ("a.py", 'labels["fast"] = "1"'),
    ("a.c", 'labels[0] = (struct dtss_pair){ "fast", "1" };'), ("a.js", "if (task.labels.fast) go();"),
    ("a.py", 'FAST_LABEL = "fast"'), ("a.go", 'const fastLabel = "fast"'),
    ("a.c", "pair->reserved = count;"), ("a.c", "JSON_AT(struct dtss_report, reserved)"),
    ("lib/store/contract.h", "info->reserved |= STORE_IS_FAST;"),
]


def read_list() -> tuple[set[str], set[str]]:
    """Return the labels and other names, and the files and values that are listed below the reserved members."""
    names: set[str] = set()
    reserved: set[str] = set()
    for line in Path(LIST).read_text().splitlines():
        if line.startswith(" "):
            reserved.update(line.split())
        elif line and not line.startswith("#"):
            kind, name, _meaning = line.split(None, 2)
            names.update([name] if kind != "reserved" else [])
    return names, reserved


def code_of(path: str, text: str, macros: dict[str, str]) -> str:
    """Remove the comments, and join each string to the macro before it."""
    comment = r'""".*?"""|#[^\n]*' if path.endswith(".py") else r"/\*.*?\*/|//[^\n]*"
    code = re.sub(f"({comment})|{STRING}", lambda m: "" if m[1] else m[0], text, flags=re.S)
    return re.sub(r'(?<!#define )\b(\w+) "', lambda m: f'"{macros[m[1]]}' if m[1] in macros else m[0], code)


def names_in(path: str, code: str) -> set[str]:
    found = {m[1] + ("*" if m[2] in "%{$" else "") for m in DTSS_NAME.finditer(code)}
    found |= {m[1] for pattern in LABELS for m in pattern.finditer(code)}
    return found | set(re.findall(r"\blabels\.([a-z_]+)\b(?!\()", code) if path.endswith((".js", ".ts")) else [])


def reserved_in(path: str, code: str) -> set[str]:
    """Return the file if it gives a reserved member a meaning, and the private constants that it uses for that."""
    uses = [] if path in HARMLESS_RESERVED or not path.endswith((".c", ".h", ".hpp")) else RESERVED.findall(code)
    operands = [re.split(r"&&|\) [?!=&]", use)[0] for use in uses]
    constants = {word for text in operands for word in re.findall(r"(?:[&|=?:] ~?)([A-Z][A-Z_]+)\b", text)}
    return {word for word in constants if not re.match("DTSS_|REQUEST_NEWS_", word)} | ({path} if uses else set())


def entry_for(name: str, entries: set[str]) -> str:
    """Return the entry that covers a name, or "". A prefix in the code is covered if the list has a name with it."""
    stem = name.rstrip("*")
    is_prefix = name.endswith(("*", ":"))
    covering = (entry for entry in sorted(entries) if (entry.endswith("*") and stem.startswith(entry[:-1]))
                or (is_prefix and entry.startswith(stem)))
    return name if name in entries else next(covering, "")


def main() -> int:
    names, reserved = read_list()
    sources = {str(path): path.read_text() for top in ("lib", "examples", "include")
               for path in sorted(Path(top).rglob("*")) if path.suffix in SUFFIXES and not EXEMPT.search(str(path))}
    macros = dict(re.findall(r'#define (\w+)[\s\\]+"(dtss:(?:[\w:]*:)?)"', "".join(sources.values())))
    used: set[str] = set()

    def unlisted(path: str, text: str) -> list[str]:
        code = code_of(path, text, macros)
        entries = {name: entry_for(name, names) for name in names_in(path, code)}
        uses = reserved_in(path, code)
        used.update(entries.values(), uses)
        return [f"{path}: {name} is not in {LIST}" for name in sorted(entries) if not entries[name]] + \
            [f"{path}: this use of a reserved member is not in {LIST}: {use}" for use in sorted(uses - reserved)]

    found = [finding for path, text in sources.items() for finding in unlisted(path, text)]
    found += [f"{LIST}: {entry} is no longer used" for entry in sorted((names | reserved) - used)]
    found += [f"the check misses {sample!r}" for path, sample in SAMPLES if not unlisted(path, sample)]
    for finding in found:
        print("packed:", finding)
    return 1 if found else 0


sys.exit(main())
