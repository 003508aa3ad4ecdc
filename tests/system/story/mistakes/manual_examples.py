# SPDX-License-Identifier: MIT
"""Find the commands and workflow files in the README and the manual, as arguments of dtss submit --dry-run."""

import re
import shlex
import textwrap

from harness import SOURCE, blocks, source, unescape

COMMAND = re.compile(r"\bdtss (submit|run|schedule add(?: \w+)?) ((?:.*\\\n)*.*)")
# The options that a dry run does not take, and the number of their values.
DROPPED = {"--wait": 0, "--force": 0, "-n": 0, "--dry-run": 0, "--cron": 1, "--every": 1, "--on-file": 1,
           "--on-signal": 1, "--on-each": 1, "--token-file": 1, "--tz": 1, "--expect": 1}


def listings():
    yield from re.findall(r"^```yaml\n(.*?)^```$", (SOURCE / "README.md").read_text(), re.M | re.S)
    yield from re.findall(r"^    (.*)", (SOURCE / "README.md").read_text(), re.M)
    for chapter in sorted(SOURCE.glob("man/guide/*.md")):
        # The files in flows/ are deployed, not submitted. The chapter's own test rejects their warnings.
        yield from (block for block in blocks(chapter.read_text()) if not block.startswith("# flows/"))
        yield from re.findall(r"\| `(dtss .*?)` \|$", chapter.read_text(), re.M)
    for page in sorted(path.name for path in (SOURCE / "man").glob("*.[1578]")):
        text = source(page)
        if page not in ("dtss_refusals.7", "dtss_warnings.7"):
            yield from blocks(text)
            yield from map(unescape, re.findall(r'(?:^\.Dl |Li "(?=dtss))(.*?)"?$', text, re.M))


def arguments(text):
    """Return the words up to the end of the simple command. Every variable and placeholder has the value 1."""
    lexer = shlex.shlex(text.replace("\\\n", " "), posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    words = []
    for word in lexer:
        if not word.strip("();<>|&") and word:
            break
        words.append(word if "--" in words else re.sub(r"\$\w+|^IMAGE$", "1", word))
    for option, count in DROPPED.items():
        if option in words[:words.index("--") if "--" in words else None]:
            del words[words.index(option):words.index(option) + 1 + count]
    return words


def commands():
    found = [arguments(match[2]) for text in listings() if "tasks:" not in text for match in COMMAND.finditer(text)]
    return [words for words in found if not {"-f", "--lines"} & set(words)]


def workflows():
    """Return the complete files. In a shell session, a file is a here-document."""
    texts = [re.sub(r"(?s).*<<'EOF'\n(.*?)^EOF.*", r"\1", textwrap.dedent(text), flags=re.M) for text in listings()]
    return [re.sub(r"(?s)\A\$ cat .*?\n|\n\$ .*", "", text) for text in texts if re.search("^tasks:", text, re.M)]
