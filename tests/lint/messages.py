# SPDX-License-Identifier: MIT
"""
Finds code that matches the text of our own messages. A comparison or a search is reported if its pattern occurs in a
string that the product builds, and either has two words or is applied to a message. So the texts of Redis, curl or
libyaml pass. If a finding is a coincidence, say so in a comment on that line: "text-match: REASON".
"""
import re
import sys
from pathlib import Path

NOT_PRODUCT = re.compile(r"^lib/(sim|conform)/|^examples/dtss-sim/|/tests/|_test\.go$|^examples/python/\w+\.py$")
STRING = r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`[^`]*`'''
REGEX = r"/(?:(?<=[(=,!&|] /)|(?<=[(!]/))(?:\\.|[^/\\\n])+/"  # a literal of JavaScript
CALL = re.compile(r"""\b(?:str(?:n?(?:case)?cmp|(?:case)?str)|mem(?:cmp|mem)|sscanf|\w*(?:starts|ends)_with|re\.\w+
    |regexp\.\w+|RegExp|(?:strings|bytes)\.(?:Contains|Has|Trim[PS]|Cut|Index|LastIndex|Equal|Split|Replace)\w*)\(
    |\.(?:r?find|compare|(?:starts|ends)[wW]ith|r?partition|r?split|remove(?:pre|suf)fix|index(?:Of)?|lastIndexOf
    |includes|match(?:All)?|search|replace(?:All)?|test|exec)\(""", re.X)
OPERAND = r"(?:@\d+|[\w.>-]+(?:\([^()]*\)|\[[^][]*\])?)"
OPERATOR = re.compile(rf" (?:[=!]==?|(?:not )?in) \(?{OPERAND}|case @\d+:")
BEFORE = re.compile(rf"(?<![\w.>@-]){OPERAND}$")
CONSTANT = re.compile(r"(?:#define |const [\w *]*?|^\t?)\b(\w+)(?:\[\])? *=? (@\d+)", re.M)
MESSAGE = re.compile(r'''\b(?:error|message|sentence|expected|refusal|detail|About)\b(?![.(]|->)|\bwhy\.text\b
    |\.(?:[eE]rror|message|what)\b|\bstr\((?:e|err\w*)\)|\bdtss_app_error\(''', re.X)
SAMPLES = [  # Each must be reported, so that a change to this file cannot disable a language unnoticed.
    ("c", 'strstr(text, "queue is full")'), ("c", '#define FULL "queue is full"\nx = strstr(a,\n FULL);'),
    ("c", 'strncmp(task_text(json, "error"), "name:", 5)'), ("c", "strcmp(p->expected, all[i].text)"),
    ("hpp", 'text.find("queue is full")'), ("hpp", 'why.text == "full"'), ("py", "'queue is full' in text"),
    ("py", 'str(error).startswith("tx:")'), ("go", 'strings.Contains(s, "queue is full")'),
    ("go", 'err.Error() == "full"'), ("js", "x = /^the queue is full/.test(s)"), ("js", 'e.message.includes("full")')]


class Source:
    """The code of a file, without comments and with @N in place of its string N."""

    def __init__(self, name: str, text: str) -> None:
        self.name, self.lines, self.strings = name, text.split("\n"), [""]
        comment = r'""".*?"""|#[^\n]*' if name.endswith(".py") else r"/\*.*?\*/|//[^\n]*"
        self.code = re.sub(f"({comment})|{STRING}" + f"|{REGEX}" * name.endswith(".js"), self.hide, text, flags=re.S)
        self.constants = {name: self.strings[int(n[1:])] for name, n in CONSTANT.findall(self.code)}
        self.matches = [self.whole(found) for kind in (CALL, OPERATOR) for found in kind.finditer(self.code)]

    def hide(self, found: "re.Match[str]") -> str:
        self.strings.append("" if found[1] else found[0][1:-1])
        return ("" if found[1] else f"@{len(self.strings) - 1}") + "\n" * found[0].count("\n")

    def whole(self, found: "re.Match[str]") -> tuple[int, str]:
        """Returns the position and the code of a match, from its left operand or object to its closing parenthesis."""
        start, end, depth = *found.span(), found.re is CALL
        before = BEFORE.search(self.code, max(0, start - 60), start) if found[0][0] in ". " else None
        while depth and end < len(self.code):
            depth, end = depth + {"(": 1, ")": -1}.get(self.code[end], 0), end + 1
        code = self.code[before.start() if before else start:end]
        is_status = found.re is OPERATOR and "@" not in re.sub(r"\(.*\)", "", code, flags=re.S)  # as in f("text") != 0
        return start, re.sub(r"\(.*\)", "()", code, flags=re.S) if is_status else code

    def built(self) -> list[str]:
        patterns = {int(n) for _, code in self.matches for n in re.findall(r"@(\d+)", code)}
        return [text for n, text in enumerate(self.strings) if n not in patterns]

    def is_finding(self, code: str, ours: str, shared: dict[str, str]) -> bool:
        literals = [self.strings[int(n)] for n in re.findall(r"@(\d+)", code)]
        members = {"error", "expected", "detail"} & set(literals if re.search(r"\w\(.*\(", code) else ())
        on_message = bool(members or MESSAGE.search(code))
        patterns = [text for text in literals if text not in members]
        if on_message or not re.search(r"cmp\(|[=!]=", code):  # To be equal to a constant is the test for a sentinel.
            names = re.findall(r"(?<![\w.>])\w+", code)
            patterns += [text for name in names if " " in (text := self.constants.get(name, shared.get(name, "")))]
        phrases = [max(re.findall(r"[A-Za-z' ]*", re.sub(r"\\.|%\w", "|", text)), key=len) for text in patterns]
        is_table = on_message and re.match(r"str\w+\(.*\]\.", code)
        words = "[a-z]{2}" if on_message else "[a-z] [a-z]| [a-z]{3,} "
        return bool(is_table) or any(re.search(words, phrase) and phrase in ours for phrase in phrases)

    def findings(self, ours: str, shared: dict[str, str]) -> list[str]:
        lines = {self.code.count("\n", 0, at) for at, code in self.matches if self.is_finding(code, ours, shared)}
        return [f"{self.name}:{line + 1}: use a reason instead of the text: {self.lines[line].strip()}"
                for line in sorted(lines) if "text-match: " not in self.lines[line]]


def main() -> int:
    paths = [str(path) for top in ("lib", "examples", "include") for path in sorted(Path(top).rglob("*"))
             if path.suffix in (".c", ".h", ".cpp", ".hpp", ".py", ".go", ".js")]
    sources = [Source(p, Path(p).read_text()) for p in paths if not NOT_PRODUCT.search(p)]
    ours = "\n".join(text for source in sources for text in source.built())
    shared = {name: text for s in sources for name, text in s.constants.items() if name.isupper() and "_" in name}
    findings = [finding for source in sources for finding in source.findings(ours, shared)]
    findings += [f"the check misses {sample!r}" for kind, sample in SAMPLES
                 if not Source(f"sample.{kind}", sample).findings(ours, shared)]
    for finding in findings:
        print("messages:", finding)
    return 1 if findings else 0


sys.exit(main())
