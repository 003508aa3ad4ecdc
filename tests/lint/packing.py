# SPDX-License-Identifier: MIT
"""Finds code outside the packed modules that packs or unpacks a value; see "Packed values" in dtss_hacking(7)."""
import re
import sys
from pathlib import Path

MODULES = re.compile(r"lib/codec/(packed/|outcome\.h)"
                     r"|examples/(common/packed\.h|go/packed\.go|python/dtss/_packed\.py)")
# Released constants are only defined in these files. The simulator's checker shares no code with the library.
EXEMPT = re.compile(r"^include/dtss/|/declared\.go$|^lib/sim/|/tests/|_test\.go$|^examples/python/\w+\.py$")
STRING = r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`[^`]*`'''
C_SKIPPED = r"/\*.*?\*/|//[^\n]*"

# Each rule has samples that it must report, so that a change to this file cannot disable it unnoticed.
RULES = [
    ("the err of an outcome",
     r"\b655(3[789]|4[012]|5[012])\b|\bDTSS_ERR_SILENT_CHECK\b|\berr [&|]=? (0x|\(?1 <<)"
     r"|\bpacked(Permanent|Declined|SilentCheck|Provisional|Prefetched|Transient|Storage|Delay|Stored|Seconds)\b",
     {"c": "o.err = 65537;", "hpp": "if (o.err & 0x40000000)", "go": "err |= packedStored"}),
    ("the detail of an outcome", r"""["'`:](usage|image_digest|warn)=|last words: """,
     {"c": 'strstr(detail, "warn=")', "go": 'detail = "usage=,," + ms', "py": 'text.split("; last words: ")'}),
    ("the argument of a warning", r""", and %\w+ more"|cmp\(\w+, ", (and )?"|\(daemon |\bstrchr\(\S*argument, '\('""",
     {"c": 'sprintf(at, ", and %zu more", n)', "h": "strchr(w->argument, '(')"}),
    ("the bits of here_host", r"\bhere_host\)? ([&|^]|<<|>>)=? | [&|^] \S*here_host\b|\bPACKED_DIRECTORY_BITS\b",
     {"c": "spec->here_host & mask", "h": "env ^ spec->here_host"}),
    ("a worker's setting in a tag",
     r"dtss:(prefers|prefetch|replaces|queue[:+]|takes|spare-slot|app:stuck)"
     r"|\bDTSS_TAG_(PREFETCH|PREFETCH_AUTO|REPLACES|QUEUE|TAKES)\b|\b(prefetch|queue)Tag\b",
     {"c": 'puts(DTSS_TAG_REPLACES "7")', "hpp": "DTSS_TAG_PREFETCH + n", "py": 'f"dtss:prefers:{job}"',
      "go": "queueTag + name"}),
    ("a umask in a header", r"dtss-umask", {"c": 'header_value(spec, "dtss-umask")'}),
    ("marks in white space", r"""\br?b["']( |\\n)*\\[tr]|with\(b["']( |\\n)+["']|\bForm\.\w+\.value\b""",
     {"py": r'result.endswith(b" \t")'}),
]


def findings(name: str, text: str) -> list[str]:
    skipped = r'""".*?"""|#[^\n]*' if name.endswith(".py") else C_SKIPPED
    code = re.sub(f"({skipped})|{STRING}", lambda m: "\n" * m[0].count("\n") if m[1] else m[0], text, flags=re.S)
    return [f"{name}:{code.count(chr(10), 0, found.start()) + 1}: use the packed module for {what}: {found[0]}"
            for what, pattern, _ in RULES for found in re.finditer(pattern, code)]


def main() -> int:
    paths = [str(path) for top in ("lib", "examples", "include") for path in sorted(Path(top).rglob("*"))
             if path.suffix in (".c", ".h", ".cpp", ".hpp", ".py", ".go", ".js")]
    found = [finding for path in paths if not MODULES.match(path) and not EXEMPT.search(path)
             for finding in findings(path, Path(path).read_text())]
    found += [f"the check misses {sample!r}" for what, _, samples in RULES for kind, sample in samples.items()
              if not any(what in finding for finding in findings(f"sample.{kind}", sample))]
    for finding in found:
        print("packing:", finding)
    return 1 if found else 0


sys.exit(main())
